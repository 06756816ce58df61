/**
 * Streams an encoded range response: the fields before `kvs`, one field per record, then the remaining
 * fields. Protobuf allows fields in any order.
 */
import type { LentMemory, LongMessage } from "../lib/long-message.ts";
import { VARINT_BYTES_MAX, writeVarint } from "../lib/varint.ts";
import type { LongRecords } from "./long-records.ts";

const KVS_TAG = 0x12;
const FIELD_HEAD_BYTES_MAX = 1 + VARINT_BYTES_MAX;

export class RangeMessage implements LongMessage {
  readonly length: number;
  readonly keptBytes: number;
  readonly #records: LongRecords;
  readonly #tail: Uint8Array;
  /** Bytes to emit before the next record byte: either non-`kvs` fields or a tag and length. */
  #part: Uint8Array;
  /** Index of the next record. */
  #next = 0;
  /** Bytes of the current record that have not been emitted yet. */
  #rest = 0;
  #left: number;

  /** Takes ownership of the records and releases them after the last byte, unless some have been borrowed. */
  constructor(head: Uint8Array, records: LongRecords, tail: Uint8Array) {
    this.length = head.length + records.fieldBytes + tail.length;
    this.keptBytes = records.keptBytes;
    this.#left = this.length;
    this.#part = head;
    this.#records = records;
    this.#tail = tail;
  }

  get lentMemory(): LentMemory | undefined {
    return this.#left === 0 && this.#records.isLent ? this.#records : undefined;
  }

  take(target: Buffer, start: number, end: number): void {
    for (let at = start; at < end; ) {
      if (this.#part.length > 0) {
        at = this.#takePart(target, at, end);
      } else if (this.#rest > 0) {
        at = this.#takeRest(target, at, end);
      } else {
        at = this.#begin(target, at, end);
      }
    }
    this.#taken(end - start);
  }

  lend(count: number): Buffer | undefined {
    if (this.#part.length > 0 || this.#rest === 0) return undefined;
    const last = this.#next - 1;
    const offset = this.#records.lengthAt(last) - this.#rest;
    const bytes = this.#records.lend(last, offset, Math.min(count, this.#rest));
    if (bytes === undefined) return undefined;
    this.#rest -= bytes.length;
    this.#taken(bytes.length);
    return bytes;
  }

  #taken(count: number): void {
    this.#left -= count;
    if (this.#left === 0 && !this.#records.isLent) this.#records.release();
  }

  #takePart(target: Buffer, start: number, end: number): number {
    const bytes = this.#part.subarray(0, end - start);
    target.set(bytes, start);
    this.#part = this.#part.subarray(bytes.length);
    return start + bytes.length;
  }

  #takeRest(target: Buffer, start: number, end: number): number {
    const count = Math.min(this.#rest, end - start);
    const last = this.#next - 1;
    this.#records.copy(last, this.#records.lengthAt(last) - this.#rest, count, target, start);
    this.#rest -= count;
    return start + count;
  }

  /** Writes the tag and length of the next record, or moves on to the trailing fields after the last record. */
  #begin(target: Buffer, start: number, end: number): number {
    if (this.#next === this.#records.size) {
      this.#part = this.#tail;
      return start;
    }
    this.#rest = this.#records.lengthAt(this.#next++);
    if (end - start >= FIELD_HEAD_BYTES_MAX) return writeFieldHead(target, start, this.#rest);
    const head = Buffer.allocUnsafe(FIELD_HEAD_BYTES_MAX);
    this.#part = head.subarray(0, writeFieldHead(head, 0, this.#rest));
    return start;
  }
}

function writeFieldHead(bytes: Uint8Array, start: number, length: number): number {
  bytes[start] = KVS_TAG;
  return writeVarint(bytes, start + 1, length);
}
