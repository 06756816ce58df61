/** Hints for common errors whose messages are etcd's. */
import { EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";
import { type Step, step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { CtlError } from "../ctl-error.ts";

const HINTS: ReadonlyMap<EtcdStatus, Step> = new Map<EtcdStatus, Step>([
  [EtcdErrors.userEmpty, "this cluster requires authentication: use --user NAME"],
  [
    EtcdErrors.permissionDenied,
    step`the user's roles do not permit this: see ${kvorumctl("user get", ["NAME"], { detail: true })}`,
  ],
  [EtcdErrors.authNotEnabled, step`enable it: ${kvorumctl("auth enable")}`],
  [EtcdErrors.rootUserNotExist, step`create it: ${kvorumctl("user add", ["root"])}`],
  [EtcdErrors.rootRoleNotExist, step`grant it: ${kvorumctl("user grant-role", ["root", "root"])}`],
  [
    EtcdErrors.unhealthy,
    step`a voter is down, or has been connected for less than five seconds: see ${kvorumctl("status")}`,
  ],
  [
    EtcdErrors.tooManyRequests,
    step`a rate limit, a block or an overload: see ${kvorumctl("limit list")}, client list and top`,
  ],
  [
    EtcdErrors.noSpace,
    step`the database or a member's disk is full; for the cause and the fix, run ${kvorumctl("status")}`,
  ],
]);

/** The errors of restores into a data directory. */
const OFFLINE_HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^data-dir .* not empty or could not be read$/,
    "do not delete it, because it may hold a member's data; restore into a new directory with --data-dir, " +
      "or into the running cluster with kvorumctl's --live",
  ],
  [
    /^wal-dir .* exists$/,
    "stop the member that uses it and move its log aside, or choose a new directory with --wal-dir",
  ],
];

/** Returns the hint for a mistake in the input, which gets a line of its own. */
export function hintForInput(error: unknown): string | undefined {
  if (error instanceof CtlError && error.hint !== undefined) return error.hint;
  return OFFLINE_HINTS.find(
    ([pattern]) => error instanceof Error && pattern.test(error.message),
  )?.[1];
}

/** Returns the hint for a server's error. It extends the message, so it is printed only on terminals. */
export function hintFor(error: unknown): string | undefined {
  if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) {
    return "the server does not support this: use a newer server version";
  }
  if (error instanceof EtcdError && error.status !== undefined)
    return HINTS.get(error.status)?.toString();
  return error instanceof Error ? hintFor(error.cause) : undefined;
}
