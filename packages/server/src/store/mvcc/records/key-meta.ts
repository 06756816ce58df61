/**
 * The key-meta bucket holds the metadata of every revision that startup needs, without the values. It consists of pages
 * of entries in revision order. Each page is stored under the revision key of its first entry.
 *
 *     page:       entry …
 *     entry:      varint main · varint sub << 1 | isTombstone · [put] · varint key bytes · key
 *     put:        varint created · varint version · varint record bytes << 1 | hasLease · [8 bytes lease]
 *
 * The record is the version's protobuf-encoded `mvccpb.KeyValue`, as stored in the key-value bucket. Varints are
 * unsigned LEB128. Only a compaction modifies an intact page, by dropping entries and merging it with its neighbors.
 */
import { assert } from "../../../base/lib/assert.ts";
import { toBuffer, copyRange, getBigUint64, putBigUint64 } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { VARINT_BYTES_MAX, VarintReader, writeVarint } from "../../../base/lib/varint.ts";

const LEASE_BYTES = 8;
/** Six varints and a lease. */
const HEADER_BYTES_MAX = 6 * VARINT_BYTES_MAX + LEASE_BYTES;

/** Iterates over the entries of a page. It is mutable so that one instance can be reused for a whole load. */
export class KeyMetaReader {
  main = 0;
  sub = 0;
  isTombstone = false;
  /** The put fields below are 0 for a tombstone. */
  created = 0;
  version = 0;
  recordBytes = 0;
  lease = 0n;
  keyLength = 0;
  #page: Buffer = Buffer.alloc(0);
  #start = 0;
  #varints = new VarintReader(this.#page);

  /** Positions the reader before the first entry of `page`. */
  open(page: Uint8Array): void {
    this.#page = toBuffer(page);
    this.#start = 0;
    this.#varints = new VarintReader(this.#page);
  }

  /** Positions the reader before the entry at offset `start`. */
  seek(start: number): void {
    this.#varints.pos = start;
  }

  /** Reads the next entry into the fields. Returns false at the end of the page. Throws `CorruptionError`. */
  next(): boolean {
    if (this.#varints.pos === this.#page.length) return false;
    this.#start = this.#varints.pos;
    this.main = this.#varint();
    const subAndFlag = this.#varint();
    this.sub = Math.floor(subAndFlag / 2);
    this.isTombstone = subAndFlag % 2 === 1;
    if (this.isTombstone) {
      this.#clearPutFields();
    } else {
      this.#readPut();
    }
    this.#readKey();
    return true;
  }

  /** Decoded on demand, because many scans need only a few of the keys. */
  get key(): string {
    return this.#page.toString("latin1", this.#varints.pos - this.keyLength, this.#varints.pos);
  }

  /** Compares the key without decoding it. */
  isKeyBelow(bound: string): boolean {
    const page = this.#page;
    const start = this.#varints.pos - this.keyLength;
    const common = Math.min(this.keyLength, bound.length);
    for (let i = 0; i < common; i++) {
      const difference = page[start + i]! - bound.charCodeAt(i);
      if (difference !== 0) return difference < 0;
    }
    return this.keyLength < bound.length;
  }

  get start(): number {
    return this.#start;
  }

  get end(): number {
    return this.#varints.pos;
  }

  #clearPutFields(): void {
    this.created = 0;
    this.version = 0;
    this.recordBytes = 0;
    this.lease = 0n;
  }

  #readPut(): void {
    this.created = this.#varint();
    this.version = this.#varint();
    const recordAndFlag = this.#varint();
    this.recordBytes = Math.floor(recordAndFlag / 2);
    this.lease = 0n;
    if (this.created === 0 || this.version === 0) this.#fail("zero field");
    if (recordAndFlag % 2 === 1) {
      if (this.#varints.pos + LEASE_BYTES > this.#page.length) this.#fail("truncated entry");
      this.lease = BigInt.asIntN(64, getBigUint64(this.#page, this.#varints.pos));
      this.#varints.pos += LEASE_BYTES;
    }
  }

  #readKey(): void {
    this.keyLength = this.#varint();
    this.#varints.pos += this.keyLength;
    if (this.keyLength === 0 || this.#varints.pos > this.#page.length) {
      this.#fail("invalid key length");
    }
  }

  #varint(): number {
    const value = this.#varints.next();
    return value < 0 ? this.#fail("bad varint") : value;
  }

  #fail(reason: string): never {
    throw new CorruptionError("key-meta", this.#page.toString("hex", this.#start), reason);
  }
}

/** Both readers must be open on `bytes`. */
export function haveSameKey(bytes: Uint8Array, left: KeyMetaReader, right: KeyMetaReader): boolean {
  if (left.keyLength !== right.keyLength) return false;
  const distance = right.end - left.end;
  for (let i = left.end - left.keyLength; i < left.end; i++) {
    if (bytes[i] !== bytes[i + distance]) return false;
  }
  return true;
}

/** The fields of a put entry other than revision and key. */
export interface PutMeta {
  readonly createRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

let scratch: Buffer = Buffer.allocUnsafe(4096);
const CACHED_VIEWS = 256;
/** Views of `scratch` by length, because creating one takes as long as encoding an entry. */
const views: (Buffer | undefined)[] = Array.from({ length: CACHED_VIEWS });

/** Encodes a put entry for the key `key[keyStart, keyEnd)`. The result is valid until the next encode call. */
export function encodePutMeta(
  { main, sub }: { readonly main: number; readonly sub: number },
  { createRevision, version, lease }: PutMeta,
  recordBytes: number,
  key: Uint8Array,
  keyStart: number = 0,
  keyEnd: number = key.length,
): Uint8Array {
  reserve(keyEnd - keyStart);
  let offset = writeVarint(scratch, 0, main);
  offset = writeVarint(scratch, offset, sub * 2);
  offset = writeVarint(scratch, offset, createRevision);
  offset = writeVarint(scratch, offset, version);
  offset = writeVarint(scratch, offset, recordBytes * 2 + (lease === 0n ? 0 : 1));
  if (lease !== 0n) {
    putBigUint64(scratch, offset, lease);
    offset += LEASE_BYTES;
  }
  return appendKey(offset, key, keyStart, keyEnd);
}

/** Encodes a tombstone entry. The result is valid until the next encode call. */
export function encodeTombstoneMeta(main: number, sub: number, key: Uint8Array): Uint8Array {
  reserve(key.length);
  const offset = writeVarint(scratch, writeVarint(scratch, 0, main), sub * 2 + 1);
  return appendKey(offset, key, 0, key.length);
}

function appendKey(start: number, key: Uint8Array, keyStart: number, keyEnd: number): Uint8Array {
  assert(keyEnd > keyStart, "a key is empty");
  const keyOffset = writeVarint(scratch, start, keyEnd - keyStart);
  const offset = copyRange(key, keyStart, keyEnd, scratch, keyOffset);
  if (offset >= CACHED_VIEWS) return scratch.subarray(0, offset);
  return (views[offset] ??= scratch.subarray(0, offset));
}

function reserve(keyBytes: number): void {
  if (scratch.length < HEADER_BYTES_MAX + keyBytes) {
    scratch = Buffer.allocUnsafe(HEADER_BYTES_MAX + keyBytes);
    views.fill(undefined);
  }
}
