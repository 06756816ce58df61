/**
 * Streams an encoded range response: the fields before `kvs`, one field per record, then the remaining
 * fields. Protobuf allows fields in any order.
 */
import type { BorrowedMemory, LongMessage } from "../../../base/lib/long-message.ts";
import { VARINT_BYTES_MAX, writeVarint } from "../../../base/lib/varint.ts";
import type { RecordBuffer } from "../records/record-buffer.ts";

const KVS_TAG = 0x12;
const FIELD_HEADER_BYTES_MAX = 1 + VARINT_BYTES_MAX;

export class RangeMessage implements LongMessage {
  readonly length: number;
  readonly retainedBytes: number;
  readonly #records: RecordBuffer;
  readonly #tail: Uint8Array;
  readonly #tag: number;
  /** Bytes to emit before the next record byte: either non-`kvs` fields or a tag and length. */
  #prefix: Uint8Array;
  /** Index of the next record. */
  #next = 0;
  /** Bytes of the current record that have not been emitted yet. */
  #recordRemaining = 0;
  #remaining: number;
  #ownsRecords = true;

  /**
   * Takes ownership of the records and releases them after the last byte is emitted, unless `borrow` has returned a
   * view of pooled memory.
   */
  constructor(head: Uint8Array, records: RecordBuffer, tail: Uint8Array, tag: number = KVS_TAG) {
    this.length = head.length + records.fieldBytes + tail.length;
    this.retainedBytes = records.retainedBytes;
    this.#remaining = this.length;
    this.#prefix = head;
    this.#records = records;
    this.#tail = tail;
    this.#tag = tag;
  }

  get borrowedMemory(): BorrowedMemory | undefined {
    return this.#remaining === 0 && this.#records.isBorrowed ? this.#records : undefined;
  }

  preview(): LongMessage {
    const preview = new RangeMessage(this.#prefix, this.#records, this.#tail, this.#tag);
    preview.#ownsRecords = false;
    return preview;
  }

  take(target: Buffer, start: number, end: number): void {
    for (let offset = start; offset < end;) {
      if (this.#prefix.length > 0) {
        offset = this.#copyPrefix(target, offset, end);
      } else if (this.#recordRemaining > 0) {
        offset = this.#copyRecord(target, offset, end);
      } else {
        offset = this.#startRecord(target, offset, end);
      }
    }
    this.#advance(end - start);
  }

  borrow(count: number): Buffer | undefined {
    if (this.#prefix.length > 0 || this.#recordRemaining === 0) return undefined;
    const last = this.#next - 1;
    const offset = this.#records.lengthAt(last) - this.#recordRemaining;
    const bytes = this.#records.borrow(last, offset, Math.min(count, this.#recordRemaining));
    if (bytes === undefined) return undefined;
    this.#recordRemaining -= bytes.length;
    this.#advance(bytes.length);
    return bytes;
  }

  #advance(count: number): void {
    this.#remaining -= count;
    if (this.#remaining > 0 || !this.#ownsRecords) return;
    if (!this.#records.isBorrowed) this.#records.release();
  }

  #copyPrefix(target: Buffer, start: number, end: number): number {
    const bytes = this.#prefix.subarray(0, end - start);
    target.set(bytes, start);
    this.#prefix = this.#prefix.subarray(bytes.length);
    return start + bytes.length;
  }

  #copyRecord(target: Buffer, start: number, end: number): number {
    const count = Math.min(this.#recordRemaining, end - start);
    const last = this.#next - 1;
    this.#records.copy(
      last,
      this.#records.lengthAt(last) - this.#recordRemaining,
      count,
      target,
      start,
    );
    this.#recordRemaining -= count;
    return start + count;
  }

  /** Writes the tag and length of the next record, or moves on to the trailing fields after the last record. */
  #startRecord(target: Buffer, start: number, end: number): number {
    if (this.#next === this.#records.size) {
      this.#prefix = this.#tail;
      return start;
    }
    this.#recordRemaining = this.#records.lengthAt(this.#next++);
    if (end - start >= FIELD_HEADER_BYTES_MAX) return this.#writeFieldHeader(target, start);
    const head = Buffer.allocUnsafe(FIELD_HEADER_BYTES_MAX);
    this.#prefix = head.subarray(0, this.#writeFieldHeader(head, 0));
    return start;
  }

  #writeFieldHeader(bytes: Uint8Array, start: number): number {
    bytes[start] = this.#tag;
    return writeVarint(bytes, start + 1, this.#recordRemaining);
  }
}
