/**
 * The rows of the live table: the keys under a prefix, most recently changed first. A deleted key stays visible
 * briefly, so that the user sees the deletion. All times are milliseconds from the same clock.
 */
import { EMPTY_BYTES, type Event, type KeyValue } from "@kvorum/proto";
import { fromBytes, quote } from "@kvorum/proto/go";
import type { Decoder } from "../../kubernetes/decoder.ts";

export const DELETED_VISIBLE_MS = 5_000;

export interface LiveRow {
  readonly key: string;
  readonly value: string;
  readonly version: number;
  readonly modRevision: number;
  /** Undefined if the key has not changed since the table was opened. */
  readonly changedAt: number | undefined;
  readonly isDeleted: boolean;
}

const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/u;

/** Returns text on one line: plain text unchanged, anything else quoted. */
export function formatForDisplay(bytes: Uint8Array): string {
  const text = fromBytes(bytes);
  return UNPRINTABLE.test(text) ? quote(bytes) : text;
}

/** Formats its value on first use, because few of the rows fit on the screen. */
class Row implements LiveRow {
  readonly key: string;
  readonly version: number;
  readonly modRevision: number;
  readonly changedAt: number | undefined;
  readonly isDeleted: boolean;
  /** The last value of a deleted key. */
  readonly bytes: Uint8Array;
  readonly #format: () => string;
  #value: string | undefined;

  constructor(
    { kv, isDeleted }: { kv: KeyValue; isDeleted: boolean },
    changedAt: number | undefined,
    previous: Uint8Array | undefined,
    decoder: Decoder | undefined,
  ) {
    this.key = formatForDisplay(kv.key);
    this.version = kv.version;
    this.modRevision = kv.modRevision;
    this.changedAt = changedAt;
    this.isDeleted = isDeleted;
    // Copies, so that a row does not keep a whole response in memory.
    const key = Buffer.from(kv.key);
    const value = isDeleted ? (previous ?? EMPTY_BYTES) : Buffer.from(kv.value);
    this.bytes = value;
    this.#format = () => {
      const [old, now] = decoder?.decodeChange(key, isDeleted ? undefined : previous, value) ?? [];
      return now?.summary(old) ?? formatForDisplay(value);
    };
  }

  get value(): string {
    return (this.#value ??= this.#format());
  }
}

export class LiveRows {
  readonly #rows = new Map<string, Row>();
  readonly #decoder: Decoder | undefined;
  #revision = 0;

  constructor(decoder?: Decoder) {
    this.#decoder = decoder;
  }

  /** The newest revision seen so far. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of keys that exist. */
  get keyCount(): number {
    return [...this.#rows.values()].filter((row) => !row.isDeleted).length;
  }

  load(kvs: readonly KeyValue[], revision: number): void {
    for (const kv of kvs) {
      const row = new Row({ kv, isDeleted: false }, undefined, undefined, this.#decoder);
      this.#rows.set(fromBytes(kv.key), row);
    }
    this.#revision = revision;
  }

  apply(events: readonly Event[], now: number): void {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      const id = fromBytes(kv.key);
      const before = this.#rows.get(id);
      const previous = before?.isDeleted === false ? before.bytes : undefined;
      this.#rows.set(id, new Row({ kv, isDeleted: type !== 0 }, now, previous, this.#decoder));
      this.#revision = Math.max(this.#revision, kv.modRevision);
    }
  }

  /** Returns the rows, most recently changed first. Evicts deleted keys whose display time has passed. */
  visible(now: number): readonly LiveRow[] {
    for (const [id, row] of this.#rows) {
      const age = now - (row.changedAt ?? now);
      if (row.isDeleted && age >= DELETED_VISIBLE_MS) this.#rows.delete(id);
    }
    return [...this.#rows.values()].toSorted(
      (a, b) => b.modRevision - a.modRevision || (a.key < b.key ? -1 : 1),
    );
  }
}
