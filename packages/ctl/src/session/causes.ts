/**
 * Prints the causes of an uninformative error such as "context deadline exceeded". Each cause gets its own
 * line before etcdctl's final line. Loaded only after a command has failed.
 */
import { NoLeaderError, UnreachableError, type UnreachableReason } from "@kvorum/client";
import { Explanation } from "../ctl-error.ts";
import type { Io } from "../io/io.ts";

const ADVICE: Partial<Record<UnreachableReason, string>> = {
  authorityUnknown: "specify the CA certificate with --cacert",
  clientCertificateRequired: "specify one with --cert and --key",
  connectionRefused: "start the member, or correct --endpoints",
};

const RENEW = "renew the member's certificate, or correct the clock; do not replace the member";
const CORRECT_SCHEME = "correct the scheme in --endpoints";

/** The remedies for failures of a member that is running. The text of these failures already implies them. */
const TLS_ADVICE: Partial<Record<UnreachableReason, string>> = {
  certificateExpired: `if the cluster issued the certificate, start a signer and let it reach the member's peer port; otherwise ${RENEW}`,
  certificateNotYetValid: RENEW,
  certificateForOthers: "use an address that its certificate lists, or reissue the certificate",
  clientCertificateRefused: "pass a valid certificate from the cluster's CA with --cert and --key",
  serverSpeaksTls: CORRECT_SCHEME,
  serverSpeaksPlainText: CORRECT_SCHEME,
};

/** Returns advice for a TLS failure, or undefined for a failure that may mean that the member is down. */
export function connectionAdvice(reason: UnreachableReason): string | undefined {
  return reason === "connectionRefused" ? undefined : (ADVICE[reason] ?? TLS_ADVICE[reason]);
}

/** Groups endpoints with the same failure on one line. */
function unreachableLines({ failures }: UnreachableError): string[] {
  const addresses = new Map<string, string[]>();
  for (const { address, reason, text } of failures) {
    const advice = ADVICE[reason];
    const line = advice === undefined ? text : `${text}; ${advice}`;
    addresses.set(line, [...(addresses.get(line) ?? []), address]);
  }
  return [...addresses].map(([line, endpoints]) => `${endpoints.join(", ")}: ${line}`);
}

function causeLines(error: unknown): string[] {
  if (error instanceof UnreachableError) return unreachableLines(error);
  if (error instanceof NoLeaderError || error instanceof Explanation) return [error.message];
  return error instanceof Error ? causeLines(error.cause) : [];
}

/** Prints the causes that are not yet in `reported`. Returns true if the error has any cause. */
export async function printCauses(io: Io, error: unknown, reported: Set<string>): Promise<boolean> {
  const lines = causeLines(error);
  const { bad } = await io.loadStyle("stderr");
  for (const line of lines) {
    if (!reported.has(line)) io.err(`${bad("Error:")} ${line}\n`);
    reported.add(line);
  }
  return lines.length > 0;
}
