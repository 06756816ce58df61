/** Reads the state of an etcd member: its database, and the log that continues it. Changes nothing. */
import { DecodeError, getConvertibleMinor, getEtcdMinor } from "@kvorum/proto";
import { readFile, tryStat } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import type { Identity } from "../../../member/member-options.ts";
import { formatId, type ClusterMember } from "../../../store/membership/member.ts";
import {
  createConfState,
  EMPTY_BYTES,
  type Entry,
  type HardState,
  type Snapshot,
  type SnapshotMetadata,
} from "../../../consensus/raft/messages.ts";
import { ImageReader } from "../../../store/snapshot-file/bolt/image-reader.ts";
import type { LogPosition } from "../../../consensus/wal/segment-header.ts";
import { type DatabaseHeader, readDatabaseHeader } from "../database.ts";
import {
  getSnapshotMembership,
  replayMembership,
  toConfState,
  withoutStaleRemovals,
} from "../etcd-membership.ts";
import { decodeV2Request, entryFromEtcd } from "../etcd-protocol/entries.ts";
import { Fields } from "../etcd-protocol/fields.ts";
import { decodeEtcdConfState } from "../etcd-protocol/raftpb.ts";
import { V2Keys } from "../etcd-protocol/v2-keys.ts";
import type { Membership } from "../etcd-protocol/v2-store.ts";
import { continueFrom, dropReplaced, type EtcdLog, readEtcdLog } from "./etcd-log.ts";

export interface EtcdMember {
  readonly identity: Identity;
  readonly hardState: HardState;
  readonly databasePath: string;
  /** Has the members and removed IDs as of `applied`, in place of the database's own. */
  readonly header: DatabaseHeader;
  /** The members as of the last entry that is known to be committed, sorted by ID. */
  readonly members: readonly ClusterMember[];
  /** The last entry that the database contains, and the membership after it. */
  readonly applied: SnapshotMetadata;
  /** The entry before `entries`, at or before `applied`. */
  readonly previous: LogPosition;
  /** In Kvorum's format. */
  readonly entries: readonly Entry[];
}

const HEADER_ATTEMPTS = 1_000;
const READ_ATTEMPTS = 10;
/** A read that etcd's writes have disturbed does not fail in the same place this often in a row. */
const SAME_FAILURES_MIN = 3;
const LOG_START: Snapshot = {
  metadata: { index: 0, term: 0, confState: createConfState() },
  data: EMPTY_BYTES,
};

const hex = (value: number): string => value.toString(16).padStart(16, "0");

const keepsChanging = (path: string): StartError =>
  new StartError(`etcd changes ${path} faster than it can be read: try again, or stop etcd first`);

/** bbolt reuses no page of a transaction before it has committed the next one. */
async function readHeader(fs: FileSystem, path: string): Promise<DatabaseHeader> {
  for (let attempt = 0; attempt < HEADER_ATTEMPTS; attempt++) {
    await using source = await FileSource.open(fs, path);
    const { txid } = (await ImageReader.open(source)).meta;
    const header = readDatabaseHeader(source);
    await Promise.allSettled([header]);
    if ((await ImageReader.open(source)).meta.txid === txid) return await header;
  }
  throw keepsChanging(path);
}

/** Finds the database that has reached a Raft snapshot, which `db` had not when it was read. */
async function findNewerDatabase(
  fs: FileSystem,
  snapDir: string,
  index: number,
): Promise<[path: string, header: DatabaseHeader]> {
  const received = `${snapDir}/${hex(index)}.snap.db`;
  if (await tryStat(fs, received)) return [received, await readHeader(fs, received)];
  const header = await readHeader(fs, `${snapDir}/db`);
  // etcd is running, and has taken the snapshot in the meantime. Its database may be ahead of the log that was read.
  if (header.index >= index) return [`${snapDir}/db`, { ...header, index }];
  throw new CorruptionError(
    received,
    0,
    "the file is missing, and etcd's database is older than its log expects",
  );
}

/** Resolves to undefined if the file is missing or corrupt, in which case etcd also tries an older one. */
async function readSnapFile(
  fs: FileSystem,
  snapDir: string,
  { index, term }: LogPosition,
): Promise<Snapshot | undefined> {
  const path = `${snapDir}/${hex(term)}-${hex(index)}.snap`;
  if ((await tryStat(fs, path)) === undefined) return undefined;
  try {
    const file = new Fields(await readFile(fs, path));
    if (crc32c(file.bytes(2), 0) !== file.number(1)) return undefined;
    const snapshot = new Fields(file.bytes(2));
    const confState = decodeEtcdConfState(new Fields(snapshot.bytes(2)).bytes(1));
    const data = snapshot.bytes(1);
    return data.length === 0 ? undefined : { metadata: { index, term, confState }, data };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Finds the state from which etcd would replay its log. Only the `.snap` file has the members if etcd 3.4 wrote it. */
async function findReplayStart(
  fs: FileSystem,
  snapDir: string,
  snapshots: readonly LogPosition[],
  { firstIndex, lastIndex }: EtcdLog,
): Promise<Snapshot | undefined> {
  for (const position of snapshots.toReversed()) {
    if (position.index + 1 < firstIndex) return undefined;
    const snapshot = await readSnapFile(fs, snapDir, position);
    if (snapshot !== undefined || position.index > lastIndex) return snapshot;
  }
  return firstIndex === 1 ? LOG_START : undefined;
}

function rejectV2Keys({ metadata, data }: Snapshot, { notable }: EtcdLog): void {
  const keys = new V2Keys(data);
  for (const entry of notable) {
    const request = entry.type === "EntryNormal" && decodeV2Request(entry.data);
    if (request && entry.index > metadata.index) keys.apply(request);
  }
  const problem = keys.findProblem();
  if (problem !== undefined) throw new StartError(problem);
}

function findChanges({ notable }: EtcdLog, after: number, last: number): Entry[] {
  return notable
    .filter(({ index }) => index > after && index <= last)
    .map((entry) => entryFromEtcd(entry, { timeMs: 0, etcdMinor: 0 }));
}

/** Returns the membership after the entry `index`, or undefined if etcd's files do not establish it. */
function findMembership(
  header: DatabaseHeader,
  log: EtcdLog,
  start: Snapshot | undefined,
  index: number,
): Membership | undefined {
  const minor = getEtcdMinor(header.version);
  const { members, removed } = withoutStaleRemovals(header);
  if (minor === 7) return { members, removed };
  // etcd 3.7 writes no v2 store, and it can run before the cluster has that version.
  const fallback = /^3\.[1-5]\./.test(header.version ?? "") ? undefined : { members, removed };
  if (start === undefined) return fallback;
  const initial =
    start === LOG_START ? { members: [], removed: [] } : getSnapshotMembership(start, header);
  // A learner beyond the default limit was accepted if it has left a trace in the database.
  const replayed = replayMembership(initial, findChanges(log, start.metadata.index, index), (id) =>
    members.some((member) => member.id === id) || removed.includes(formatId(id)) ? Infinity : 1,
  );
  if (replayed.members.length === 0 && index > 0) return fallback;
  // A crash can leave the database ahead of the log, by entries that may have changed the members.
  const describe = (list: readonly ClusterMember[]): string =>
    list
      .map(({ id, isLearner }) => `${id} ${isLearner}`)
      .sort()
      .join();
  const isCovered = index <= Math.max(log.lastIndex, start.metadata.index);
  return isCovered || describe(replayed.members) === describe(members) ? replayed : fallback;
}

/** etcd 3.4 stores no term in its database, and leaves an outdated one in a database that it has restored. */
function findPosition(
  { index, term }: DatabaseHeader,
  { entries, hardState }: EtcdLog,
): LogPosition {
  const logged = entries.find((entry) => entry.index === index);
  return { index, term: logged && (term === 0 || index <= hardState.commit) ? logged.term : term };
}

async function readOnce(
  fs: FileSystem,
  snapDir: string,
  walDir: string,
  learnersMax: number,
): Promise<EtcdMember> {
  let databasePath = `${snapDir}/db`;
  let header = await readHeader(fs, databasePath);
  const log = await readEtcdLog(fs, walDir, header.index);
  const { identity, hardState } = log;
  if (identity === undefined) {
    throw new StartError(`etcd's write-ahead log (${walDir}) is missing: correct --wal-dir`);
  }
  // etcd records a snapshot before the hard state that makes it valid.
  const snapshots = log.snapshots.filter(({ index }) => index > 0 && index <= hardState.commit);
  const snapshot = snapshots.at(-1);
  if (snapshot !== undefined) {
    if (snapshot.index > header.index) {
      [databasePath, header] = await findNewerDatabase(fs, snapDir, snapshot.index);
    }
    dropReplaced(log, snapshot);
  }
  const { index, term } =
    snapshot && snapshot.index >= header.index ? snapshot : findPosition(header, log);
  const { previous, entries } = continueFrom(log, { index, term }, walDir);
  const start = await findReplayStart(fs, snapDir, snapshots, log);
  const membership = findMembership(header, log, start, index);
  if (membership === undefined) {
    throw new StartError(
      `etcd's .snap files in ${snapDir} and its log do not establish the cluster's members: ` +
        "start etcd once with --snapshot-count=1, or replace this member if it does not start",
    );
  }
  const committed = replayMembership(
    membership,
    findChanges(log, index, hardState.commit),
    () => learnersMax,
  );
  if (committed.removed.includes(formatId(identity.memberId))) {
    throw new StartError(
      `member ${formatId(identity.memberId)} was removed from its cluster, so its data is obsolete`,
    );
  }
  // etcd 3.6 has no v2 keys, although an old part of its log may.
  if (start !== undefined && (getEtcdMinor(header.version) ?? 5) === 5) rejectV2Keys(start, log);
  const mark = { timeMs: 0, etcdMinor: getConvertibleMinor(header.version) ?? 7 };
  return {
    identity,
    hardState,
    databasePath,
    header: { ...header, ...membership },
    members: committed.members,
    applied: { index, term, confState: toConfState(membership.members) },
    previous,
    entries: entries.map((entry) => entryFromEtcd(entry, mark)),
  };
}

/**
 * Rejects with `StartError` or `CorruptionError`. etcd may be running, in which case the result serves to check a
 * conversion, but not to perform one. `learnersMax` is the member's `--max-learners`.
 */
export async function readEtcdMember(
  fs: FileSystem,
  snapDir: string,
  walDir: string,
  learnersMax = 1,
): Promise<EtcdMember> {
  let [last, count] = ["", 0];
  for (let attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
    try {
      return await readOnce(fs, snapDir, walDir, learnersMax);
    } catch (error) {
      const { message } = toError(error);
      [last, count] = [message, message === last ? count + 1 : 1];
      if (count === SAME_FAILURES_MIN) throw error;
    }
  }
  throw keepsChanging(walDir);
}
