/**
 * The in-memory copy of the stable Raft log. All of its entries are also in the WAL. Entries older than the last
 * checkpoint are retained for slightly lagging followers; `RetainedLog` continues it on disk.
 */
import { partitionPoint } from "../../base/lib/partition-point.ts";
import { assert, fail } from "../../base/lib/assert.ts";
import { RaftError } from "../../consensus/raft/errors.ts";
import { entrySize, payloadsSize } from "../../consensus/raft/log/entry-size.ts";
import {
  type ConfState,
  EMPTY_BYTES,
  type Entry,
  type HardState,
  type Snapshot,
  type SnapshotMetadata,
} from "../../consensus/raft/messages.ts";
import type { LogStorage } from "../../consensus/raft/storage.ts";
import { PackedEntries } from "./packed-entries.ts";

/** Bytes of the entries loaded at startup that one call packs, which takes about a millisecond. */
const BACKLOG_BYTES_MAX = 1024 * 1024;

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

export interface StableLogContents {
  /** The position before the first entry. */
  readonly previous: LogPosition;
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** The durable position of the state machine; not older than `previous`. */
  readonly checkpoint: SnapshotMetadata;
}

export class StableLog implements LogStorage {
  #previous: LogPosition;
  /** The entries directly after `#previous`. */
  readonly #packed = new PackedEntries();
  /** The entries after the packed ones. */
  #recent: Entry[] = [];
  #lastIndex: number;
  #bytes = 0;
  #appendedBytes = 0;
  #hardState: HardState;
  #checkpoint: SnapshotMetadata;

  constructor(contents: StableLogContents) {
    this.#previous = contents.previous;
    this.#lastIndex = contents.previous.index;
    this.#hardState = contents.hardState;
    this.#checkpoint = contents.checkpoint;
    const first = contents.entries[0]?.index ?? this.firstIndex();
    assert(first === this.firstIndex(), `log starts at ${first}, not at ${this.firstIndex()}`);
    this.append(contents.entries);
  }

  /** Total payload bytes of the retained entries. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Total payload bytes that have ever been appended. */
  get appendedBytes(): number {
    return this.#appendedBytes;
  }

  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#checkpoint.confState };
  }

  entries(lo: number, hi: number, maxBytes: number): Entry[] {
    if (lo < this.firstIndex()) throw new RaftError("ErrCompacted");
    if (hi > this.lastIndex() + 1) fail(`entries up to ${hi} beyond last ${this.lastIndex()}`);
    const found: Entry[] = [];
    let bytes = 0;
    for (let index = lo; index < hi; index++) {
      const entry = this.#at(index);
      bytes += entrySize(entry);
      if (bytes > maxBytes && found.length > 0) break;
      found.push(entry);
    }
    return found;
  }

  term(index: number): number {
    if (index === this.#previous.index) return this.#previous.term;
    if (index < this.#previous.index) throw new RaftError("ErrCompacted");
    if (index > this.#lastIndex) throw new RaftError("ErrUnavailable");
    const isPacked = index < this.#firstRecent;
    return isPacked ? this.#packed.term(index) : this.#at(index).term;
  }

  firstIndex(): number {
    return this.#previous.index + 1;
  }

  lastIndex(): number {
    return this.#lastIndex;
  }

  /** Returns only metadata: the state itself is read from the backend when the snapshot is sent. */
  snapshot(): Snapshot {
    return { metadata: this.#checkpoint, data: EMPTY_BYTES };
  }

  /** Appends durable entries, replacing any existing entries at or after the first one's index. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const last = this.lastIndex();
    if (first.index < this.firstIndex()) {
      fail(`append at ${first.index} below first ${this.firstIndex()}`);
    }
    if (first.index > last + 1) fail(`append at ${first.index} after last ${last}`);
    if (first.index <= last) this.#truncate(first.index);
    this.#lastIndex = first.index + entries.length - 1;
    for (const entry of entries) {
      this.#recent.push(entry);
      this.#bytes += entry.data.length;
      this.#appendedBytes += entry.data.length;
    }
  }

  /**
   * Packs entries up to the last of those just applied. Until then the original objects are needed, because they
   * can be applied without decoding. Afterward their buffers should be garbage at the next minor collection.
   */
  pack(applied: readonly Entry[]): void {
    const countMax = Math.min(
      this.#recent.length,
      (applied.at(-1)?.index ?? 0) + 1 - this.#firstRecent,
    );
    let count = 0;
    for (
      let left = payloadsSize(applied) + BACKLOG_BYTES_MAX;
      count < countMax && left > 0;
      count++
    ) {
      left -= this.#recent[count]!.data.length;
    }
    for (const entry of this.#recent.splice(0, count)) this.#packed.push(entry);
  }

  setHardState(state: HardState): void {
    this.#hardState = state;
  }

  /** Records the position up to which the state machine is durable. */
  setCheckpoint(checkpoint: SnapshotMetadata): void {
    assert(
      checkpoint.index >= this.#checkpoint.index,
      `checkpoint ${checkpoint.index} behind ${this.#checkpoint.index}`,
    );
    this.#checkpoint = checkpoint;
  }

  /** Discards entries up to and including `index`, which must not exceed the checkpoint. */
  compact(index: number): void {
    if (index <= this.#previous.index) return;
    assert(index <= this.#checkpoint.index, `compact ${index} beyond ${this.#checkpoint.index}`);
    const term = this.term(index);
    const end = index + 1;
    this.#bytes -= this.bytesIn(this.firstIndex(), end);
    const recent = this.#recent.slice(Math.max(0, end - this.#firstRecent));
    this.#packed.dropBefore(Math.min(end, this.#firstRecent));
    this.#recent = recent;
    this.#previous = { index, term };
  }

  /** Returns the lowest compaction index that leaves at most `bytes` bytes of payload in the log. */
  indexRetaining(bytes: number): number {
    const end = this.lastIndex() + 1;
    const first = this.firstIndex();
    return first - 1 + partitionPoint(end - first, (i) => this.bytesIn(first + i, end) > bytes);
  }

  /** Replaces the whole log with a received snapshot. */
  reset(snapshot: SnapshotMetadata): void {
    this.#previous = { index: snapshot.index, term: snapshot.term };
    this.#lastIndex = snapshot.index;
    this.#packed.clear();
    this.#recent = [];
    this.#bytes = 0;
    this.#checkpoint = snapshot;
  }

  get #firstRecent(): number {
    return this.#lastIndex + 1 - this.#recent.length;
  }

  #at(index: number): Entry {
    const offset = index - this.#firstRecent;
    return offset < 0 ? this.#packed.at(index) : this.#recent[offset]!;
  }

  /** Bytes of the payloads in [start, end). */
  bytesIn(start: number, end: number): number {
    const firstRecent = this.#firstRecent;
    let bytes = this.#packed.bytesIn(start, Math.min(end, firstRecent));
    for (let index = Math.max(start, firstRecent); index < end; index++) {
      bytes += this.#recent[index - firstRecent]!.data.length;
    }
    return bytes;
  }

  /** Discards the entry at `index` and all later ones. The caller updates `#lastIndex`. */
  #truncate(index: number): void {
    this.#bytes -= this.bytesIn(index, this.lastIndex() + 1);
    this.#recent.length = Math.max(0, Math.min(this.#recent.length, index - this.#firstRecent));
    this.#packed.truncate(index);
  }
}
