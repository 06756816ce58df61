/** Provides the helpers that the `limit` and `protect` commands share. */
import type { CallOptions, Client } from "@kvorum/client";
import { Auth, EtcdError, EtcdErrors, GrpcCode, hasStatus } from "@kvorum/proto";
import { commandError } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { formatKey } from "../../printers/format-key.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";

/** A lookup that only serves a warning must not hold up the command on a busy cluster. */
export function lookupOptions(flags: FlagValues): CallOptions {
  return { timeoutMs: flags.milliseconds("dial-timeout") };
}

const UNSUPPORTED = "this server does not support limits and protected prefixes";

/** Awaits a response. `notFound` is the message for a rule that does not exist. */
export async function awaitRuleResponse<T>(response: Promise<T>, notFound?: string): Promise<T> {
  try {
    return await withUnsupportedMessage(response, UNSUPPORTED);
  } catch (error) {
    const isNotFound = error instanceof EtcdError && error.code === GrpcCode.NotFound;
    throw isNotFound ? commandError(notFound ?? error.message) : error;
  }
}

/** False if the lookup fails. */
export async function isUnknownUser(
  client: Client,
  name: string,
  options: CallOptions,
): Promise<boolean> {
  try {
    await client.call(Auth.userGet, { name }, options);
    return false;
  } catch (error) {
    return hasStatus(error, EtcdErrors.userNotFound);
  }
}

export function unknownUserWarning(name: string): string {
  return `Warning: user ${formatKey(Buffer.from(name))} does not exist; until it does, only a client certificate with that name is affected\n`;
}
