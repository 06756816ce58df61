/**
 * Prints the causes of an uninformative error such as "context deadline exceeded". Each cause gets its own
 * line before etcdctl's final line. Loaded only after a command has failed.
 */
import {
  CallError,
  type EndpointFault,
  NoLeaderError,
  UnreachableError,
  type UnreachableReason,
  WatchCompactedError,
} from "@kvorum/client";
import { Auth, Backup, EtcdErrors, WRITE_APPLIED } from "@kvorum/proto";
import { adviseOnOutcome } from "../advice/check-outcome.ts";
import { RESTORE_CA } from "../advice/restore-ca.ts";
import { type Step, step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { Explanation } from "../ctl-error.ts";
import type { Io } from "../io/io.ts";

const ADVICE: Partial<Record<UnreachableReason, string>> = {
  authorityUnknown: "specify the CA certificate with --cacert",
  clientCertificateRequired: "specify one with --cert and --key",
  connectionRefused: "start the member, or correct --endpoints",
};

const EPOCH_CHANGED =
  "the change could not be resent, because the cluster was restored, rescued or rolled back meanwhile";
const RESTORED =
  "the cluster was restored, which may have undone earlier changes; read the keys again";
const RENEW = "renew the member's certificate, or correct the clock; do not replace the member";
export const CORRECT_SCHEME = "correct the scheme in --endpoints";

/** The remedies for failures of a member that is running. The text of these failures already implies them. */
const TLS_ADVICE: Partial<Record<UnreachableReason, Step>> = {
  certificateExpired: step`if the cluster issued the certificate, start a signer and let it reach the member's peer port (${RESTORE_CA}); otherwise ${RENEW}`,
  certificateNotYetValid: RENEW,
  certificateForOthers: "use an address that its certificate lists, or reissue the certificate",
  certificateInvalid: "correct the certificate; do not replace the member",
  clientCertificateRefused: "pass a valid certificate from the cluster's CA with --cert and --key",
  serverSpeaksTls: CORRECT_SCHEME,
  serverSpeaksPlainText: CORRECT_SCHEME,
};

/** If a CA was given, the text of the failure names the remedy after a semicolon. */
function hasWrongCa(reason: UnreachableReason, text: string): boolean {
  return reason === "authorityUnknown" && text.includes('"; ');
}

/** Returns advice for a TLS failure, or undefined for a failure that may mean that the member is down. */
export function connectionAdvice(reason: UnreachableReason, text = ""): string | undefined {
  if (hasWrongCa(reason, text)) return "check the CA file of --cacert or the context";
  return reason === "connectionRefused"
    ? undefined
    : (ADVICE[reason] ?? TLS_ADVICE[reason]?.toString());
}

/** Groups endpoints with the same failure on one line. */
function faultLines(faults: readonly EndpointFault[]): string[] {
  return [...Map.groupBy(faults, ({ text }) => text)].map(
    ([text, group]) => `${group.map(({ address }) => address).join(", ")}: ${text}`,
  );
}

function unreachableLines({ failures }: UnreachableError): string[] {
  return faultLines(
    failures.map((failure) => {
      if (hasWrongCa(failure.reason, failure.text)) return failure;
      const isExpired = failure.reason === "certificateExpired";
      const advice = isExpired
        ? `for the remedy, run ${kvorumctl("doctor")}`
        : ADVICE[failure.reason];
      return advice === undefined ? failure : { ...failure, text: `${failure.text}; ${advice}` };
    }),
  );
}

function causeLines(error: unknown): string[] {
  if (error instanceof UnreachableError) return unreachableLines(error);
  if (error instanceof WatchCompactedError && error.isRestored) return [RESTORED];
  if (error instanceof NoLeaderError || error instanceof Explanation) return [error.message];
  return error instanceof Error ? causeLines(error.cause) : [];
}

function findCallError(error: unknown): CallError | undefined {
  if (error instanceof CallError) return error;
  return error instanceof Error ? findCallError(error.cause) : undefined;
}

function remedyLines(error: CallError): string[] {
  if (error.is(EtcdErrors.clusterIdMismatch)) {
    return [
      "the endpoints belong to different clusters; list those of one in --endpoints or the context",
    ];
  }
  if (
    error.method === Auth.authenticate.path &&
    error.faults.some(({ text }) => text === "no leader")
  ) {
    return ["a password login needs a quorum; without one, use --cert and --key instead of --user"];
  }
  // A live restore finds out its outcome, and its own message states it.
  if (!error.isOutcomeUnknown || error.method === Backup.restore.path) return [];
  if (error.message.startsWith(WRITE_APPLIED)) return [];
  return [
    ...(error.hasEpochChanged ? [EPOCH_CHANGED] : []),
    `the outcome is unknown: the change may have been applied, or may still be; ${adviseOnOutcome(error)}`,
  ];
}

/** Prints the causes that are not yet in `reported`. Returns true if they make the error's own message redundant. */
export async function printCauses(io: Io, error: unknown, reported: Set<string>): Promise<boolean> {
  const causes = causeLines(error);
  const call = findCallError(error);
  const faults = causes.length === 0 ? faultLines(call?.faults ?? []) : [];
  const { bad } = await io.loadStyle("stderr");
  for (const line of [...causes, ...faults, ...(call ? remedyLines(call) : [])]) {
    if (!reported.has(line)) io.err(`${bad("Error:")} ${line}\n`);
    reported.add(line);
  }
  return causes.length > 0 || (faults.length > 0 && call === error);
}
