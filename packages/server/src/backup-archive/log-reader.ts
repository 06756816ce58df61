/** Reads a range of a timeline's log in order, in bounded memory, while the archiver may be merging its objects. */
import { crc32c } from "../lib/crc32c.ts";
import { BadObjectError, DisagreementError } from "./archive-error.ts";
import type { LogObject } from "./layout.ts";
import type { DecodedFrame, FrameDecoder } from "./log-frame.ts";
import { isMissingObject, type LogObjects } from "./log-objects.ts";
import { contiguousLogs } from "./spans.ts";

export interface LogRange {
  readonly timeline: string;
  readonly objects: LogObjects;
  readonly decoder: FrameDecoder;
  /** The contiguous objects that cover the range, sorted by first entry. */
  readonly logs: readonly LogObject[];
  /** The range starts after `afterIndex` and includes `lastIndex`. */
  readonly afterIndex: number;
  readonly lastIndex: number;
  /** Objects that are known to be corrupt. */
  readonly excluded: ReadonlySet<string>;
  readonly onRead: (bytes: number) => void;
  /** Ends the read before the first object for which it returns false. */
  readonly isNeeded?: (object: LogObject) => boolean;
}

/** Limits on the downloads that run ahead of the replay. They hide the latency of many small objects. */
const PREFETCH_OBJECTS = 16;
const PREFETCH_BYTES = 16 * 1024 * 1024;

/**
 * Yields frames whose entries continue one another. A frame's `index` may exceed `lastIndex`, but its entries do not.
 * Entries that two archivers both wrote are compared and yielded once; a difference is an error.
 */
export async function* readLog(range: LogRange): AsyncGenerator<DecodedFrame> {
  const { objects, lastIndex, excluded } = range;
  let { logs, afterIndex } = range;
  for (;;) {
    try {
      for await (const frame of readObjects({ ...range, logs, afterIndex })) {
        afterIndex = frame.index;
        yield frame;
      }
      return;
    } catch (error) {
      if (!(error instanceof BadObjectError && isMissingObject(error))) throw error;
      const listed = (await objects.list()).filter(({ name }) => !excluded.has(name));
      logs = contiguousLogs(listed, afterIndex).filter(({ first }) => first <= lastIndex);
      const isCovered = afterIndex >= lastIndex || logs.some(({ index }) => index >= lastIndex);
      if (!isCovered || logs.some(({ name }) => name === error.objectName)) throw error;
    }
  }
}

async function* readObjects(range: LogRange): AsyncGenerator<DecodedFrame> {
  const { timeline, decoder, logs, afterIndex, lastIndex, onRead } = range;
  const overlap = new OverlapCheck(timeline, afterIndex);
  let reached = afterIndex;
  let position = 0;
  for await (const { object, frames } of prefetch(range)) {
    const nextFirst = logs[++position]?.first ?? Infinity;
    let expected = object.first;
    for await (const frame of decoder.decode(object.name, frames)) {
      if (frame.timeline !== timeline || frame.first !== expected) throw misnamedError(object);
      expected = frame.index + 1;
      overlap.check(frame, reached, nextFirst);
      if (frame.index <= reached || reached >= lastIndex) continue;
      const from = reached;
      const entries = frame.entries.filter(({ index }) => index > from && index <= lastIndex);
      reached = frame.index;
      yield { ...frame, entries };
    }
    if (expected !== object.index + 1) throw misnamedError(object);
    onRead(frames.length);
  }
}

function misnamedError({ name }: LogObject): BadObjectError {
  return new BadObjectError(name, "does not hold the entries that its name states");
}

async function* prefetch({
  objects,
  logs,
  isNeeded,
}: LogRange): AsyncGenerator<{ object: LogObject; frames: Buffer }> {
  const downloads: Promise<Buffer>[] = [];
  let [next, bytes] = [0, 0];
  for (const object of logs) {
    if (isNeeded?.(object) === false) return;
    while (next < logs.length && downloads.length < PREFETCH_OBJECTS && bytes < PREFETCH_BYTES) {
      const download = objects.read(logs[next]!);
      // The error surfaces when the object's turn comes, which it never does if the reader stops early.
      download.catch(() => undefined);
      downloads.push(download);
      bytes += logs[next++]!.bytes;
    }
    const frames = await downloads.shift()!;
    bytes -= object.bytes;
    yield { object, frames };
  }
}

/** Remembers the checksums of the entries that a later object also covers. */
class OverlapCheck {
  readonly #timeline: string;
  readonly #afterIndex: number;
  readonly #checksums = new Map<number, number>();

  constructor(timeline: string, afterIndex: number) {
    this.#timeline = timeline;
    this.#afterIndex = afterIndex;
  }

  /** Entries up to `reached` were read before. Later objects start at `nextFirst` or after. */
  check({ first, index: last, entries }: DecodedFrame, reached: number, nextFirst: number): void {
    if (first > reached && last < nextFirst) return this.#checksums.clear();
    const own = new Map(entries.map(({ index, data }) => [index, crc32c(data)]));
    for (let index = Math.max(first, this.#afterIndex + 1); index <= last; index++) {
      const checksum = own.get(index);
      if (index > reached) {
        if (checksum !== undefined && index >= nextFirst) this.#checksums.set(index, checksum);
      } else if (checksum !== this.#checksums.get(index)) {
        throw new DisagreementError(this.#timeline, index);
      }
    }
  }
}
