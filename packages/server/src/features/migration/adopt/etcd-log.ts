/** Reduces the records of etcd's write-ahead log to what a conversion needs. */
import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { Identity } from "../../../member/member-options.ts";
import type { Entry, HardState, SnapshotMetadata } from "../../../consensus/raft/messages.ts";
import { peekRequestKind } from "../../../store/state/raft-request.ts";
import type { LogPosition } from "../../../consensus/wal/segment-header.ts";
import { decodeV2Request } from "../etcd-protocol/entries.ts";
import { readEtcdWal } from "./etcd-wal.ts";

export interface EtcdLog {
  identity: Identity | undefined;
  hardState: HardState;
  readonly snapshots: SnapshotMetadata[];
  /** Consecutive, and in etcd's format. */
  entries: Entry[];
  /** Membership changes, member attributes and v2 requests, including those that precede `entries`. */
  notable: Entry[];
  /** The last run of consecutive entries in the files. */
  firstIndex: number;
  lastIndex: number;
}

/** Some applied entries are kept, so that a member that lags slightly needs no snapshot if this one leads. */
const KEPT_ENTRIES_MAX = 5_000;
const KEPT_BYTES_MAX = 32 * 1024 * 1024;

function append(log: EtcdLog, entry: Entry, appliedIndex: number): void {
  if (entry.index > log.lastIndex + 1 || entry.index < log.firstIndex) log.firstIndex = entry.index;
  log.lastIndex = entry.index;
  const kept = entry.index - (log.entries[0]?.index ?? 0);
  // A gap follows a snapshot from the leader.
  log.entries.length = kept < 0 || kept > log.entries.length ? 0 : kept;
  if ((log.notable.at(-1)?.index ?? 0) >= entry.index) {
    log.notable = log.notable.filter(({ index }) => index < entry.index);
  }
  const isKept = entry.index >= appliedIndex - KEPT_ENTRIES_MAX;
  const isNotable =
    entry.type !== "EntryNormal" ||
    decodeV2Request(entry.data) !== undefined ||
    peekRequestKind(entry.data) === "clusterMemberAttrSet";
  if (!isKept && !isNotable) return;
  const copy = { ...entry, data: Buffer.from(entry.data) };
  if (isKept) log.entries.push(copy);
  if (isNotable) log.notable.push(copy);
}

function dropOldest(log: EtcdLog, appliedIndex: number): void {
  let bytes = 0;
  const last = log.entries.findLastIndex(({ index, data }) => {
    if (index < appliedIndex) bytes += data.length;
    return bytes > KEPT_BYTES_MAX;
  });
  log.entries = log.entries.slice(last + 1);
}

export async function readEtcdLog(
  fs: FileSystem,
  walDir: string,
  appliedIndex: number,
): Promise<EtcdLog> {
  const log: EtcdLog = {
    identity: undefined,
    hardState: { term: 0, vote: 0n, commit: 0 },
    snapshots: [],
    entries: [],
    notable: [],
    firstIndex: 1,
    lastIndex: 0,
  };
  for await (const records of readEtcdWal(fs, walDir)) {
    for (const { identity, hardState, snapshot, entry } of records) {
      log.identity ??= identity;
      log.hardState = hardState ?? log.hardState;
      if (snapshot !== undefined) log.snapshots.push(snapshot);
      if (entry !== undefined) append(log, entry, appliedIndex);
    }
    dropOldest(log, appliedIndex);
  }
  return log;
}

/** A snapshot from the leader replaces the log, but etcd's files keep the old entries, which can reach beyond it. */
export function dropReplaced(log: EtcdLog, { index, term }: LogPosition): void {
  log.notable = log.notable.filter((entry) => entry.index <= index || entry.term >= term);
  if (!log.entries.some((entry) => entry.index === index && entry.term !== term)) return;
  log.entries = log.entries.filter((entry) => entry.index > index && entry.term >= term);
}

/** Returns the entries around the applied one, or none if the log belongs to the time before a snapshot. */
export function continueFrom(
  { entries, hardState }: EtcdLog,
  applied: LogPosition,
  walDir: string,
): { previous: LogPosition; entries: readonly Entry[] } {
  const [first] = entries;
  const isStale =
    first !== undefined &&
    first.index <= applied.index &&
    entries[applied.index - first.index]?.term !== applied.term;
  const all = isStale ? [] : entries;
  const lastIndex = all.at(-1)?.index ?? applied.index;
  if ((all[0]?.index ?? 0) > applied.index + 1 || hardState.commit > lastIndex) {
    throw new CorruptionError(
      walDir,
      0,
      `etcd's log lacks committed entries after ${applied.index}, where its database ends`,
    );
  }
  const [oldest] = all;
  if (oldest === undefined || oldest.index > applied.index) {
    return { previous: applied, entries: all };
  }
  return { previous: { index: oldest.index, term: oldest.term }, entries: all.slice(1) };
}
