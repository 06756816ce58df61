/**
 * Log entries in index order, with their payloads packed into reused slabs. Entries retained for lagging followers are
 * rarely read. As separate objects and buffers, they would survive just long enough to need a full garbage collection.
 */
import { fail } from "../../base/lib/assert.ts";
import { partitionPoint } from "../../base/lib/partition-point.ts";
import { SlabPool } from "../../base/lib/slab-pool.ts";
import type { Entry, EntryType } from "../../consensus/raft/messages.ts";

const SLAB_BYTES = 256 * 1024;
/** Free slabs are kept for reuse up to this number, which covers the entries between two checkpoints. */
const FREE_SLABS_MAX = 64;

/** The start of consecutive entries of the same term and type. */
interface Run {
  readonly first: number;
  readonly term: number;
  readonly type: EntryType;
}

/** The payloads form one byte stream, in which a payload may span slabs. Offsets refer to that stream. */
export class PackedEntries {
  readonly #slabs: Buffer[] = [];
  readonly #pool = new SlabPool(SLAB_BYTES, FREE_SLABS_MAX);
  /** The offset of the first slab. */
  #base = 0;
  /** The start offset of each payload, followed by the end of the last. */
  #offsets: number[] = [0];
  #runs: Run[] = [];
  #firstIndex = 0;

  get size(): number {
    return this.#offsets.length - 1;
  }

  /** Appends a copy of an entry, which must follow the last one. */
  push({ index, term, type, data }: Entry): void {
    if (this.size === 0) this.#firstIndex = index;
    if (index !== this.#nextIndex) fail(`packed entry ${index}, expected ${this.#nextIndex}`);
    const run = this.#runs.at(-1);
    if (run?.term !== term || run.type !== type) this.#runs.push({ first: index, term, type });
    const start = this.#offsetOf(index);
    for (let done = 0; done < data.length;) {
      const position = start + done - this.#base;
      const slab = (this.#slabs[Math.floor(position / SLAB_BYTES)] ??= this.#pool.acquire());
      const count = Math.min(data.length - done, SLAB_BYTES - (position % SLAB_BYTES));
      const part = count === data.length ? data : data.subarray(done, done + count);
      slab.set(part, position % SLAB_BYTES);
      done += count;
    }
    this.#offsets.push(start + data.length);
  }

  /** Returns a copy that the caller may retain. The index must be present. */
  at(index: number): Entry {
    const { term, type } = this.#runs[this.#findRun(index)]!;
    const data = Buffer.allocUnsafe(this.bytesIn(index, index + 1));
    for (let done = 0; done < data.length;) {
      const position = this.#offsetOf(index) + done - this.#base;
      const slab = this.#slabs[Math.floor(position / SLAB_BYTES)]!;
      done += slab.copy(data, done, position % SLAB_BYTES);
    }
    return { index, term, type, data };
  }

  term(index: number): number {
    return this.#runs[this.#findRun(index)]!.term;
  }

  /** Returns the payload bytes in [start, end), all of which must be present. */
  bytesIn(start: number, end: number): number {
    return start < end ? this.#offsetOf(end) - this.#offsetOf(start) : 0;
  }

  /** Discards the entries before `index`. */
  dropBefore(index: number): void {
    if (index >= this.#nextIndex) return this.clear();
    if (index <= this.#firstIndex) return;
    const unused = Math.floor((this.#offsetOf(index) - this.#base) / SLAB_BYTES);
    this.#runs = this.#runs.slice(this.#findRun(index));
    this.#offsets = this.#offsets.slice(index - this.#firstIndex);
    this.#firstIndex = index;
    this.#base += unused * SLAB_BYTES;
    this.#pool.releaseAll(this.#slabs.splice(0, unused));
  }

  /** Discards the entry at `index` and all later ones. */
  truncate(index: number): void {
    if (index >= this.#nextIndex) return;
    if (index <= this.#firstIndex) return this.clear();
    this.#runs.length = this.#findRun(index - 1) + 1;
    this.#offsets.length = index - this.#firstIndex + 1;
  }

  clear(): void {
    this.#base = 0;
    this.#offsets = [0];
    this.#runs = [];
    this.#pool.releaseAll(this.#slabs.splice(0));
  }

  get #nextIndex(): number {
    return this.#firstIndex + this.size;
  }

  #offsetOf(index: number): number {
    return this.#offsets[index - this.#firstIndex]!;
  }

  #findRun(index: number): number {
    if (index < this.#firstIndex || index >= this.#nextIndex) fail(`entry ${index} is not packed`);
    return partitionPoint(this.#runs.length, (run) => this.#runs[run]!.first <= index) - 1;
  }
}
