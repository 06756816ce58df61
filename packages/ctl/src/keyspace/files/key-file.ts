/** Reads a key file exactly once, validates all of it, and spools its records for any number of passes. */
import { readText } from "./read-text.ts";
import { invalidInput } from "../../ctl-error.ts";
import type { Io } from "../../io/io.ts";
import { Spool } from "../../input/spool.ts";
import { parseEntries, type EntryOptions } from "./entries.ts";
import { InputError } from "@kvorum/proto/text";
import type { LocatedRecord, PrefixEntry } from "./record.ts";
import type { ReadOptions } from "./shapes/choose-shape.ts";
import { readInputBytes, inputName, type OnProgress } from "./source.ts";
import {
  formatCount,
  ENTRY_BYTES_MAX,
  ENTRY_LINES_MAX,
  formatSizeLimit,
  KEY_NAME_BYTES_MAX,
  KEYS_MAX,
  LEASES_MAX,
} from "./limits.ts";
import { formatKey } from "../../printers/format-key.ts";
import { KeyIndex } from "./key-index.ts";
import { Warnings } from "./warnings.ts";

class EntrySizeGuard {
  #lastEntryLine = 1;
  #length = 0;
  #lines = 0;

  onEntryEnd(line: number): void {
    this.#lastEntryLine = line;
    this.#length = 0;
    this.#lines = 0;
  }

  async *watch(chunks: AsyncIterable<string>): AsyncGenerator<string> {
    for await (const chunk of chunks) {
      if (this.#length > ENTRY_BYTES_MAX || this.#lines > ENTRY_LINES_MAX) {
        const limit = `${formatSizeLimit(ENTRY_BYTES_MAX)} or ${formatCount(ENTRY_LINES_MAX)} lines`;
        const text = `the entry that starts here exceeds ${limit}, the limit for one entry or nested map; split it, or list the keys in the format of export`;
        throw new InputError(this.#lastEntryLine, text);
      }
      this.#length += chunk.length;
      this.#lines += countLines(chunk);
      yield chunk;
    }
  }
}

export interface KeyFile extends AsyncDisposable {
  /** The name to use in messages. */
  readonly name: string;
  readonly keys: number;
  /** The prefix that the file declares, or `--prefix` for a non-empty nested map or .env file. */
  readonly prefix: Uint8Array | undefined;
  /**
   * True if the file may be missing keys of its range: a listing truncated by a limit, or exports of several prefixes.
   */
  readonly isPartial: boolean;
  /** True if the keys in the file are relative to `--prefix`. */
  readonly isRelative: boolean;
  readonly leases: ReadonlySet<bigint>;
  readonly warnings: readonly string[];
  has(key: Uint8Array): boolean;
  /** Yields batches in file order. Each record keeps its whole batch in memory, so copy any that you retain. */
  records(): AsyncGenerator<readonly LocatedRecord[], void, void>;
}

export interface KeyFileOptions extends ReadOptions {
  /** Counts bytes before decompression. The total is unknown for a pipe. */
  readonly onProgress?: OnProgress | undefined;
}

/** Field offsets and total size of the record header. A spooled record is the header, the key and the value. */
const HEADER = { lease: 0, line: 8, keyLength: 14, bytes: 18 } as const;
const LINE_BYTES = HEADER.keyLength - HEADER.line;

function decodeRecord(bytes: Buffer): LocatedRecord {
  const keyEnd = HEADER.bytes + bytes.readUInt32BE(HEADER.keyLength);
  return {
    key: bytes.subarray(HEADER.bytes, keyEnd),
    value: bytes.subarray(keyEnd),
    lease: bytes.readBigInt64BE(HEADER.lease),
    line: bytes.readUIntBE(HEADER.line, LINE_BYTES),
  };
}

async function spoolEntries(
  spool: Spool,
  text: AsyncGenerator<string>,
  options: EntryOptions,
): Promise<FileSummary> {
  const guard = new EntrySizeGuard();
  const summary = new FileSummary();
  const header = Buffer.alloc(HEADER.bytes);
  for await (const entry of parseEntries(guard.watch(text), options)) {
    if ("isPartial" in entry) summary.isPartial = true;
    else if ("prefix" in entry) summary.addPrefix(entry);
    else {
      guard.onEntryEnd(entry.line);
      summary.addRecord(entry);
      header.writeBigInt64BE(entry.lease, HEADER.lease);
      header.writeUIntBE(entry.line, HEADER.line, LINE_BYTES);
      header.writeUInt32BE(entry.key.length, HEADER.keyLength);
      await spool.add(header, entry.key, entry.value);
    }
  }
  return summary;
}

/** Reads a file, a pipe, or stdin for "-". Throws with the line number of the first error. */
export async function readKeyFile(
  path: string,
  io: Io,
  options: KeyFileOptions = {},
): Promise<KeyFile> {
  const name = inputName(path);
  const spool = new Spool();
  const text = readText(readInputBytes(path, io, options.onProgress));
  const warnings = new Warnings();
  try {
    const { index, prefix, isPartial, isRelative, leases } = await spoolEntries(spool, text, {
      ...options,
      path,
      warn: warnings.add,
    });
    return {
      name,
      keys: index.size,
      prefix,
      isPartial,
      isRelative,
      leases,
      warnings: warnings.format(name),
      has: (key) => index.has(key),
      async *records() {
        for await (const block of spool.read()) yield block.map(decodeRecord);
      },
      [Symbol.asyncDispose]: () => spool.close(),
    };
  } catch (error) {
    await text.return(undefined);
    await spool.close();
    if (!(error instanceof InputError)) throw error;
    throw invalidInput(error.format(name));
  }
}

/** Validates the constraints that span entries, and collects file-level metadata. */
class FileSummary {
  readonly index: KeyIndex = new KeyIndex();
  readonly leases: Set<bigint> = new Set();
  prefix: Uint8Array | undefined;
  isPartial = false;
  isRelative = false;
  /** The prefix of the document that is being read. */
  #documentPrefix: Uint8Array | undefined;

  addPrefix({ line, prefix, startsDocument, isFromFlag }: PrefixEntry): void {
    this.isRelative = isFromFlag === true;
    const isFirst = this.index.size === 0 && this.#documentPrefix === undefined;
    if (!isFirst && !startsDocument) throw new InputError(line, "prefix must come first");
    this.#documentPrefix = prefix;
    if (isFirst) this.prefix = prefix;
    if (this.prefix !== undefined && Buffer.compare(prefix, this.prefix) === 0) return;
    // A file that concatenates exports of different prefixes does not cover any single prefix.
    this.prefix = undefined;
    this.isPartial = true;
  }

  addRecord({ line, key, lease }: LocatedRecord): void {
    const prefix = this.#documentPrefix;
    if (key.length === 0) throw new InputError(line, "key must not be empty");
    if (prefix !== undefined && Buffer.compare(key.subarray(0, prefix.length), prefix) !== 0) {
      throw new InputError(
        line,
        `${formatKey(key)} is outside the file's prefix ${formatKey(prefix)}`,
      );
    }
    if (!this.index.add(key)) throw new InputError(line, `duplicate key ${formatKey(key)}`);
    if (lease !== 0n) this.leases.add(lease);
    const exceeded = this.#exceededLimit();
    if (exceeded !== undefined) throw new InputError(line, `more than ${exceeded}; split the file`);
  }

  #exceededLimit(): string | undefined {
    if (this.index.size > KEYS_MAX) return `${formatCount(KEYS_MAX)} keys`;
    if (this.leases.size > LEASES_MAX) return `${formatCount(LEASES_MAX)} leases`;
    const hasLongNames = this.index.allocatedKeyBytes > KEY_NAME_BYTES_MAX;
    return hasLongNames ? `${formatSizeLimit(KEY_NAME_BYTES_MAX)} of key names` : undefined;
  }
}

function countLines(text: string): number {
  let count = 0;
  for (let offset = text.indexOf("\n"); offset >= 0; offset = text.indexOf("\n", offset + 1)) {
    count++;
  }
  return count;
}
