/** Describes the client certificate that kvorumctl presents. */
import { X509Certificate } from "node:crypto";
import { attempt } from "@kvorum/proto";
import { getCommonName } from "@kvorum/proto/go";

export interface CallerCertificate {
  readonly x509: X509Certificate;
  /** The common name. */
  readonly user: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** True if `kvorum init` or `cert issue` created the certificate. */
  readonly isClusterIssued: boolean;
}

/** The second form is for CAs with name constraints. */
const CLIENT_PURPOSE = /(?:^|, )(?:URI:|DirName:CN=)urn:kvorum:client(?:, |$)/;

/** Returns undefined if `pem` holds no valid certificate. */
export function parseCallerCertificate(
  pem: string | Buffer | undefined,
): CallerCertificate | undefined {
  const x509 = attempt(() => new X509Certificate(pem ?? ""));
  if (x509 === undefined) return undefined;
  return {
    x509,
    user: getCommonName(x509),
    notBeforeMs: Date.parse(x509.validFrom),
    notAfterMs: Date.parse(x509.validTo),
    isClusterIssued: CLIENT_PURPOSE.test(x509.subjectAltName ?? ""),
  };
}
