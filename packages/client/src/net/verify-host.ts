/**
 * TLS options and host name verification. Kept apart from the gRPC credentials so that the published types do
 * not need grpc-js.
 */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** Certificates and keys are PEM-encoded. */
export interface TlsOptions {
  /** The CA bundle. Default: the CAs that Node trusts. */
  readonly ca?: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
  /** Skips verification of the server's certificate. */
  readonly insecureSkipVerify?: boolean | undefined;
  /** The name to verify the server's certificate against, instead of the endpoint's host. */
  readonly serverName?: string | undefined;
}

/**
 * Like `checkServerIdentity`, but works around a bug in some releases of Node.js, such as 22.23, that rejects every
 * IPv6 address.
 */
export function verifyHost(host: string, certificate: PeerCertificate): Error | undefined {
  const isListed =
    isIP(host) === 6 &&
    new X509Certificate(certificate.raw).checkIP(host.replace(/%.*/, "")) !== undefined;
  return isListed ? undefined : checkServerIdentity(host, certificate);
}
