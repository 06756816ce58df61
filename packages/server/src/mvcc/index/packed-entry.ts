/**
 * The flat encoding of a key and its history, used by index leaves both in memory and in an image.
 *
 *     entry:   varint key bytes · key · varint (revisions − 1) << 1 | hasLease · [8 bytes lease]
 *              · first · later …
 *     first:   varint main · varint sub · varint (main − created) · varint version
 *     later:   varint (main − previous main) · varint sub << 1 | isTombstone
 *
 * Only the oldest revision stores its version number. Later version numbers are derived from it.
 */
import { assert } from "../../lib/assert.ts";
import { getBigUint64, putBigUint64 } from "../../lib/bytes.ts";
import { VARINT_BYTES_MAX, writeVarint } from "../../lib/varint.ts";
import { KeyIndex } from "./key-index.ts";

/** Numbers per revision in a history: main, sub, created, version. */
const REVISION_NUMBERS = 4;
const LEASE_BYTES = 8;
const FIRST_BYTES_MAX = 6 * VARINT_BYTES_MAX + LEASE_BYTES;
const LATER_BYTES_MAX = 2 * VARINT_BYTES_MAX;

/** A version of a key, as stored; `created` and `version` are 0 in a tombstone. */
export interface StoredVersion {
  readonly main: number;
  readonly sub: number;
  readonly created: number;
  readonly version: number;
  readonly lease: bigint;
}

export function entryBytesMax(keyBytes: number, revisions: number): number {
  return keyBytes + FIRST_BYTES_MAX + revisions * LATER_BYTES_MAX;
}

/** Writes an entry at `start`, where it must fit. Returns the end offset. */
export function writeEntry(bytes: Buffer, start: number, key: string, keyIndex: KeyIndex): number {
  const { length: revisions } = keyIndex;
  assert(revisions > 0, "a key without a revision is in the index");
  let at = writeVarint(bytes, start, key.length);
  at += bytes.write(key, at, "latin1");
  at = writeHead(bytes, at, revisions, keyIndex.lease);
  if (revisions === 1) return writeFirst(bytes, at, keyIndex);
  let previousMain = keyIndex.mainAt(0);
  at = writeFirst(bytes, at, {
    main: previousMain,
    sub: keyIndex.subAt(0),
    created: keyIndex.createdAt(0),
    version: keyIndex.versionAt(0),
  });
  for (let position = 1; position < revisions; position++) {
    const main = keyIndex.mainAt(position);
    at = writeVarint(bytes, at, main - previousMain);
    const flag = keyIndex.versionAt(position) === 0 ? 1 : 0;
    at = writeVarint(bytes, at, keyIndex.subAt(position) * 2 + flag);
    previousMain = main;
  }
  return at;
}

/** The key `bytes[start, end)`. */
export interface KeySpan {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** Like `writeEntry`, for a key with a single version. */
export function writeSingleVersionEntry(
  bytes: Buffer,
  start: number,
  key: KeySpan,
  version: StoredVersion,
): number {
  let at = writeVarint(bytes, start, key.end - key.start);
  // Keys are short, so this loop is cheaper than a native call.
  for (let from = key.start; from < key.end; from++) bytes[at++] = key.bytes[from]!;
  return writeFirst(bytes, writeHead(bytes, at, 1, version.lease), version);
}

function writeHead(bytes: Buffer, start: number, revisions: number, lease: bigint): number {
  const at = writeVarint(bytes, start, (revisions - 1) * 2 + (lease === 0n ? 0 : 1));
  if (lease === 0n) return at;
  putBigUint64(bytes, at, BigInt.asUintN(64, lease));
  return at + LEASE_BYTES;
}

function writeFirst(
  bytes: Buffer,
  start: number,
  { main, sub, created, version }: Omit<StoredVersion, "lease">,
): number {
  let at = writeVarint(bytes, start, main);
  at = writeVarint(bytes, at, sub);
  at = writeVarint(bytes, at, main - created);
  return writeVarint(bytes, at, version);
}

const NO_BYTES = Buffer.alloc(0);

/** Reads entries. It is mutable so that one instance can be reused. */
export class EntryReader {
  bytes: Buffer = NO_BYTES;
  /** Offset of the next byte. */
  at = 0;
  /** These two fields describe the history that `skipHistory` skipped last. */
  revisions = 0;
  isLive = false;

  open(bytes: Buffer, at: number): void {
    this.bytes = bytes;
    this.at = at;
  }

  /** Reads the key; the history follows. */
  key(): string {
    const length = this.number();
    this.at += length;
    return this.bytes.toString("latin1", this.at - length, this.at);
  }

  skipKey(): void {
    const length = this.number();
    this.at += length;
  }

  /** Reads the history that follows the key. */
  keyIndex(): KeyIndex {
    const keyIndex = new KeyIndex();
    const later = this.#head(keyIndex);
    if (later > 0) {
      this.#restoreAll(keyIndex, later);
    } else {
      const main = this.number();
      const sub = this.number();
      const age = this.number();
      keyIndex.restore(main, sub, main - age, this.number());
    }
    return keyIndex;
  }

  /** Returns true if the history that follows the key has the revision. */
  hasRevision(main: number, sub: number): boolean {
    let remaining = this.#head(undefined);
    let nextMain = this.number();
    let nextSub = this.number();
    this.number();
    this.number();
    while (remaining > 0 && (nextMain < main || (nextMain === main && nextSub < sub))) {
      nextMain += this.number();
      nextSub = Math.floor(this.number() / 2);
      remaining--;
    }
    return nextMain === main && nextSub === sub;
  }

  /** Skips the history that follows the key, and sets `revisions` and `isLive`. */
  skipHistory(): void {
    const later = this.#head(undefined);
    this.revisions = later + 1;
    this.number();
    this.number();
    this.number();
    this.isLive = this.number() > 0;
    for (let remaining = later; remaining > 0; remaining--) {
      this.number();
      this.isLive = this.number() % 2 === 0;
    }
  }

  /** Returns the number of revisions after the first. */
  #head(keyIndex: KeyIndex | undefined): number {
    const laterAndFlag = this.number();
    if (laterAndFlag % 2 === 1) {
      if (keyIndex !== undefined) {
        keyIndex.lease = BigInt.asIntN(64, getBigUint64(this.bytes, this.at));
      }
      this.at += LEASE_BYTES;
    }
    return Math.floor(laterAndFlag / 2);
  }

  /** Preallocates the array, because growing one takes several times as long. */
  #restoreAll(keyIndex: KeyIndex, later: number): void {
    const older = new Array<number>(later * REVISION_NUMBERS);
    let main = this.number();
    let sub = this.number();
    let created = main - this.number();
    let version = this.number();
    for (let at = 0; at < older.length; at += REVISION_NUMBERS) {
      older[at] = main;
      older[at + 1] = sub;
      older[at + 2] = created;
      older[at + 3] = version;
      main += this.number();
      const subAndFlag = this.number();
      const isTombstone = subAndFlag % 2 === 1;
      sub = Math.floor(subAndFlag / 2);
      created = isTombstone ? 0 : version === 0 ? main : created;
      version = isTombstone ? 0 : version + 1;
    }
    keyIndex.restore(main, sub, created, version);
    keyIndex.restoreHistory(older);
  }

  /** Reads a varint without validation. Entries are either written by this process or checksummed. */
  number(): number {
    // Inlined and unchecked: with `readVarint`, scanning entries takes 50% longer.
    const { bytes } = this;
    let byte = bytes[this.at++]!;
    if (byte < 128) return byte;
    let value = byte & 127;
    for (let scale = 128; ; scale *= 128) {
      byte = bytes[this.at++]!;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }
}
