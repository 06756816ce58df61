/**
 * A running CRC-32C over the applied entries, which identifies a history by its content. An index and a term do not:
 * members whose disks were reverted reuse both.
 *
 * A stamp is the hash at one index, plus the hash at the latest mark. Marks are the entries at which a history can
 * fork: a new leader's empty entry, and the entry after it. They are persisted, so a stamp can be checked long after
 * its entries were released.
 *
 * The hash is unknown in a store that an older release has written. Such a member publishes an entry that restarts the
 * hash on all members.
 */
import { crc32c } from "../../base/lib/crc32c.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { withoutEtcdMark } from "./etcd-mark.ts";

/** `ahead`: the stamp is beyond the applied index, and nothing contradicts it so far. */
export type StampComparison = "same" | "diverged" | "ahead" | "unknown";

type Mark = readonly [index: number, hash: number];

interface StoredHash {
  readonly index: number;
  readonly hash: number;
  readonly isAfterEmpty: boolean;
}

const HASH_KEY = Buffer.from("logHash");
const MARKS_KEY = Buffer.from("logHashMarks");
const MARKS_MAX = 2048;
const CHECKED_MARKS = 6;
const RECENT_HASHES = 65_536;
const STAMP = /^(\d{1,16})-([0-9a-f]{1,8})-(\d{1,16})-([0-9a-f]{1,8})$/;

/** Each member writes its own copy of the bootstrap entries, so their bytes may differ. */
export function digestEntry({ term, type, data }: Entry, seed: number): number {
  const mixed = (Math.imul(seed, 0x9e3779b1) + term) >>> 0;
  return term === 1 && type !== "EntryNormal" ? mixed : crc32c(withoutEtcdMark(data), mixed);
}

export class LogHash {
  #index = 0;
  #hash = 0;
  #isAfterEmpty = false;
  #restartsNext = true;
  /** Covers every entry from the first mark on. Empty while the hash is unknown. */
  #marks: Mark[] = [];
  /** The backend that holds the current marks. */
  #savedTo: object | undefined;
  /** A ring of the hashes from `#recentFirst` on. */
  readonly #recent = new Uint32Array(RECENT_HASHES);
  #recentFirst = 0;

  /** Adopts the backend's hash, if it has one for `appliedIndex`. Otherwise the next entry shows whether any is missing. */
  load(backend: Pick<Backend, "get">, appliedIndex: number): void {
    const stored = readJson(backend, buckets.meta, HASH_KEY) as StoredHash | undefined;
    const marks = readJson(backend, buckets.meta, MARKS_KEY) as Mark[] | undefined;
    if (stored?.index !== appliedIndex || marks === undefined) return;
    this.#index = this.#recentFirst = appliedIndex;
    this.#hash = this.#recent[appliedIndex % RECENT_HASHES] = stored.hash;
    this.#isAfterEmpty = stored.isAfterEmpty;
    this.#restartsNext = false;
    this.#marks = marks;
    this.#savedTo = backend;
  }

  /** Call when a checkpoint starts. */
  save(backend: Pick<Backend, "put">): void {
    if (this.#marks.length === 0) return;
    const stored = { index: this.#index, hash: this.#hash, isAfterEmpty: this.#isAfterEmpty };
    backend.put(buckets.meta, HASH_KEY, Buffer.from(JSON.stringify(stored)));
    if (this.#savedTo === backend) return;
    backend.put(buckets.meta, MARKS_KEY, Buffer.from(JSON.stringify(this.#marks)));
    this.#savedTo = backend;
  }

  /** Makes the hash start over with the entry that is being applied. */
  restart(entryIndex: number): void {
    if (entryIndex !== this.#index + 1) this.#marks = [];
    this.#index = entryIndex - 1;
    this.#restartsNext = true;
  }

  append(entry: Entry): void {
    const { index } = entry;
    const isContinuous = index === this.#index + 1;
    const restarts = isContinuous && this.#restartsNext;
    this.#index = index;
    this.#restartsNext = false;
    if (!isContinuous) this.#marks = [];
    if (this.#marks.length === 0) {
      if (!restarts) return;
      this.#recentFirst = index;
    }
    const hash = digestEntry(entry, restarts ? 0 : this.#hash);
    const isEmpty = entry.data.length === 0;
    this.#hash = this.#recent[index % RECENT_HASHES] = hash;
    if (restarts || isEmpty || this.#isAfterEmpty) this.#addMark([index, hash]);
    this.#isAfterEmpty = isEmpty;
  }

  /** False if the hash has to be restarted before it can describe the entries after `appliedIndex`. */
  covers(appliedIndex: number): boolean {
    return this.#index === appliedIndex && (this.#marks.length > 0 || appliedIndex === 0);
  }

  /** Identifies the history up to the last entry appended. */
  get stamp(): string | undefined {
    const mark = this.#marks.at(-1);
    return mark && `${this.#index}-${this.#hash.toString(16)}-${mark[0]}-${mark[1].toString(16)}`;
  }

  /** Compares another history with this one, as far as the shorter of the two reaches. */
  compare(stamp: string | undefined): StampComparison {
    const match = STAMP.exec(stamp ?? "");
    if (match === null || this.#marks.length === 0) return "unknown";
    const [index, markIndex] = [Number(match[1]), Number(match[3])];
    const [hash, markHash] = [parseInt(match[2]!, 16), parseInt(match[4]!, 16)];
    const isAhead = index > this.#index;
    if (!isAhead && index >= this.#recentFirst && index > this.#index - RECENT_HASHES) {
      return this.#recent[index % RECENT_HASHES] === hash ? "same" : "diverged";
    }
    if (markIndex > this.#index) return "ahead";
    // Both sides make the same marks on the same history.
    const own = this.#marks.findLast((mark) => mark[0] <= index);
    if (own === undefined) return "unknown";
    if (own[0] !== markIndex || own[1] !== markHash) return "diverged";
    return isAhead ? "ahead" : "same";
  }

  /**
   * True if a log's entries do not lead to the recorded hashes. `entries` are consecutive and committed. Only the latest
   * marks among them are checked, because histories that have forked do not share later requests.
   */
  contradicts(entries: readonly Entry[]): boolean {
    const first = entries[0]?.index;
    if (first === undefined || this.#marks.length === 0) return false;
    const latest: Mark = [this.#index, this.#hash];
    const points = [...this.#marks.filter(([index]) => index < this.#index), latest]
      .filter(([index]) => index >= first - 1 && index < first + entries.length)
      .slice(-CHECKED_MARKS);
    return points.slice(1).some(([end, expected], i) => {
      const [start, seed] = points[i]!;
      let hash = seed;
      for (let index = start + 1; index <= end; index++)
        hash = digestEntry(entries[index - first]!, hash);
      // The hash may have restarted at a mark.
      return hash !== expected && digestEntry(entries[end - first]!, 0) !== expected;
    });
  }

  #addMark(mark: Mark): void {
    this.#marks.push(mark);
    if (this.#marks.length > MARKS_MAX) this.#marks.shift();
    this.#savedTo = undefined;
  }
}
