/** Holds the source revisions that the destination lacks, and merges consecutive ones into transactions. */
import type { Event, KeyValue } from "@kvorum/proto";
import { BYTES_MAX } from "../../bulk/txn-size.ts";

/** The backlog holds several transactions, so that a full one is ready when the previous one ends. */
const BACKLOG_BYTES_MAX = 8 * BYTES_MAX;
/** A change takes about this much besides its key and value. */
const CHANGE_BYTES = 64;

export interface Change {
  readonly kv: KeyValue;
  readonly isDeletion: boolean;
}

export interface Batch {
  readonly revisions: number;
  /** The changes are in the source's order, and their keys are distinct. */
  readonly changes: readonly Change[];
}

interface Revision {
  readonly modRevision: number;
  readonly changes: Map<string, Change>;
  bytes: number;
}

const getBytes = ({ kv }: Change): number => CHANGE_BYTES + kv.key.length + kv.value.length;

export class RevisionBacklog {
  readonly #revisions: Revision[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#revisions.length === 0;
  }

  get isFull(): boolean {
    return this.#bytes >= BACKLOG_BYTES_MAX;
  }

  /** `events` must consist of whole revisions. */
  add(events: readonly Event[]): void {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      let revision = this.#revisions.at(-1);
      if (revision?.modRevision !== kv.modRevision) {
        revision = { modRevision: kv.modRevision, changes: new Map(), bytes: 0 };
        this.#revisions.push(revision);
      }
      const change = { kv, isDeletion: type !== 0 };
      revision.changes.set(Buffer.from(kv.key).toString("latin1"), change);
      revision.bytes += getBytes(change);
      this.#bytes += getBytes(change);
    }
  }

  /**
   * Merges the oldest revisions, and always includes the first, whatever its size. A transaction can change a key only
   * once, and the destination's watchers must see every change, so a key's second change ends the batch.
   */
  peek(changesMax: number, revisionsMax: number): Batch {
    const merged = new Map<string, Change>();
    let [revisions, bytes] = [0, 0];
    for (const next of this.#revisions) {
      bytes += next.bytes;
      const fits =
        revisions < revisionsMax &&
        bytes <= BYTES_MAX &&
        merged.size + next.changes.size <= changesMax &&
        ![...next.changes.keys()].some((key) => merged.has(key));
      if (!fits && revisions > 0) break;
      for (const [key, change] of next.changes) merged.set(key, change);
      revisions++;
    }
    return { revisions, changes: [...merged.values()] };
  }

  /** Drops a batch that the destination has applied. */
  remove({ revisions }: Batch): void {
    for (const { bytes } of this.#revisions.splice(0, revisions)) this.#bytes -= bytes;
  }
}
