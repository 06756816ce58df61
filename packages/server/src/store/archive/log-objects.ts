/** Writes, reads and merges the log objects in one directory of a store. */
import type { Clock } from "../../base/env/env.ts";
import { isNotFound, type ObjectStore, readObject } from "../../base/object-store/object-store.ts";
import { BadObjectError } from "./archive-error.ts";
import { type LogObject, logDigest, logFileName, parseLogName } from "./layout.ts";
import type { Position } from "../state/checkpoint-position.ts";

/** Objects below this size are merged, into objects of at most `MERGED_BYTES_MAX`. */
export const SMALL_BYTES: number = 2 * 1024 * 1024;
const MERGED_BYTES_MAX = 8 * 1024 * 1024;
/** Bounds the duration of one merge. */
const MERGED_OBJECTS_MAX = 512;

/** Limits on the downloads that run at once. They hide the latency of many small objects. */
const CONCURRENT_READS = 16;
const CONCURRENT_BYTES = 16 * 1024 * 1024;

export interface LoadedObject {
  readonly object: LogObject;
  readonly frames: Buffer;
}

export function isMissingObject(error: BadObjectError): boolean {
  return isNotFound(error.cause);
}

/** Converts the store's error for a missing object, and returns any other error unchanged. */
export function toBadObject(name: string, error: unknown): unknown {
  return isNotFound(error) ? new BadObjectError(name, "is missing", { cause: error }) : error;
}

export class LogObjects {
  readonly #store: ObjectStore;
  readonly #directory: string;
  readonly #clock: Clock;

  constructor(store: ObjectStore, directory: string, clock: Clock) {
    this.#store = store;
    this.#directory = directory;
    this.#clock = clock;
  }

  /** Sorted by their first entry. */
  async list(): Promise<LogObject[]> {
    const objects = await this.#store.list(this.#directory);
    return objects.flatMap(({ name, bytes }) => parseLogName(name, bytes) ?? []);
  }

  async write(first: number, end: Position, frames: Uint8Array): Promise<LogObject> {
    const name = this.#directory + logFileName(first, end, await logDigest(frames, this.#clock));
    await this.#store.put(name, frames);
    return parseLogName(name, frames.length)!;
  }

  /** Rejects with `BadObjectError` if the object is missing or does not match the digest in its name. */
  async read({ name, digest, bytes }: LogObject): Promise<Buffer> {
    const frames = await readObject(this.#store, name, bytes).catch((error: unknown) => {
      throw toBadObject(name, error);
    });
    if ((await logDigest(frames, this.#clock)) === digest) return frames;
    throw new BadObjectError(name, "is corrupt (checksum mismatch)");
  }

  /** Yields the objects in order, and downloads a few ahead. `held` returns those that need no download. */
  async *readAll(
    objects: readonly LogObject[],
    held?: (object: LogObject) => Buffer | undefined,
  ): AsyncGenerator<LoadedObject> {
    const downloads: Promise<Buffer>[] = [];
    let [next, bytes] = [0, 0];
    for (const object of objects) {
      while (
        next < objects.length &&
        downloads.length < CONCURRENT_READS &&
        bytes < CONCURRENT_BYTES
      ) {
        const ahead = objects[next++]!;
        const download = Promise.resolve(held?.(ahead) ?? this.read(ahead));
        // The error surfaces when the object's turn comes, which it never does if the reader stops early.
        download.catch(() => undefined);
        downloads.push(download);
        bytes += ahead.bytes;
      }
      const frames = await downloads.shift()!;
      bytes -= object.bytes;
      yield { object, frames };
    }
  }

  /** Replaces adjacent objects with their concatenation. An interruption leaves an overlap, which readers accept. */
  async merge(
    group: readonly LogObject[],
    held?: (object: LogObject) => Buffer | undefined,
  ): Promise<LoadedObject> {
    const parts = await Array.fromAsync(this.readAll(group, held), ({ frames }) => frames);
    const object = await this.write(group[0]!.first, group.at(-1)!, Buffer.concat(parts));
    // The originals are the only other copy.
    const frames = await this.read(object);
    await this.#store.delete(group.map(({ name }) => name));
    return { object, frames };
  }
}

/** Groups small adjacent objects for merging. `logs` is sorted by first entry. */
export function planMerges(logs: readonly LogObject[]): LogObject[][] {
  const runs: { objects: LogObject[]; bytes: number }[] = [];
  for (const object of logs.filter(({ bytes }) => bytes < SMALL_BYTES)) {
    const run = runs.at(-1);
    const fits =
      run?.objects.at(-1)!.index === object.first - 1 &&
      run.bytes + object.bytes <= MERGED_BYTES_MAX &&
      run.objects.length < MERGED_OBJECTS_MAX;
    if (fits) {
      run.objects.push(object);
      run.bytes += object.bytes;
    } else {
      runs.push({ objects: [object], bytes: object.bytes });
    }
  }
  for (const run of runs) {
    // An object is rewritten only when it at least doubles, so each byte is uploaded a logarithmic number of times.
    while (run.objects.length > 2 && 2 * run.objects[0]!.bytes > run.bytes) {
      run.bytes -= run.objects.shift()!.bytes;
    }
  }
  return runs.map(({ objects }) => objects).filter((objects) => objects.length > 2);
}
