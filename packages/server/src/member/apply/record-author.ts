import { isMember } from "../../auth/caller.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { StateMachine } from "./state-machine.ts";

/**
 * Records the time and author of the latest revision, if the request created one. Requests proposed by the
 * first release carry no timestamp.
 */
export function recordAuthor(
  { store, revisionMeta }: StateMachine,
  { kind, caller, timeMs = 0 }: RaftRequest,
  revisionBefore: number,
): void {
  if (timeMs === 0) return;
  // Backups have no timestamps, so each member start associates the restored revision with a time.
  if (kind === "clusterMemberAttrSet" && revisionBefore > 1) {
    revisionMeta.observe(revisionBefore, timeMs);
  }
  if (store.currentRevision === revisionBefore) return;
  const isInternal = isMember(caller);
  const { address = "", name = "" } = caller.client ?? {};
  revisionMeta.record(store.currentRevision, timeMs, {
    user: isInternal || caller.user === "" ? name : caller.user,
    address,
    leaseExpired: isInternal && kind === "leaseRevoke",
  });
}
