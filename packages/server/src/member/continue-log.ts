/** Reconciles the write-ahead log with the store, so that the log continues from the applied index. */
import { assert } from "../base/lib/assert.ts";
import { CorruptionError } from "../base/lib/corruption-error.ts";
import { isMigratingStore } from "../store/membership/cluster.ts";
import { type HardState, NONE, type SnapshotMetadata } from "../consensus/raft/messages.ts";
import { LogHash } from "../store/state/log-hash.ts";
import { readSourceCluster } from "../store/state/source-cluster.ts";
import type { Backend } from "../store/storage/backend.ts";
import type { WalContent } from "../consensus/wal/wal-reader.ts";
import type { Wal } from "../consensus/wal/wal.ts";
import { StartError } from "./bootstrap/bootstrap.ts";
import { describeForeignLog } from "./bootstrap/recovery-hints.ts";
import { type LogPosition, StableLog } from "./log/stable-log.ts";

interface CheckedStore {
  readonly backend: Pick<Backend, "get">;
  readonly dataDirectory: string;
  readonly directory: string;
}

interface StoredState {
  readonly applied: LogPosition;
  readonly cluster: { members(): readonly { readonly id: bigint }[] };
}

/**
 * Throws StartError if the WAL holds another history, or has released entries that the store does not contain. Throws
 * CorruptionError if the store proves that the WAL has lost entries.
 */
export function checkStoreNotStale(
  { applied, cluster }: StoredState,
  content: WalContent,
  { store, walDirectory }: { readonly store: CheckedStore; readonly walDirectory: string },
): void {
  const conflict = findConflict(store.backend, applied, content);
  if (conflict !== undefined) {
    throw new StartError(describeForeignLog(store.dataDirectory, walDirectory, conflict));
  }
  const { checkpoint, previous, entries, metadata } = content;
  if (applied.index < checkpoint.index) {
    throw new StartError(
      `the store (${store.directory}) is missing or older than the write-ahead log (${walDirectory}) expects: ` +
        `it ends at entry ${applied.index}, but the log requires ${checkpoint.index}: ` +
        'correct --data-dir or --wal-dir, or run "kvorumctl member replace"; if the log is left from an earlier member, move it aside',
    );
  }
  // Only durable entries are applied, so the log ends before the store only if a crash has interrupted the installation of
  // a snapshot. A member without peers receives none.
  const isAlone =
    cluster.members().every(({ id }) => id === metadata.nodeId) && !isMigratingStore(store.backend);
  const last = previous.index + entries.length;
  if (previous.index > applied.index || (isAlone && last < applied.index)) {
    const firstMissing = Math.min(last, applied.index) + 1;
    const reason = `part of the log is missing, and the store ends at entry ${applied.index}`;
    throw new CorruptionError(walDirectory, `entry ${firstMissing}`, reason);
  }
}

/** Returns the evidence that the store was not built from this log. */
function findConflict(
  backend: CheckedStore["backend"],
  applied: LogPosition,
  content: WalContent,
): string | undefined {
  const { previous, entries, hardState } = content;
  // Each member of a migrating cluster converts etcd's entries and snapshots itself.
  if (isMigratingStore(backend)) return undefined;
  // No member of a restored cluster has the first entry, because the restore omits it.
  if (entries[0]?.index === 1 && readSourceCluster(backend) !== undefined) {
    return "the data was restored from a backup, but the log is that of a cluster that was never restored";
  }
  const term = termAt(content, applied.index);
  if (term !== undefined && term !== applied.term && applied.index <= hardState.commit) {
    return `entry ${applied.index} has term ${term} in the log, and term ${applied.term} in the store`;
  }
  // An interrupted snapshot installation leaves uncommitted entries that the store's history has replaced.
  const sharedIndex = term === applied.term ? applied.index : hardState.commit;
  const hash = new LogHash();
  hash.load(backend, applied.index);
  return hash.contradicts(entries.slice(0, Math.max(0, sharedIndex - previous.index)))
    ? "the store has applied other entries than those in the log"
    : undefined;
}

export interface ContinuedLog {
  readonly stableLog: StableLog;
  /** True if the WAL does not match the store and must be reset to the store's applied index. */
  readonly needsReset: boolean;
}

/**
 * Returns the log that continues from the applied index, without writing anything. A crash during snapshot
 * installation can leave a WAL with no entry at the applied index, or with one of a different term. The log
 * is then reset to the store's position.
 */
export function reconcileLog(content: WalContent, applied: SnapshotMetadata): ContinuedLog {
  const { previous, entries } = content;
  const hardState = advanceHardState(applied, content.hardState);
  assert(
    previous.index <= applied.index,
    `log starts after ${previous.index}, store ends at ${applied.index}`,
  );
  if (termAt(content, applied.index) !== applied.term) {
    const { index, term } = applied;
    const contents = { previous: { index, term }, entries: [], hardState, checkpoint: applied };
    return { stableLog: new StableLog(contents), needsReset: true };
  }
  const last = entries.at(-1)?.index ?? previous.index;
  assert(hardState.commit <= last, `commit ${hardState.commit} beyond the last entry ${last}`);
  const stableLog = new StableLog({ previous, entries, hardState, checkpoint: applied });
  return { stableLog, needsReset: false };
}

/** Like `reconcileLog`, but also updates the WAL to match the returned log. */
export async function continueLog(
  wal: Wal,
  content: WalContent,
  applied: SnapshotMetadata,
): Promise<StableLog> {
  const { stableLog, needsReset } = reconcileLog(content, applied);
  if (needsReset) {
    const { index, term } = applied;
    const { hardState } = stableLog.initialState();
    await wal.append({ snapshot: { index, term }, hardState }, { sync: true });
  }
  return stableLog;
}

/** Advances the commit index and term to at least those of the last applied entry, which is known to be committed. */
function advanceHardState(applied: LogPosition, stored: HardState): HardState {
  const commit = Math.max(stored.commit, applied.index);
  if (applied.term <= stored.term) return { ...stored, commit };
  return { term: applied.term, vote: NONE, commit };
}

function termAt({ previous, entries }: WalContent, index: number): number | undefined {
  if (index === previous.index) return previous.term;
  return entries[index - previous.index - 1]?.term;
}
