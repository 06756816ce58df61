/**
 * The rows of the live table: the keys under a prefix, most recently changed first. A deleted key stays visible
 * briefly, so that the user sees the deletion. All times are milliseconds from the same clock.
 */
import type { Event, KeyValue } from "@kvorum/proto";
import { fromBytes, quote } from "@kvorum/proto/go";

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

function toLiveRow(kv: KeyValue, changedAt: number | undefined): LiveRow {
  return {
    key: formatForDisplay(kv.key),
    value: formatForDisplay(kv.value),
    version: kv.version,
    modRevision: kv.modRevision,
    changedAt,
    isDeleted: false,
  };
}

export class LiveRows {
  readonly #rows = new Map<string, LiveRow>();
  #revision = 0;

  /** The newest revision seen so far. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of keys that exist. */
  get keyCount(): number {
    return [...this.#rows.values()].filter((row) => !row.isDeleted).length;
  }

  load(kvs: readonly KeyValue[], revision: number): void {
    for (const kv of kvs) this.#rows.set(fromBytes(kv.key), toLiveRow(kv, undefined));
    this.#revision = revision;
  }

  apply(events: readonly Event[], now: number): void {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      const id = fromBytes(kv.key);
      const before = this.#rows.get(id);
      const row = toLiveRow(kv, now);
      const deleted = { ...row, value: before?.value ?? "", isDeleted: true };
      this.#rows.set(id, type === 0 ? row : deleted);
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
