/** Hints for common server errors. Printed only on terminals. */
import { EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";
import { type Step, step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";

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

export function hintFor(error: unknown): string | undefined {
  if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) {
    return "the server does not support this: use a newer server version";
  }
  if (error instanceof EtcdError && error.status !== undefined)
    return HINTS.get(error.status)?.toString();
  return error instanceof Error ? hintFor(error.cause) : undefined;
}
