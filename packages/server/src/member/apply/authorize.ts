import { AlarmRequest_AlarmAction } from "@kvorum/proto";
import type { RaftRequest } from "../raft-request.ts";
import type { StateMachine } from "./state-machine.ts";

/**
 * Throws an `EtcdError` if the caller is not authorized to make the request. Every member checks this at apply time,
 * because permissions may have changed since the proposal. Requests not listed here require the root role.
 */
export function authorize({ auth, permissions }: StateMachine, request: RaftRequest): void {
  const { caller } = request;
  switch (request.kind) {
    case "put":
      return permissions.put(caller, request.message);
    case "deleteRange":
      return permissions.deleteRange(caller, request.message);
    case "historyPurge":
      return permissions.deleteRange(caller, { ...request.message, prevKv: false });
    case "txn":
      return permissions.txn(caller, request.message);
    case "leaseRevoke":
      return permissions.lease(caller, "write", request.message.ID);
    case "leaseGrant":
    case "authenticate":
      return auth.checkUser(caller);
    case "alarm":
      if (request.message.action === AlarmRequest_AlarmAction.GET) return auth.checkUser(caller);
      return auth.checkRoot(caller);
    default:
      return auth.checkRoot(caller);
  }
}
