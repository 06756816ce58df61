import { fail } from "../../base/lib/assert.ts";
import { getUint32, putBigUint64, putUint32, putUint64 } from "../../base/lib/bytes.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { ENTRY_TYPES, type Entry, type HardState } from "../raft/messages.ts";
import { sealHeader } from "./header-seal.ts";
import {
  ENTRY_PREFIX_BYTES,
  alignTo8,
  PADDING_TYPE,
  RECORD_HEADER_BYTES,
  recordKinds,
} from "./record.ts";
import { PAGE_BYTES, SECTOR_BYTES, type LogPosition } from "./segment-header.ts";

const INITIAL_BYTES = 64 * 1024;
/** A buffer that has grown beyond this size is not reused for the next group. */
const RETAINED_BYTES_MAX = 4 * 1024 * 1024;

/** The state of the log after a given record. A segment's header holds the state at the start of the segment. */
export interface LogHead {
  readonly last: LogPosition;
  readonly hardState: HardState;
  readonly checkpoint: LogPosition;
  /** Checksum of the last record. */
  readonly chain: number;
}

/**
 * A batch of records that is written to disk in one write (group commit). Records are encoded as they are
 * added, so the disk never waits for the encoder. The buffer is reused across groups.
 */
export class WriteGroup {
  readonly waiters: PromiseWithResolvers<void>[] = [];
  #buffer: Buffer = Buffer.alloc(INITIAL_BYTES);
  #length = 0;
  #last: LogPosition;
  #hardState: HardState;
  #checkpoint: LogPosition;
  #chain: number;

  constructor(head: LogHead) {
    this.#last = head.last;
    this.#hardState = head.hardState;
    this.#checkpoint = head.checkpoint;
    this.#chain = head.chain;
  }

  /** The size of the records so far, excluding the group's padding. */
  get length(): number {
    return this.#length;
  }

  /** The state of the log after the last record. */
  get head(): LogHead {
    return {
      last: this.#last,
      hardState: this.#hardState,
      checkpoint: this.#checkpoint,
      chain: this.#chain,
    };
  }

  /** Empties the group; its records will follow `head`. */
  reset(head: LogHead): void {
    this.waiters.length = 0;
    this.#length = 0;
    this.#last = head.last;
    this.#hardState = head.hardState;
    this.#checkpoint = head.checkpoint;
    this.#chain = head.chain;
    if (this.#buffer.length > RETAINED_BYTES_MAX) this.#buffer = Buffer.alloc(INITIAL_BYTES);
  }

  /** Returns the bytes to write: the records, zero-padded to a sector boundary. Valid until `reset`. */
  toBytes(): Uint8Array {
    const end = Math.ceil(this.#length / SECTOR_BYTES) * SECTOR_BYTES;
    if (end > this.#length) {
      this.#reserve(end - this.#length);
      this.#buffer.fill(0, this.#length, end);
    }
    return this.#buffer.subarray(0, end);
  }

  /**
   * Extends the group to `bytes`, a multiple of the sector size. Readers take an empty sector for the end of the log,
   * so each gets a padding record.
   */
  padTo(bytes: number): void {
    const first = Math.ceil(this.#length / SECTOR_BYTES) * SECTOR_BYTES;
    const end = Math.max(first, bytes);
    this.#reserve(end - this.#length);
    const buffer = this.#buffer.fill(0, this.#length, end);
    this.#length = first;
    if (first === end) return;
    this.#addHardState(this.#hardState, PADDING_TYPE);
    const recordBytes = this.#length - first;
    // A small group has seven of these records, which differ only in their chain and position.
    for (let offset = first + SECTOR_BYTES; offset < end; offset += SECTOR_BYTES) {
      buffer.copyWithin(offset, first, first + recordBytes);
      putUint32(buffer, offset + 4, this.#chain);
      putUint32(buffer, offset + 12, offset);
      this.#sealRecord(offset, offset + recordBytes);
    }
    this.#length = end;
  }

  /** The size of the group once it is padded to whole pages. */
  get paddedLength(): number {
    return Math.ceil(this.#length / PAGE_BYTES) * PAGE_BYTES;
  }

  /** Makes the records, which must not be padded yet, follow a record with the checksum `chain`. */
  rechain(chain: number): void {
    this.#chain = chain;
    for (let offset = 0; offset < this.#length;) {
      const end = offset + RECORD_HEADER_BYTES + alignTo8(getUint32(this.#buffer, offset + 8));
      putUint32(this.#buffer, offset + 4, this.#chain);
      this.#sealRecord(offset, end);
      offset = end;
    }
  }

  addEntry(entry: Entry): void {
    const { data } = entry;
    const offset = this.#beginRecord(
      recordKinds.entry,
      ENTRY_PREFIX_BYTES - RECORD_HEADER_BYTES + data.length,
    );
    const buffer = this.#buffer;
    buffer[offset + 17] = encodeEntryType(entry);
    putUint64(buffer, offset + 24, entry.index);
    putUint64(buffer, offset + 32, entry.term);
    buffer.set(data, offset + ENTRY_PREFIX_BYTES);
    this.#sealRecord(offset);
    this.#last = entry;
  }

  addHardState(hardState: HardState): void {
    this.#addHardState(hardState, 0);
  }

  #addHardState(hardState: HardState, type: number): void {
    const offset = this.#beginRecord(recordKinds.hardState, 32);
    this.#buffer[offset + 17] = type;
    putUint64(this.#buffer, offset + 24, hardState.term);
    putBigUint64(this.#buffer, offset + 32, hardState.vote);
    putUint64(this.#buffer, offset + 40, hardState.commit);
    this.#sealRecord(offset);
    this.#hardState = hardState;
  }

  addCheckpoint(position: LogPosition): void {
    this.#addPosition(recordKinds.checkpoint, position);
    this.#checkpoint = position;
  }

  addSnapshot(position: LogPosition): void {
    this.#addPosition(recordKinds.snapshot, position);
    this.#checkpoint = position;
    this.#last = position;
  }

  #addPosition(kind: number, position: LogPosition): void {
    const offset = this.#beginRecord(kind, 24);
    putUint64(this.#buffer, offset + 24, position.index);
    putUint64(this.#buffer, offset + 32, position.term);
    this.#sealRecord(offset);
  }

  /** Reserves space for a record and fills in its header, except for the checksum. Returns the record's offset. */
  #beginRecord(kind: number, payloadBytes: number): number {
    const offset = this.#length;
    const size = RECORD_HEADER_BYTES + alignTo8(payloadBytes);
    this.#reserve(size);
    const buffer = this.#buffer;
    putUint32(buffer, offset + 4, this.#chain);
    putUint32(buffer, offset + 8, payloadBytes);
    putUint32(buffer, offset + 12, offset);
    putUint32(buffer, offset + 16, kind * 0x100_0000);
    putUint32(buffer, offset + 20, 0);
    // The caller writes the whole payload, so only the padding needs to be zeroed. `fill` costs more than these few bytes.
    for (let i = RECORD_HEADER_BYTES + payloadBytes; i < size; i++) buffer[offset + i] = 0;
    this.#length = offset + size;
    return offset;
  }

  #sealRecord(offset: number, end = this.#length): void {
    sealHeader(this.#buffer, offset, end);
    this.#chain = crc32c(this.#buffer, 0, offset + 4, end);
    putUint32(this.#buffer, offset, this.#chain);
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed > this.#buffer.length) {
      const grown = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(grown, 0, 0, this.#length);
      this.#buffer = grown;
    }
  }
}

/** Returns a group of `bytes` bytes that holds only padding, and the state of the log after it. */
export function paddingGroup(head: LogHead, bytes: number): { bytes: Uint8Array; head: LogHead } {
  const group = new WriteGroup(head);
  group.padTo(bytes);
  return { bytes: group.toBytes(), head: group.head };
}

function encodeEntryType(entry: Entry): number {
  const number = ENTRY_TYPES.indexOf(entry.type);
  return number >= 0 ? number : fail(`entry ${entry.index} has unknown type ${entry.type}`);
}
