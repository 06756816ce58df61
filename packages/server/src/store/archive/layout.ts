/**
 * The names and small documents of an archive, as specified in docs/internals/backup-archive.md. Objects are immutable,
 * and two writers can choose the same name only for equivalent content, so no write needs to be conditional.
 */
import { createHash } from "node:crypto";
import type { RecordedBackupSettings } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { TimeSlicer } from "../../base/scheduler/time-slicer.ts";
import { BadObjectError } from "./archive-error.ts";
import type { Position } from "../state/checkpoint-position.ts";

export const ARCHIVE_FORMAT = 1;
export const TIMELINES = "timelines/";

/** A reading of the wall clock, and of the running time that retention goes by. Release 0.3.0 wrote only the first. */
export interface Moment {
  readonly timeMs: number;
  readonly runningMs?: number | undefined;
}

/** Release 0.3.0 wrote none of the optional fields. */
export interface TimelineManifest {
  readonly format: number;
  readonly id: string;
  readonly lineage: string;
  /** The timeline that the data was restored from, and the one that a live restore ended. Either may be empty. */
  readonly parent: string;
  readonly replaces: string;
  readonly startMs: number;
  /** The cluster's ID and member names, which help an operator to tell timelines apart. */
  readonly clusterId: string;
  readonly members: readonly string[];
  /** The members, as in `--initial-cluster`. */
  readonly peers?: readonly string[] | undefined;
  /** The timeline's log starts after this entry. */
  readonly startIndex?: number | undefined;
  readonly runningMs?: number | undefined;
  /** The start of the cluster's first timeline, which retention may have removed. */
  readonly branchStartMs?: number | undefined;
  /** The parent's revision that `backup restore` restored, and its last archived entry when this was written. */
  readonly parentRevision?: number | undefined;
  readonly parentIndex?: number | undefined;
}

/** Written after the snapshot's data, which does not count as a backup without it. */
export interface SnapshotManifest extends Position, Moment {
  /** The data object's name, without its directory. */
  readonly file: string;
  /** The size and SHA-256 of the stored bytes. */
  readonly bytes: number;
  readonly sha256: string;
  /** Empty if the snapshot is not encrypted. */
  readonly recipients: readonly string[];
  readonly release: string;
  /** True if only the wall clock made the snapshot due. It then does not count toward a retention limit. */
  readonly isEarly?: boolean | undefined;
  /** The archiver's settings. Absent before 0.7.0. */
  readonly settings?: RecordedBackupSettings | undefined;
}

export interface SnapshotObject extends SnapshotManifest {
  readonly name: string;
  readonly manifestName: string;
}

/** Covers the entries from `first` to `index`. */
export interface LogObject extends Position {
  readonly name: string;
  readonly first: number;
  readonly bytes: number;
  readonly digest: string;
}

/** `unavailable`: no member had the entries any more. `pruned`: retention removed them. */
export type GapCause = "unavailable" | "pruned";

/** Explains why the log is missing from entry `first` on. */
export interface GapObject {
  readonly name: string;
  readonly first: number;
  readonly cause: GapCause;
  /** Set if two copies of the cluster both wrote the entries up to here, so that no log object of them is usable. */
  readonly conflictEnd?: number;
  /** True if the gap is not after `first` but up to it: retention has removed the log before that snapshot. */
  readonly isStart?: boolean;
}

/** The archiver compares checksums. `kvorumctl backup verify` replays the log. */
export type VerificationMethod = "checksums" | "replay";

export interface Verification {
  readonly timeMs: number;
  readonly method: VerificationMethod;
  /** The newest chain that was verified: a snapshot, and the log up to `lastIndex`. */
  readonly snapshotIndex: number;
  readonly lastIndex: number;
  readonly hasPassed: boolean;
}

/** The fields of a verification's document that its name does not have. */
export interface Findings {
  readonly problems?: readonly string[];
  /** The names of the corrupt objects. A replay includes those found earlier that it has not read, even if it passes. */
  readonly corrupt?: readonly string[];
  /** True if the snapshot was published, and is gone. */
  readonly isSnapshotLost?: boolean;
}

export interface VerificationObject extends Verification {
  readonly name: string;
}

/** Enough for any safe integer, so that names sort numerically. */
const DIGITS = 16;
const NAME_DIGEST_LENGTH = 32;
const HASH_STEP_BYTES = 512 * 1024;
/** Slices grow to this length on a busy event loop. Fixed ones would make the archiver slower than the writers. */
export const LOG_SLICE_MS_MAX = 10;

function joinNumbers(...numbers: number[]): string {
  return numbers.map((number) => String(number).padStart(DIGITS, "0")).join("-");
}

/** Returns a timeline ID that all members agree on, and that differs even if a client reuses its random `seed`. */
export function deriveTimelineId(seed: string, index: number): string {
  return createHash("sha256").update(`${seed} ${index}`).digest("hex").slice(0, 16);
}

export function timelineDirectory(timeline: string): string {
  return `${TIMELINES}${timeline}/`;
}

export function timelineManifestName(timeline: string): string {
  return `${timelineDirectory(timeline)}timeline.json`;
}

export function logDirectory(timeline: string): string {
  return `${timelineDirectory(timeline)}log/`;
}

export function snapshotDirectory(timeline: string): string {
  return `${timelineDirectory(timeline)}snapshots/`;
}

export function verificationDirectory(timeline: string): string {
  return `${timelineDirectory(timeline)}verifications/`;
}

/** `nonce` separates the uploads of two members, whose files differ even for the same state. */
export function snapshotStem({ index, timeMs }: Position, nonce: string): string {
  return `${joinNumbers(index, timeMs)}-${nonce}`;
}

/** Returns the time in the name of a snapshot's data object, or undefined for any other name. */
export function parseSnapshotDataName(name: string): number | undefined {
  const match = /\/snapshots\/\d+-(\d+)-[0-9a-f]+\.db(?:\.age)?$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}

/** Returns the index in the name of a snapshot's data or manifest, or undefined for any other name. */
export function parseSnapshotIndex(name: string): number | undefined {
  const match = /\/snapshots\/(\d+)-/.exec(name);
  return match === null ? undefined : Number(match[1]);
}

/** The start of the names of all snapshot objects at this index. */
export function snapshotPrefix(timeline: string, index: number): string {
  return `${snapshotDirectory(timeline)}${joinNumbers(index)}-`;
}

/** Sorts before the log objects that start at `first` or later, and after the others. */
export function logPrefix(timeline: string, first: number): string {
  return logDirectory(timeline) + joinNumbers(first);
}

export function isSnapshotManifestName(name: string): boolean {
  return /\/snapshots\/\d+-\d+-[0-9a-f]+\.json$/.test(name);
}

export function logFileName(first: number, end: Position, digest: string): string {
  return `${joinNumbers(first, end.index, end.revision, end.timeMs)}-${digest}.log`;
}

export function parseLogName(name: string, bytes: number): LogObject | undefined {
  const match = /(?:^|\/)(\d+)-(\d+)-(\d+)-(\d+)-([0-9a-f]{32})\.log$/.exec(name);
  if (match === null) return undefined;
  const [first = 0, index = 0, revision = 0, timeMs = 0] = match.slice(1, 5).map(Number);
  return { name, bytes, first, index, revision, timeMs, digest: match[5]! };
}

export function gapName(timeline: string, first: number, cause: GapCause): string {
  return `${timelineDirectory(timeline)}gaps/${joinNumbers(first)}-${cause}.json`;
}

export function startName(timeline: string, first: number): string {
  return `${timelineDirectory(timeline)}gaps/${joinNumbers(first)}-start.json`;
}

export function conflictName(timeline: string, first: number, last: number): string {
  return `${timelineDirectory(timeline)}gaps/${joinNumbers(first, last)}-conflict.json`;
}

export function parseGapName(name: string): GapObject | undefined {
  const [, first, last] = /\/gaps\/(\d+)-(\d+)-conflict\.json$/.exec(name) ?? [];
  if (last !== undefined) {
    return { name, first: Number(first), cause: "unavailable", conflictEnd: Number(last) };
  }
  const match = /\/gaps\/(\d+)-(unavailable|pruned|start)\.json$/.exec(name);
  if (match === null) return undefined;
  if (match[2] === "start") {
    return { name, first: Number(match[1]), cause: "pruned", isStart: true };
  }
  return { name, first: Number(match[1]), cause: match[2] as GapCause };
}

export function verificationName(timeline: string, verification: Verification): string {
  const { timeMs, snapshotIndex, lastIndex, method, hasPassed } = verification;
  const numbers = joinNumbers(timeMs, snapshotIndex, lastIndex);
  const outcome = hasPassed ? "passed" : "failed";
  return `${verificationDirectory(timeline)}${numbers}-${method}-${outcome}.json`;
}

export function parseVerificationName(name: string): VerificationObject | undefined {
  const pattern = /\/verifications\/(\d+)-(\d+)-(\d+)-(checksums|replay)-(passed|failed)\.json$/;
  const match = pattern.exec(name);
  if (match === null) return undefined;
  const [timeMs = 0, snapshotIndex = 0, lastIndex = 0] = match.slice(1, 4).map(Number);
  const method = match[4] as VerificationMethod;
  return { name, timeMs, snapshotIndex, lastIndex, method, hasPassed: match[5] === "passed" };
}

/** Returns the digest for a log object's name. It yields to the event loop, because an object can have megabytes. */
export async function logDigest(data: Uint8Array, clock: Clock): Promise<string> {
  const hash = createHash("sha256");
  const slicer = new TimeSlicer(clock, undefined, LOG_SLICE_MS_MAX);
  for (let offset = 0; offset < data.length; offset += HASH_STEP_BYTES) {
    if (offset > 0) await slicer.pause();
    hash.update(data.subarray(offset, offset + HASH_STEP_BYTES));
  }
  return hash.digest("hex").slice(0, NAME_DIGEST_LENGTH);
}

/** Encodes a document as two lines of JSON: the document, and the SHA-256 of the first line. */
export function encodeDocument(document: object): Buffer {
  return Buffer.from(withChecksum(JSON.stringify(document)));
}

export function decodeDocument(name: string, bytes: Buffer): unknown {
  const [line = ""] = bytes.toString().split("\n");
  if (!bytes.equals(Buffer.from(withChecksum(line)))) {
    throw new BadObjectError(name, "is corrupt (checksum mismatch)");
  }
  return JSON.parse(line);
}

function withChecksum(line: string): string {
  const sha256 = createHash("sha256").update(line).digest("hex");
  return `${line}\n${JSON.stringify({ sha256 })}\n`;
}
