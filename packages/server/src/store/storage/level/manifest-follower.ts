/** Tails the manifest of an open LevelDB database, because the API exposes neither its tables nor their changes. */
import { unpooled } from "@kvorum/proto";
import { readFile, withFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { applyEdit, type TableFile } from "./manifest.ts";
import { HEADER_BYTES, KIND, PAGE_BYTES } from "../lsm/log-format.ts";

/** An internal key ends with its kind (0 for a tombstone) and a sequence number. */
const TRAILER_BYTES = 8;

export function userKey(internalKey: Uint8Array): Buffer {
  return unpooled(internalKey.subarray(0, -TRAILER_BYTES));
}

export function sequenceNumber(internalKey: Uint8Array): bigint {
  return Buffer.from(internalKey.subarray(-TRAILER_BYTES)).readBigUInt64LE() >> 8n;
}

export function isTombstone(internalKey: Uint8Array): boolean {
  return internalKey.at(-TRAILER_BYTES) === 0;
}

export class ManifestFollower {
  readonly #fs: FileSystem;
  readonly #directory: string;
  readonly #tables = new Map<number, TableFile>();
  #path: string | undefined;
  #offset = 0;
  /** The fragments of a record whose end has not been read yet. */
  #fragments: Buffer[] = [];

  constructor(fs: FileSystem, directory: string) {
    this.#fs = fs;
    this.#directory = directory;
  }

  /** The tables as of the last `advance`, by number. */
  get tables(): ReadonlyMap<number, TableFile> {
    return this.#tables;
  }

  /** The manifest's size as of the last `advance`. */
  get bytes(): number {
    return this.#offset;
  }

  /** Reads the new edits and resolves to the tables that each one added, in order. Calls must not overlap. */
  async advance(): Promise<TableFile[][]> {
    const edits: TableFile[][] = [];
    for (const record of this.#parseRecords(await this.#readTail())) {
      const added = new Map<number, TableFile>();
      for (const tables of [added, this.#tables]) applyEdit(record, tables, new Map());
      edits.push([...added.values()]);
    }
    return edits;
  }

  async #readTail(): Promise<Buffer> {
    this.#path ??= await this.#currentPath();
    const tail = Buffer.alloc(Math.max(0, (await this.#fs.stat(this.#path)).size - this.#offset));
    if (tail.length === 0) return tail;
    return withFile(this.#fs, this.#path, {}, async (file) => {
      return tail.subarray(0, await file.read(tail, this.#offset));
    });
  }

  async #currentPath(): Promise<string> {
    const line = await readFile(this.#fs, `${this.#directory}/CURRENT`);
    return `${this.#directory}/${Buffer.from(line).toString().trim()}`;
  }

  /** Consumes the complete fragments. LevelDB may still be appending the last one. */
  *#parseRecords(tail: Buffer): Generator<Buffer> {
    for (let pos = 0; pos + HEADER_BYTES <= tail.length;) {
      const restOfPage = PAGE_BYTES - (this.#offset % PAGE_BYTES);
      const isPadding = restOfPage < HEADER_BYTES;
      const length = isPadding ? restOfPage : HEADER_BYTES + tail.readUInt16LE(pos + 4);
      if (pos + length > tail.length) return;
      const fragment = tail.subarray(pos, pos + length);
      pos += length;
      this.#offset += length;
      if (isPadding) continue;
      this.#fragments.push(fragment.subarray(HEADER_BYTES));
      const kind = fragment[HEADER_BYTES - 1];
      if (kind === KIND.whole || kind === KIND.last) yield Buffer.concat(this.#fragments.splice(0));
    }
  }
}
