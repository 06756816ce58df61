import { isMember } from "../../auth/caller.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { StateMachine } from "./state-machine.ts";

/**
 * Notes who made the newest revision, if the request has made one. Members of the first release do not say when they
 * received a request.
 */
export function noteAuthor(
  { store, origins }: StateMachine,
  { kind, caller, timeMs = 0 }: RaftRequest,
  revisionBefore: number,
): void {
  if (timeMs === 0) return;
  // A backup has no timestamps. Each start of a member ties the restored revision to a time.
  if (kind === "clusterMemberAttrSet" && revisionBefore > 1) {
    origins.observe(revisionBefore, timeMs);
  }
  if (store.currentRevision === revisionBefore) return;
  const isOwn = isMember(caller);
  const { address = "", name = "" } = caller.client ?? {};
  origins.note(store.currentRevision, timeMs, {
    user: isOwn || caller.user === "" ? name : caller.user,
    address,
    leaseExpired: isOwn && kind === "leaseRevoke",
  });
}
