import type { Entry, HardState } from "../raft/messages.ts";
import type { WalRecord } from "./record.ts";
import type { LogPosition, SegmentHeader } from "./segment-header.ts";

/**
 * Rebuilds the log from its records. An entry overwrites all entries at or after its index, and a snapshot
 * discards everything before it.
 */
export class LogAssembler {
  /** The entry before the first of `entries`. */
  previous: LogPosition;
  entries: Entry[] = [];
  hardState: HardState;
  checkpoint: LogPosition;

  /** Starts from the state before the oldest remaining segment. */
  constructor(first: SegmentHeader) {
    this.previous = first.previous;
    this.hardState = first.hardState;
    this.checkpoint = first.checkpoint;
  }

  get last(): LogPosition {
    const entry = this.entries.at(-1);
    return entry === undefined ? this.previous : entry;
  }

  /** Adds one record. Returns an error description if it is inconsistent with the log. */
  add(record: WalRecord): string | undefined {
    switch (record.kind) {
      case "entry":
        return this.#addEntry(record.entry);
      case "hardState":
        return this.#addHardState(record.hardState);
      case "checkpoint":
        this.checkpoint = record.position;
        return undefined;
      case "snapshot":
        this.previous = record.position;
        this.checkpoint = record.position;
        this.entries = [];
        return undefined;
    }
  }

  #addEntry(entry: Entry): string | undefined {
    if (entry.index > this.last.index + 1) {
      return `entry ${entry.index} follows entry ${this.last.index}`;
    }
    if (entry.index <= this.previous.index) {
      // The overwritten entry was in a released segment, so the new entry must have been committed later on.
      this.previous = { index: entry.index, term: entry.term };
      this.entries = [];
      return undefined;
    }
    const retainedCount = entry.index - this.previous.index - 1;
    if (retainedCount < this.entries.length) this.entries.length = retainedCount;
    if (entry.term < this.last.term) {
      return `entry ${entry.index} has term ${entry.term}, but the previous entry has term ${this.last.term}`;
    }
    this.entries.push(entry);
    return undefined;
  }

  #addHardState(hardState: HardState): string | undefined {
    if (hardState.term < this.hardState.term) {
      return `the term decreases from ${this.hardState.term} to ${hardState.term}`;
    }
    this.hardState = hardState;
    return undefined;
  }
}
