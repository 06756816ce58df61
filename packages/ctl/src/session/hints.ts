/** Hints for common server errors. Printed only on terminals. */
import { EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";

const HINTS: ReadonlyMap<EtcdStatus, string> = new Map<EtcdStatus, string>([
  [EtcdErrors.userEmpty, "this cluster requires authentication: use --user NAME"],
  [EtcdErrors.permissionDenied, "the user's roles do not permit this: see user get NAME --detail"],
  [EtcdErrors.authNotEnabled, "enable it: auth enable"],
  [EtcdErrors.rootUserNotExist, "create it: user add root"],
  [EtcdErrors.rootRoleNotExist, "grant it: user grant-role root root"],
  [
    EtcdErrors.unhealthy,
    "a voter is down, or has been connected for less than five seconds: see kvorumctl status",
  ],
  [
    EtcdErrors.tooManyRequests,
    "a rate limit, a block or an overload: see kvorumctl limit list, client list and top",
  ],
  [
    EtcdErrors.noSpace,
    "the database or a member's disk is full; for the cause and the fix, run kvorumctl status",
  ],
]);

export function hintFor(error: unknown): string | undefined {
  if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) {
    return "the server does not support this: use a newer server version";
  }
  if (error instanceof EtcdError && error.status !== undefined) return HINTS.get(error.status);
  return error instanceof Error ? hintFor(error.cause) : undefined;
}
