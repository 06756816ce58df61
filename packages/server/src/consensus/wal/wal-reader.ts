import type { FileSystem } from "../../base/env/file-system.ts";
import { EMPTY } from "../../base/lib/bytes.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import type { Entry, HardState } from "../raft/messages.ts";
import { WalError, withPathInError } from "./errors.ts";
import type { WalRecord } from "./record.ts";
import { listSegments, readSegmentBytes, type SegmentFile } from "./segment-files.ts";
import {
  decodeHeader,
  type LogPosition,
  type SegmentHeader,
  type WalMetadata,
} from "./segment-header.ts";
import { readSegment, type ReadSegmentOptions, type SegmentContent } from "./segment-reader.ts";

/** Everything that a member needs to resume where it stopped. */
export interface WalContent {
  readonly metadata: WalMetadata;
  readonly hardState: HardState;
  /** The entry before the first of `entries`. */
  readonly previous: LogPosition;
  /** Excludes overwritten entries. Includes entries below the checkpoint that are still in the log. */
  readonly entries: Entry[];
  /** All entries up to this position were durable in the storage engine. */
  readonly checkpoint: LogPosition;
}

export interface ReadSegmentInfo extends SegmentFile {
  readonly header: SegmentHeader;
  readonly content: SegmentContent;
  readonly size: number;
}

export interface WalReadResult {
  readonly content: WalContent;
  readonly segments: readonly ReadSegmentInfo[];
  /** The content of the last segment file. */
  readonly lastBytes: Uint8Array;
}

/**
 * Rejects with `WalError` `wal/not-found` if there is no segment, and with `CorruptionError` for anything
 * that a crash cannot explain. A torn tail of the last segment is omitted and reported in its `content.tail`.
 */
export async function readWal(fs: FileSystem, directory: string): Promise<WalReadResult> {
  const files = await listSegments(fs, directory);
  if (files.length === 0) throw new WalError("wal/not-found", `no write-ahead log in ${directory}`);
  const segments: ReadSegmentInfo[] = [];
  let log: LogAssembler | undefined;
  let lastBytes = EMPTY;
  for (const file of files) {
    const bytes = await withPathInError(
      file.path,
      "read",
      readSegmentBytes(fs, file.path, lastBytes),
    );
    const header = decodeHeader(bytes, file.path);
    log ??= new LogAssembler(header);
    verifyHeader(file, header, segments.at(-1), log);
    const isLast = file === files.at(-1);
    const content = readRecords(bytes, { path: file.path, chain: header.chain, isLast }, log);
    segments.push({ ...file, header, content, size: bytes.length });
    lastBytes = bytes;
  }
  return { content: toContent(segments[0]!.header.metadata, log!), segments, lastBytes };
}

export function readRecords(
  bytes: Uint8Array,
  options: ReadSegmentOptions,
  log: LogAssembler,
): SegmentContent {
  return readSegment(bytes, options, (record, offset) => {
    const problem = log.add(record);
    if (problem !== undefined) throw new CorruptionError(options.path, offset, problem);
  });
}

/** A header repeats the state of the log before it, so any mismatch means that the files do not belong together. */
function verifyHeader(
  file: SegmentFile,
  header: SegmentHeader,
  previousSegment: ReadSegmentInfo | undefined,
  log: LogAssembler,
): void {
  const problem =
    header.sequence !== file.sequence || header.previous.index + 1 !== file.firstIndex
      ? "the header does not match the file name"
      : previousSegment === undefined
        ? undefined
        : header.chain !== previousSegment.content.chain
          ? "the segment does not continue the checksum chain"
          : !sameMetadata(header.metadata, previousSegment.header.metadata)
            ? "the segment belongs to another member"
            : !sameState(header, log)
              ? "the header is inconsistent with the previous segment"
              : undefined;
  if (problem !== undefined) throw new CorruptionError(file.path, 0, problem);
}

export function sameMetadata(a: WalMetadata, b: WalMetadata): boolean {
  return a.clusterId === b.clusterId && a.nodeId === b.nodeId;
}

function sameState(header: SegmentHeader, log: LogAssembler): boolean {
  const { hardState, checkpoint, previous } = header;
  return (
    samePosition(previous, log.last) &&
    samePosition(checkpoint, log.checkpoint) &&
    hardState.term === log.hardState.term &&
    hardState.vote === log.hardState.vote &&
    hardState.commit === log.hardState.commit
  );
}

function samePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}

function toContent(metadata: WalMetadata, log: LogAssembler): WalContent {
  const { hardState, previous, entries, checkpoint } = log;
  return { metadata, hardState, previous, entries, checkpoint };
}

/**
 * Rebuilds the log from its records. An entry overwrites all entries at or after its index, and a snapshot
 * discards everything before it.
 */
export class LogAssembler {
  /** The entry before the first of `entries`. */
  previous: LogPosition;
  entries: Entry[] = [];
  hardState: HardState;
  checkpoint: LogPosition;

  /** Starts from the state before the oldest remaining segment. */
  constructor(first: Pick<SegmentHeader, "previous" | "hardState" | "checkpoint">) {
    this.previous = first.previous;
    this.hardState = first.hardState;
    this.checkpoint = first.checkpoint;
  }

  get last(): LogPosition {
    const entry = this.entries.at(-1);
    return entry === undefined ? this.previous : entry;
  }

  /** Adds one record. Returns an error description if it is inconsistent with the log. */
  add(record: WalRecord): string | undefined {
    switch (record.kind) {
      case "entry":
        return this.#addEntry(record.entry);
      case "hardState":
        return this.#addHardState(record.hardState);
      case "checkpoint":
        this.checkpoint = record.position;
        return undefined;
      case "snapshot":
        this.previous = record.position;
        this.checkpoint = record.position;
        this.entries = [];
        return undefined;
    }
  }

  #addEntry(entry: Entry): string | undefined {
    if (entry.index > this.last.index + 1) {
      return `entry ${entry.index} follows entry ${this.last.index}`;
    }
    if (entry.index <= this.previous.index) {
      // The overwritten entry was in a released segment, so this index has since been committed. Keep only the new
      // entry's position.
      this.previous = { index: entry.index, term: entry.term };
      this.entries = [];
      return undefined;
    }
    const retainedCount = entry.index - this.previous.index - 1;
    if (retainedCount < this.entries.length) this.entries.length = retainedCount;
    if (entry.term < this.last.term) {
      return `entry ${entry.index} has term ${entry.term}, but the previous entry has term ${this.last.term}`;
    }
    this.entries.push(entry);
    return undefined;
  }

  #addHardState(hardState: HardState): string | undefined {
    if (hardState.term < this.hardState.term) {
      return `the term decreases from ${this.hardState.term} to ${hardState.term}`;
    }
    this.hardState = hardState;
    return undefined;
  }
}
