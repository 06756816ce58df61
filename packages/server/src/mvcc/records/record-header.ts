/**
 * Parses the fields that the index needs from an encoded `mvccpb.KeyValue`, skipping the value and allocating
 * less than a full decode. A restore does this for every record of a snapshot file.
 */
import { VARINT_BYTES_MAX } from "../../lib/varint.ts";
import type { PutMeta } from "./key-meta.ts";

const TAG = {
  key: 0x0a,
  createRevision: 0x10,
  modRevision: 0x18,
  version: 0x20,
  value: 0x2a,
} as const;

/** Mutable, so that one instance can be reused for a whole import. */
export class RecordHeader implements PutMeta {
  /** The user key is at `[keyStart, keyEnd)` in the most recently parsed bytes. */
  keyStart = 0;
  keyEnd = 0;
  createRevision = 0;
  version = 0;
  readonly lease = 0n;
  #bytes: Uint8Array = new Uint8Array(0);
  #offset = 0;
  #isMalformed = false;

  /**
   * Parses the record in `bytes[start, end)` if it is encoded as etcd writes it: fields in order, each at most once.
   * Returns false for any other encoding and for a record with a lease. The caller must then fall back to a full
   * decode, which also reports any error.
   */
  read(bytes: Uint8Array, start: number, end: number): boolean {
    if (bytes[start] !== TAG.key) return false;
    this.#bytes = bytes;
    this.#isMalformed = false;
    this.#offset = start + 1;
    this.keyStart = this.#skipField();
    this.keyEnd = this.#offset;
    this.createRevision = this.#field(TAG.createRevision);
    this.#field(TAG.modRevision);
    this.version = this.#field(TAG.version);
    if (this.#offset < end) {
      if (bytes[this.#offset++] !== TAG.value) return false;
      this.#skipField();
    }
    return this.#offset === end && !this.#isMalformed;
  }

  /** Skips a length-delimited value and returns the offset of its content. */
  #skipField(): number {
    const length = this.#varint();
    const start = this.#offset;
    this.#offset += length;
    return start;
  }

  /** Reads the next varint field if it has this tag, and returns 0 otherwise. */
  #field(tag: number): number {
    if (this.#bytes[this.#offset] !== tag) return 0;
    this.#offset++;
    return this.#varint();
  }

  #varint(): number {
    // Inlined: with `readVarint`, reading a header takes 40% longer.
    let value = 0;
    let scale = 1;
    for (let i = 0; i < VARINT_BYTES_MAX; i++) {
      const byte = this.#bytes[this.#offset++];
      if (byte === undefined) break;
      value += (byte & 127) * scale;
      if (byte < 128 && value <= Number.MAX_SAFE_INTEGER) return value;
      scale *= 128;
    }
    this.#isMalformed = true;
    return 0;
  }
}
