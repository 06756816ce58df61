/**
 * The provenance record of a snapshot file, format 1. It lies in the unused part of bbolt's first meta page, so the
 * file's digest covers it while the buckets and their hash stay etcd's. bbolt erases it when it rewrites that page, so
 * a cluster restored by etcdutl does not pass it on.
 *
 *     +128  "kvorum-snapshot-1\n", JSON, then zeros up to +1024
 */

/** Names the files in a directory that a snapshot descends from, where `originId` cannot. */
export interface SnapshotAncestors {
  /** A random ID, which each file inherits from the last of its ancestors. */
  readonly id: string;
  /** The first and the last `timeMs` of each run of ancestors that lack the ID. */
  readonly spans: readonly (readonly [number, number])[];
  /** The other files up to this `timeMs` are not ancestors. */
  readonly examinedMs: number;
}

export interface SnapshotProvenance {
  /** In milliseconds since the Unix epoch. */
  readonly timeMs: number;
  /** In hexadecimal, like `memberId`. */
  readonly clusterId: string;
  readonly memberId: string;
  /** Distinguishes clusters that were bootstrapped with the same flags, and so have the same ID. */
  readonly originId?: string | undefined;
  /** Such as "Kvorum 0.6.0" or "etcd 3.7.1". */
  readonly release: string;
  /** True if a quorum confirmed that the member had every acknowledged write. */
  readonly isConfirmed: boolean;
  /** True if corrupt records were omitted. */
  readonly isPartial: boolean;
  /** True if kvorumctl compressed the file. It tells `--keep` that an operator did not compress or unpack it. */
  readonly isCompressed?: boolean;
  /** True if the member served a rehearsal of a restore. Such a file is never confirmed. */
  readonly isRehearsal?: boolean;
  /** True if the file is unconfirmed because the member's disk was full or stalled, although it reached a quorum. */
  readonly hasDiskFault?: boolean;
  readonly ancestors?: SnapshotAncestors;
  /** The file holds at least this revision and this Raft index. */
  readonly revision: number;
  readonly index: number;
}

/** The record ends within this many bytes, which is bbolt's smallest page size. */
export const PROVENANCE_END = 1024;

/** The `memberId` of a file that does not name its member, from an endpoint that may lead to several. */
export const UNKNOWN_MEMBER_ID = "0";

const START = 128;
const MAGIC = "kvorum-snapshot-1\n";
const TIME_MS_MAX = 8.64e15;

/** `head` is the start of the file. The file's digest must be computed afterward. */
export function writeProvenance(head: Buffer, provenance: SnapshotProvenance): void {
  const record = Buffer.from(MAGIC + JSON.stringify(provenance));
  head.fill(0, START, PROVENANCE_END).subarray(START, PROVENANCE_END).set(record);
}

/** Returns undefined if the file has no valid record. */
export function readProvenance(head: Buffer): SnapshotProvenance | undefined {
  const [text = ""] = head.toString("utf8", START, PROVENANCE_END).split("\0", 1);
  if (!text.startsWith(MAGIC)) return undefined;
  try {
    const record = JSON.parse(text.slice(MAGIC.length)) as SnapshotProvenance;
    return isValid(record) ? record : undefined;
  } catch {
    return undefined;
  }
}

type Origin = Pick<SnapshotProvenance, "originId">;

/** Returns false if either origin is unknown, so false is no evidence of the same cluster. */
export function hasOtherOrigin({ originId: a }: Origin, { originId: b }: Origin): boolean {
  return a !== undefined && b !== undefined && a !== b;
}

function areValid({ id, spans, examinedMs }: SnapshotAncestors): boolean {
  const times = [examinedMs, ...spans.flatMap(([from, to]) => [from, to])];
  return typeof id === "string" && times.every(Number.isSafeInteger);
}

/** The IDs and the time become parts of file names. */
function isValid(record: SnapshotProvenance): boolean {
  const { timeMs, clusterId, memberId, release, isConfirmed, isPartial, revision, index } = record;
  return (
    [clusterId, memberId].every((id) => typeof id === "string" && /^[0-9a-f]{1,16}$/.test(id)) &&
    [timeMs, revision, index].every(Number.isSafeInteger) &&
    Math.abs(timeMs) <= TIME_MS_MAX &&
    [isConfirmed, isPartial].every((flag) => typeof flag === "boolean") &&
    typeof release === "string" &&
    (record.ancestors === undefined || areValid(record.ancestors))
  );
}

/** Returns the reasons why a snapshot may lack data. */
export function provenanceWarnings(provenance: SnapshotProvenance | undefined): string[] {
  const warnings: string[] = [];
  if (provenance?.isRehearsal === true) {
    warnings.push(
      "the snapshot is unconfirmed: it comes from a rehearsal, not from the real cluster",
    );
  } else if (provenance?.isConfirmed === false) {
    warnings.push(
      `the snapshot is unconfirmed: it was taken without a quorum, and lacks any writes that the cluster acknowledged after revision ${provenance.revision}`,
    );
  }
  if (provenance?.isPartial === true) {
    warnings.push(
      "the snapshot is partial: it was saved with --skip-corrupt, and omits records or the latest writes",
    );
  }
  return warnings;
}
