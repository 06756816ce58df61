/** Reads the state of a stopped etcd member: its database, and the log that continues it. Changes nothing. */
import { getEtcdMinor } from "@kvorum/proto";
import { readFile, tryStat } from "../../../env/file-io.ts";
import type { FileSystem } from "../../../env/file-system.ts";
import { FileSource } from "../../../env/random-access-source.ts";
import { CorruptionError } from "../../../lib/corruption-error.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import type { Identity } from "../../../member/member-options.ts";
import { decodeMemberChange } from "../../../membership/member-change.ts";
import { formatId } from "../../../membership/member.ts";
import { decodeConfChangeV1 } from "../../../raft/codec.ts";
import {
  type ConfState,
  createConfState,
  type Entry,
  type HardState,
  type SnapshotMetadata,
} from "../../../raft/messages.ts";
import type { LogPosition } from "../../../wal/segment-header.ts";
import { type DatabaseHeader, readDatabaseHeader } from "../database.ts";
import { entryFromEtcd, isV2Write } from "../etcd-protocol/entries.ts";
import { Fields } from "../etcd-protocol/raftpb.ts";
import { hasV2Keys, V2_KEYS_PROBLEM } from "../etcd-protocol/v2-store.ts";
import { readEtcdWal } from "./etcd-wal.ts";

export interface EtcdMember {
  readonly identity: Identity;
  readonly hardState: HardState;
  readonly databasePath: string;
  readonly header: DatabaseHeader;
  /** The last entry that the database contains, and the membership after it. */
  readonly applied: SnapshotMetadata;
  /** The entry before `entries`, at or before `applied`. */
  readonly previous: LogPosition;
  /** In Kvorum's format. */
  readonly entries: readonly Entry[];
}

interface EtcdLog {
  identity: Identity | undefined;
  hardState: HardState;
  readonly snapshots: SnapshotMetadata[];
  /** Consecutive, and in etcd's format. */
  entries: Entry[];
  /** Membership changes and v2 writes, including those that precede `entries`. */
  notable: Entry[];
}

/** Some applied entries are kept, so that a member that lags slightly needs no snapshot if this one leads. */
const KEPT_ENTRIES_MAX = 5_000;
const KEPT_BYTES_MAX = 32 * 1024 * 1024;

const hex = (value: number): string => value.toString(16).padStart(16, "0");

function append(log: EtcdLog, entry: Entry, appliedIndex: number): void {
  const kept = entry.index - (log.entries[0]?.index ?? 0);
  // A gap follows a snapshot from the leader.
  log.entries.length = kept < 0 || kept > log.entries.length ? 0 : kept;
  if ((log.notable.at(-1)?.index ?? 0) >= entry.index) {
    log.notable = log.notable.filter(({ index }) => index < entry.index);
  }
  const isKept = entry.index >= appliedIndex - KEPT_ENTRIES_MAX;
  const isNotable = entry.type !== "EntryNormal" || isV2Write(entry);
  if (!isKept && !isNotable) return;
  const copy = { ...entry, data: Buffer.from(entry.data) };
  if (isKept) log.entries.push(copy);
  if (isNotable) log.notable.push(copy);
}

function dropOldest(log: EtcdLog, appliedIndex: number): void {
  let bytes = 0;
  const last = log.entries.findLastIndex(
    ({ index, data }) => index < appliedIndex && (bytes += data.length) > KEPT_BYTES_MAX,
  );
  log.entries = log.entries.slice(last + 1);
}

async function readLog(fs: FileSystem, walDir: string, appliedIndex: number): Promise<EtcdLog> {
  const log: EtcdLog = {
    identity: undefined,
    hardState: { term: 0, vote: 0n, commit: 0 },
    snapshots: [],
    entries: [],
    notable: [],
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

async function readHeader(fs: FileSystem, path: string): Promise<DatabaseHeader> {
  const source = await FileSource.open(fs, path);
  try {
    return await readDatabaseHeader(source);
  } finally {
    await source.close();
  }
}

/** etcd 3.5 takes its members from the snapshot and the log, and may have left outdated ones in its database. */
function findConfState(
  { members, version, index }: DatabaseHeader,
  snapshot: SnapshotMetadata | undefined,
  changes: readonly Entry[],
): ConfState {
  const { voters, learners } = structuredClone(snapshot?.confState ?? createConfState());
  for (const entry of changes) {
    if (entry.type === "EntryNormal" || entry.index > index) continue;
    const change = decodeConfChangeV1(entryFromEtcd(entry, { timeMs: 0, etcdMinor: 0 }).data);
    (decodeMemberChange(change.context).isPromote ? voters : learners).push(change.nodeId);
  }
  const isChecked = getEtcdMinor(version) === 5 && voters.length > 0;
  const state = createConfState();
  for (const { id, isLearner } of members) {
    const isVoter = isChecked && voters.includes(id);
    if (isChecked && !isVoter && !learners.includes(id)) continue;
    (isLearner && !isVoter ? state.learners : state.voters).push(id);
  }
  return state;
}

async function rejectV2Keys(
  fs: FileSystem,
  snapDir: string,
  snapshot: SnapshotMetadata | undefined,
  log: EtcdLog,
): Promise<void> {
  const path = snapshot && `${snapDir}/${hex(snapshot.term)}-${hex(snapshot.index)}.snap`;
  const file = path !== undefined && (await tryStat(fs, path)) && (await readFile(fs, path));
  const isInSnapshot = file && hasV2Keys(new Fields(new Fields(file).bytes(2)).bytes(1));
  // Only etcd's next snapshot shows whether logged keys have been deleted again.
  const isInLog = log.notable.some(
    (entry) => entry.index > (snapshot?.index ?? 0) && isV2Write(entry),
  );
  if (isInSnapshot || isInLog) throw new StartError(V2_KEYS_PROBLEM);
}

/** A snapshot from the leader replaces the log, but etcd's files keep the old entries, which can reach beyond it. */
function dropReplaced(log: EtcdLog, { index, term }: LogPosition): void {
  if (!log.entries.some((entry) => entry.index === index && entry.term !== term)) return;
  log.entries = log.entries.filter((entry) => entry.index > index && entry.term >= term);
}

/** Returns the entries around the applied one, or none if the log belongs to the time before a snapshot. */
function continueFrom(
  { entries, hardState }: EtcdLog,
  applied: LogPosition,
  walDir: string,
): Pick<EtcdMember, "previous" | "entries"> {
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

/** Rejects with `StartError` or `CorruptionError`. */
export async function readEtcdMember(
  fs: FileSystem,
  snapDir: string,
  walDir: string,
): Promise<EtcdMember> {
  let databasePath = `${snapDir}/db`;
  let header = await readHeader(fs, databasePath);
  const log = await readLog(fs, walDir, header.index);
  const { identity, hardState } = log;
  if (identity === undefined) {
    throw new StartError(`etcd's write-ahead log (${walDir}) is missing: correct --wal-dir`);
  }
  // etcd records a snapshot before the hard state that makes it valid.
  const snapshot = log.snapshots.findLast(({ index }) => index > 0 && index <= hardState.commit);
  if (snapshot !== undefined && snapshot.index > header.index) {
    databasePath = `${snapDir}/${hex(snapshot.index)}.snap.db`;
    if ((await tryStat(fs, databasePath)) === undefined) {
      throw new CorruptionError(
        databasePath,
        0,
        "the file is missing, and etcd's database is older than its log expects",
      );
    }
    header = await readHeader(fs, databasePath);
  }
  if (header.removed.includes(formatId(identity.memberId))) {
    throw new StartError(
      `member ${formatId(identity.memberId)} was removed from its cluster, so its data is obsolete`,
    );
  }
  await rejectV2Keys(fs, snapDir, snapshot, log);
  if (snapshot !== undefined) dropReplaced(log, snapshot);
  const isAtSnapshot = snapshot !== undefined && snapshot.index >= header.index;
  const { index, term } = isAtSnapshot ? snapshot : header;
  const confState = findConfState(
    header,
    snapshot,
    log.notable.filter((entry) => entry.index > (snapshot?.index ?? 0)),
  );
  const { previous, entries } = continueFrom(log, { index, term }, walDir);
  const mark = { timeMs: 0, etcdMinor: getEtcdMinor(header.version) ?? 7 };
  const converted = entries.map((entry) => entryFromEtcd(entry, mark));
  return {
    identity,
    hardState,
    databasePath,
    header,
    applied: { index, term, confState },
    previous,
    entries: converted,
  };
}
