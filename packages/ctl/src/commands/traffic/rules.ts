/** What the commands for limits and protections have in common. */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";

/** A lookup that only serves a warning must not hold up the command on a busy cluster. */
export const LOOKUP_OPTIONS = { timeoutMs: 1_000 } as const;

const UNSUPPORTED =
  "this server does not support limits and protected prefixes; Kvorum supports them since 0.4.0";

/** Awaits a response. `notFound` is the message for a rule that does not exist. */
export async function awaitRuleResponse<T>(response: Promise<T>, notFound?: string): Promise<T> {
  try {
    return await withUnsupportedMessage(response, UNSUPPORTED);
  } catch (error) {
    const isNotFound = error instanceof EtcdError && error.code === GrpcCode.NotFound;
    throw isNotFound ? new CtlError(ExitCode.error, notFound ?? error.message) : error;
  }
}
