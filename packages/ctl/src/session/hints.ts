/** Advice on errors of the server that operators meet early. Printed at terminals only. */
import { EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";

const ADVICE: ReadonlyMap<EtcdStatus, string> = new Map<EtcdStatus, string>([
  [EtcdErrors.userEmpty, "this cluster requires authentication: give --user NAME"],
  [
    EtcdErrors.permissionDenied,
    "the roles of the user do not allow it: see user get NAME --detail",
  ],
  [EtcdErrors.authNotEnabled, "switch it on: auth enable"],
  [EtcdErrors.rootUserNotExist, "make one: user add root"],
  [EtcdErrors.rootRoleNotExist, "grant it: user grant-role root root"],
  [EtcdErrors.noSpace, "make room: compaction, then defrag; etcd needs alarm disarm, too"],
]);

export function adviceOn(error: unknown): string | undefined {
  if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) {
    return "the server does not offer this: ask a newer one";
  }
  if (error instanceof EtcdError && error.status !== undefined) return ADVICE.get(error.status);
  return error instanceof Error ? adviceOn(error.cause) : undefined;
}
