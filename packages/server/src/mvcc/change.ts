/**
 * One change of one key, shared by all watchers. It is kept in memory for watchers that lag, so it holds only
 * the stored records; the wire form is encoded for each response.
 */
import { Event, Event_EventType, KeyValue, varintLength, writeVarint } from "@kvorum/proto";
import { keyToBytes } from "../lib/bytes.ts";
import type { DamagedRecordError } from "./damaged-records.ts";

export type ChangeType = "put" | "delete";

export class Change {
  readonly type: ChangeType;
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** True if the put created the key, which then has no previous version. */
  readonly isCreate: boolean;
  /** Set if the record is damaged: the change cannot be sent to any watcher. */
  damage: DamagedRecordError | undefined = undefined;
  /** Set if the previous version is damaged: the change cannot be sent to watchers that want that version. */
  previousDamage: DamagedRecordError | undefined = undefined;
  readonly #stored: Uint8Array | undefined;
  #record: Uint8Array | undefined = undefined;
  #previous: Uint8Array | undefined | null = null;

  /** `stored` is the version's `mvccpb.KeyValue`, for a put. */
  constructor(
    key: string,
    main: number,
    sub: number,
    stored: Uint8Array | undefined,
    isCreate: boolean,
  ) {
    this.type = stored === undefined ? "delete" : "put";
    this.key = key;
    this.main = main;
    this.sub = sub;
    this.isCreate = isCreate;
    this.#stored = stored;
  }

  /** `mvccpb.KeyValue`; that of a deletion has only key and mod_revision. */
  get record(): Uint8Array {
    this.#record ??=
      this.#stored ??
      KeyValue.encode(KeyValue.create({ key: keyToBytes(this.key), modRevision: this.main }));
    return this.#record;
  }

  /** Bytes that the record takes in memory; for a deletion, those of its key. */
  get recordBytes(): number {
    return this.#stored?.length ?? this.key.length;
  }

  /** Whether `setPrevious` has been called. */
  get knowsPrevious(): boolean {
    return this.#previous !== null;
  }

  /** Takes the previous version's record; undefined if there was none or it is compacted. */
  setPrevious(record: Uint8Array | undefined): void {
    this.#previous = record;
  }

  /**
   * The damage that keeps the change from watchers with or without previous versions; undefined if none does.
   */
  damageFor(withPrevious: boolean): DamagedRecordError | undefined {
    return this.damage ?? (withPrevious ? this.previousDamage : undefined);
  }

  /** Length of the change as `mvccpb.Event`. */
  eventBytes(withPrevious: boolean): number {
    const previous = withPrevious ? this.#previous : undefined;
    const typeBytes = this.type === "delete" ? 2 : 0;
    const previousBytes = previous ? lengthDelimitedBytes(previous.length) : 0;
    return typeBytes + lengthDelimitedBytes(this.record.length) + previousBytes;
  }

  /** Writes the `mvccpb.Event`; returns the position after it. */
  writeEvent(bytes: Uint8Array, start: number, withPrevious: boolean): number {
    const previous = withPrevious ? this.#previous : undefined;
    let at = start;
    if (this.type === "delete") {
      bytes[at++] = TYPE_TAG;
      bytes[at++] = Event_EventType.DELETE;
    }
    at = writeLengthDelimited(bytes, at, KV_TAG, this.record);
    return previous ? writeLengthDelimited(bytes, at, PREV_KV_TAG, previous) : at;
  }

  toEvent(withPrevious: boolean): Event {
    const previous = withPrevious ? this.#previous : undefined;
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

/** Bytes of a protobuf field with a one-byte tag and `length` bytes of content. */
export function lengthDelimitedBytes(length: number): number {
  return 1 + varintLength(length) + length;
}

/** Writes a length-delimited protobuf field; returns the position after it. */
export function writeLengthDelimited(
  bytes: Uint8Array,
  start: number,
  tag: number,
  content: Uint8Array,
): number {
  bytes[start] = tag;
  const at = writeVarint(bytes, start + 1, content.length);
  bytes.set(content, at);
  return at + content.length;
}
