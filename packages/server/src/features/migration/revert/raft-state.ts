/** Reads a stopped member's Raft state, and verifies that etcd can continue from it. */
import type { FileSystem } from "../../../base/env/file-system.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { checkStoreNotStale, reconcileLog } from "../../../member/continue-log.ts";
import { formatId } from "../../../store/membership/member.ts";
import { createMessage, type Entry } from "../../../consensus/raft/messages.ts";
import { decodeRaftRequest, peekRequestKind } from "../../../store/state/raft-request.ts";
import { readWal } from "../../../consensus/wal/wal-reader.ts";
import { committedMembers, entriesAfter } from "../../../member/log/logged-members.ts";
import type { OpenedDirectory } from "../../../store/state/opened-directory.ts";
import { findViolation } from "../etcd-protocol/allowlist.ts";
import type { RaftState } from "./etcd-files.ts";

export const notMigrating = (): StartError =>
  new StartError(
    "the migration from etcd is finalized, or this cluster never ran etcd: " +
      'run "kvorumctl snapshot save", and restore that file with etcdutl 3.7',
  );

export function isFinalization({ type, data }: Entry): boolean {
  if (type !== "EntryNormal" || peekRequestKind(data) !== "clusterMemberAttrSet") return false;
  const { request } = decodeRaftRequest(data);
  return request?.kind === "clusterMemberAttrSet" && request.message.finalizedMembers.length > 0;
}

function findEntryProblem(entries: Entry[], etcdMinor: number): string | undefined {
  const finalization = entries.find(isFinalization);
  if (finalization !== undefined) return `entry ${finalization.index} finalizes the migration`;
  return findViolation({ ...createMessage("MsgApp"), entries }, etcdMinor);
}

/** Rejects with `StartError` or `CorruptionError`. */
export async function readRaftState(
  fs: FileSystem,
  walDir: string,
  { store, state }: OpenedDirectory,
): Promise<RaftState> {
  const { applied, cluster } = state;
  if (!cluster.isMigrating) throw notMigrating();
  const { content } = await readWal(fs, walDir);
  checkStoreNotStale(state, content, { store, walDirectory: walDir });
  const { stableLog } = reconcileLog(content, applied);
  const { nodeId: memberId, clusterId } = content.metadata;
  const member = cluster.member(memberId);
  if (member === undefined || !committedMembers(state, stableLog).has(memberId)) {
    throw new StartError(
      `member ${formatId(memberId)} was removed, or has not caught up since it was added: ` +
        "add an etcd member with an empty data directory instead",
    );
  }
  if (member.isLearner && member.name === "") {
    throw new StartError(
      'this is a shadow member, or a learner that has never served: run "kvorumctl migrate remove-shadow" or "kvorumctl member remove" instead',
    );
  }
  const entries = entriesAfter(stableLog, applied.index);
  const etcdMinor = cluster.etcdMinor!;
  const problem = findEntryProblem(entries, etcdMinor);
  if (problem !== undefined) {
    throw new StartError(
      `${problem}: start this member with Kvorum, stop it once it has caught up, and try again`,
    );
  }
  const { hardState } = stableLog.initialState();
  return { identity: { memberId, clusterId }, hardState, entries, etcdMinor };
}
