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

/** Returns advice on which TLS flags to set, or undefined for other failures. */
export function connectionAdvice(reason: UnreachableReason): string | undefined {
  return reason === "connectionRefused" ? undefined : ADVICE[reason];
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
