/**
 * A single change to a key, shared by all watchers. Changes stay in memory for lagging watchers, so they hold
 * only the stored records; the wire format is encoded per response.
 */
import { Event, Event_EventType, KeyValue, varintLength, writeVarint } from "@kvorum/proto";
import { keyToBytes } from "../../base/lib/bytes.ts";
import type { CorruptRecordError } from "./records/corrupt-records.ts";

export type ChangeType = "put" | "delete";

export class Change {
  readonly type: ChangeType;
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** True if the put created the key, so there is no previous version. */
  readonly isCreate: boolean;
  /** Set if the record is corrupt, in which case the change cannot be sent to any watcher. */
  corruption: CorruptRecordError | undefined = undefined;
  /** Set if the previous version is corrupt, in which case the change cannot be sent to prevKv watchers. */
  previousCorruption: CorruptRecordError | undefined = undefined;
  /** The record that the change replaced, if there is one and it has been loaded. */
  previous: Uint8Array | undefined = undefined;
  readonly #stored: Uint8Array | undefined;
  #record: Uint8Array | undefined = undefined;

  /** For a put, `stored` is the encoded `mvccpb.KeyValue`. */
  /** Without `stored`, the change is a deletion. */
  constructor(key: string, main: number, sub: number, stored?: Uint8Array, isCreate = false) {
    this.type = stored === undefined ? "delete" : "put";
    this.key = key;
    this.main = main;
    this.sub = sub;
    this.isCreate = isCreate;
    this.#stored = stored;
  }

  /** The encoded `mvccpb.KeyValue`. For a deletion it has only key and mod_revision. */
  get record(): Uint8Array {
    this.#record ??=
      this.#stored ??
      KeyValue.encode(KeyValue.create({ key: keyToBytes(this.key), modRevision: this.main }));
    return this.#record;
  }

  /** In-memory size of the record; the key length for a deletion. */
  get recordBytes(): number {
    return this.#stored?.length ?? this.key.length;
  }

  get retainedBytes(): number {
    return this.recordBytes + (this.previous?.length ?? 0);
  }

  get lacksPrevious(): boolean {
    return !this.isCreate && this.previous === undefined;
  }

  withoutPrevious(): Change {
    return new Change(this.key, this.main, this.sub, this.#stored, this.isCreate);
  }

  /** Returns the corruption error, if any, that prevents sending the change to a watcher. */
  corruptionFor(withPrevious: boolean): CorruptRecordError | undefined {
    return this.corruption ?? (withPrevious ? this.previousCorruption : undefined);
  }

  /** Returns the size of the change encoded as an `mvccpb.Event`. */
  eventBytes(withPrevious: boolean): number {
    const previous = withPrevious ? this.previous : undefined;
    const typeBytes = this.type === "delete" ? 2 : 0;
    const previousBytes = previous ? lengthDelimitedBytes(previous.length) : 0;
    return typeBytes + lengthDelimitedBytes(this.record.length) + previousBytes;
  }

  /** Writes the `mvccpb.Event` and returns the end offset. */
  writeEvent(bytes: Uint8Array, start: number, withPrevious: boolean): number {
    const previous = withPrevious ? this.previous : undefined;
    let offset = start;
    if (this.type === "delete") {
      bytes[offset++] = TYPE_TAG;
      bytes[offset++] = Event_EventType.DELETE;
    }
    offset = writeLengthDelimited(bytes, offset, KV_TAG, this.record);
    return previous ? writeLengthDelimited(bytes, offset, PREV_KV_TAG, previous) : offset;
  }

  toEvent(withPrevious: boolean): Event {
    const previous = withPrevious ? this.previous : undefined;
    return Event.create({
      type: this.type === "put" ? Event_EventType.PUT : Event_EventType.DELETE,
      kv: KeyValue.decode(this.record),
      prevKv: previous ? KeyValue.decode(previous) : undefined,
    });
  }
}

const TYPE_TAG = 0x08;
const KV_TAG = 0x12;
const PREV_KV_TAG = 0x1a;

/** Returns the size of a protobuf field with a one-byte tag and `length` bytes of content. */
export function lengthDelimitedBytes(length: number): number {
  return 1 + varintLength(length) + length;
}

/** Writes a length-delimited protobuf field and returns the end offset. */
export function writeLengthDelimited(
  bytes: Uint8Array,
  start: number,
  tag: number,
  content: Uint8Array,
): number {
  bytes[start] = tag;
  const offset = writeVarint(bytes, start + 1, content.length);
  bytes.set(content, offset);
  return offset + content.length;
}
