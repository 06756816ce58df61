/** Chooses among the files that `kvorumctl snapshot save DIRECTORY/` has named. */
import { constants, gunzipSync } from "node:zlib";
import { PROVENANCE_END, readProvenance, type SnapshotProvenance } from "@kvorum/proto";
import { isNotFound } from "../../base/object-store/object-store.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";

const SNAPSHOT_NAME =
  /^kvorum-([0-9a-f]+)-(\d{8}T\d{6}\.\d{3}Z)((?:-[a-z]+)*)\.db(?:\.gz)?([^/]*)$/;
/** This many bytes hold the provenance, also of a compressed file. */
const HEAD_BYTES = 4 * PROVENANCE_END;
const CONCURRENT_READS = 32;

export interface SnapshotListing {
  /** The directory or prefix, for messages. */
  readonly location: string;
  readonly names: readonly string[];
  readonly read: (name: string) => AsyncIterable<Uint8Array>;
}

interface SavedFile {
  readonly name: string;
  readonly clusterId: string;
  readonly time: string;
  /** False if the name marks the file as unconfirmed or partial, or has a suffix such as `.part` or `.age`. */
  readonly isBackup: boolean;
}

/** Returns the name of the newest confirmed snapshot. Rejects with `ValueError` if there is no clear choice. */
export async function findNewestSnapshot(
  listing: SnapshotListing,
  warn: (message: string) => void,
): Promise<string> {
  const { location, names } = listing;
  const files = names.flatMap(parseName).toSorted((a, b) => (a.time < b.time ? -1 : 1));
  const backups = files.filter(({ isBackup }) => isBackup);
  const last = backups.at(-1);
  if (last === undefined) {
    const example = names
      .filter((name) => /^[^/]*\.db(\.gz)?(\.age)?$/.test(name))
      .toSorted()
      .at(-1);
    if (example === undefined) {
      throw new ValueError(
        `${location} holds no backups; name a snapshot, the directory of the snapshot job, or the cluster's backup-to`,
      );
    }
    const isMarked = /Z-[-a-z]+\.db/.test(example);
    const kind = isMarked ? "only unconfirmed or partial snapshots" : "snapshot files";
    throw new ValueError(`${location} holds ${kind}; name one, such as ${example}`);
  }
  const foreign = backups.findLast(({ clusterId }) => clusterId !== last.clusterId);
  if (foreign !== undefined) throw ambiguityError(location, last.name, foreign.name);
  const newer = files.findLast(
    ({ clusterId, time }) => clusterId === last.clusterId && time > last.time,
  );
  if (newer !== undefined)
    warn(`skipped the newer ${newer.name}, which is unconfirmed, incomplete or renamed`);
  return chooseByRevision(location, last.name, await readRecords(listing, backups));
}

function parseName(name: string): SavedFile[] {
  const [, clusterId, time = "", marks, suffix] = SNAPSHOT_NAME.exec(name) ?? [];
  const isBackup = marks === "" && suffix === "";
  return clusterId === undefined ? [] : [{ name, clusterId, time, isBackup }];
}

/** The revision decides, as it does for `--keep`, so that a wrong clock cannot make old data look new. */
function chooseByRevision(
  location: string,
  lastName: string,
  records: ReadonlyMap<string, SnapshotProvenance>,
): string {
  const last = records.get(lastName);
  // The restore must report the corruption, which the choice of an older file would hide.
  if (last === undefined) return lastName;
  let newest = { name: lastName, revision: last.revision };
  for (const [name, record] of [...records].toSorted(([a], [b]) => (a < b ? 1 : -1))) {
    const isAhead = record.revision > newest.revision;
    if (!(isSameCluster(record, last) ?? !isAhead)) throw ambiguityError(location, lastName, name);
    if (isAhead) newest = { name, revision: record.revision };
  }
  return newest.name;
}

/** Clusters that were bootstrapped with the same flags have the same ID. Returns undefined without further evidence. */
function isSameCluster(a: SnapshotProvenance, b: SnapshotProvenance): boolean | undefined {
  if (a.originId !== undefined && b.originId !== undefined) return a.originId === b.originId;
  if (a.ancestors === undefined || b.ancestors === undefined) return undefined;
  const { id, spans } = b.ancestors;
  return a.ancestors.id === id || spans.some(([from, to]) => from <= a.timeMs && a.timeMs <= to);
}

function ambiguityError(location: string, first: string, second: string): ValueError {
  return new ValueError(
    `${location} holds snapshots of more than one cluster, such as ${first} and ${second}; ` +
      "name a file, or give each cluster its own directory",
  );
}

async function readRecords(
  { read }: SnapshotListing,
  files: readonly SavedFile[],
): Promise<Map<string, SnapshotProvenance>> {
  const records = new Map<string, SnapshotProvenance>();
  const queue = files.values();
  const work = async (): Promise<void> => {
    for (const { name } of queue) {
      const record = await readRecord(name, read(name));
      if (record !== undefined) records.set(name, record);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_READS }, work));
  return records;
}

/** Returns undefined if the file is corrupt, or if a concurrent save has deleted it. */
async function readRecord(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<SnapshotProvenance | undefined> {
  let head = Buffer.alloc(0);
  try {
    for await (const chunk of chunks) {
      head = Buffer.concat([head, chunk.subarray(0, HEAD_BYTES - head.length)]);
      if (head.length === HEAD_BYTES) break;
    }
    return readProvenance(
      name.endsWith(".gz") ? gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }) : head,
    );
  } catch (error) {
    if (isNotFound(error) || /^(ENOENT|Z_)/.test(errorCode(error) ?? "")) return undefined;
    throw error;
  }
}
