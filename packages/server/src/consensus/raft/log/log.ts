import { fail } from "../../../base/lib/assert.ts";
import type { RaftLogger } from "../config.ts";
import { LostEntriesError, RaftError } from "../errors.ts";
import type { Entry, Snapshot } from "../messages.ts";
import type { LogStorage } from "../storage.ts";
import { entriesSize, entrySize } from "./entry-size.ts";
import { UnstableLog } from "./unstable-log.ts";

/**
 * The replicated log of one member: a combined view of stable storage and the unstable tail.
 *
 *     firstIndex        applied   applying   committed        lastIndex
 *         |                |         |           |                |
 *
 * Invariants: applied <= applying <= committed <= lastIndex. Entries up to `committed` are durable on a
 * quorum, though possibly not yet locally. Entries up to `applying` have been returned in a Ready, and
 * entries up to `applied` have been acknowledged by the application. None of the three ever decreases, and no
 * entry at or below `committed` is ever replaced.
 */
export class RaftLog {
  committed: number;
  applying: number;
  applied: number;
  /** The highest commit index in any append. It exceeds `committed` while this member lags, and is only reported. */
  announcedCommit = 0;
  backlog: Backlog = NO_BACKLOG;
  readonly unstable: UnstableLog;
  readonly #storage: LogStorage;
  readonly #logger: RaftLogger;
  readonly #applyingBytesMax: number;
  #applyingBytes = 0;
  #applyingPaused = false;

  /** `applyingBytesMax` limits the size of the entries that are being applied but not yet acknowledged. */
  constructor(storage: LogStorage, logger: RaftLogger, applyingBytesMax: number) {
    this.#storage = storage;
    this.#logger = logger;
    this.#applyingBytesMax = applyingBytesMax;
    this.unstable = new UnstableLog(storage.lastIndex() + 1, logger);
    this.committed = storage.firstIndex() - 1;
    this.applying = this.committed;
    this.applied = this.committed;
  }

  firstIndex(): number {
    return this.unstable.maybeFirstIndex() ?? this.#storage.firstIndex();
  }

  lastIndex(): number {
    return this.unstable.maybeLastIndex() ?? this.#storage.lastIndex();
  }

  lastTerm(): number {
    const term = this.maybeTerm(this.lastIndex());
    return term ?? fail(`no term for the last index(${this.lastIndex()})`);
  }

  /** Returns undefined if the entry is compacted or beyond the end of the log. */
  maybeTerm(index: number): number | undefined {
    const term = this.unstable.maybeTerm(index);
    if (term !== undefined) return term;
    // The entry before the first is compacted, but its term is retained for matching appends.
    if (index + 1 < this.firstIndex() || index > this.lastIndex()) return undefined;
    return this.#storage.term(index);
  }

  /** Like `maybeTerm`, but returns zero (never a valid term) if the term is unknown. */
  termOrZero(index: number): number {
    return this.maybeTerm(index) ?? 0;
  }

  matchTerm(index: number, term: number): boolean {
    return this.maybeTerm(index) === term;
  }

  /** Reports whether a log ending in (index, term) is at least as up to date as this one (paper §5.4.1). */
  isUpToDate(index: number, term: number): boolean {
    const localTerm = this.lastTerm();
    return term > localTerm || (term === localTerm && index >= this.lastIndex());
  }

  /**
   * Appends a leader's `entries`, which follow (prevIndex, prevTerm). Returns the last index that matches the
   * leader's log, or undefined if this log does not contain the previous entry. Matching entries are left in
   * place, so that a delayed, shorter append does not truncate the log.
   */
  maybeAppend(
    prevIndex: number,
    prevTerm: number,
    entries: readonly Entry[],
    committed: number,
  ): number | undefined {
    this.announcedCommit = Math.max(this.announcedCommit, committed);
    if (!this.matchTerm(prevIndex, prevTerm)) return undefined;
    const last = prevIndex + entries.length;
    const conflict = this.#findConflict(entries);
    if (conflict !== 0) {
      if (conflict <= this.committed) {
        fail(`entry ${conflict} conflict with committed entry [committed(${this.committed})]`);
      }
      this.append(entries, conflict - prevIndex - 1);
    }
    this.commitTo(Math.min(committed, last));
    return last;
  }

  /** Appends `entries[from..]`, discarding existing entries at or after the first one's index. */
  append(entries: readonly Entry[], from: number = 0): void {
    const first = entries[from];
    if (first === undefined) return;
    if (first.index <= this.committed) {
      fail(`after(${first.index - 1}) is out of range [committed(${this.committed})]`);
    }
    this.unstable.truncateAndAppend(entries, from);
  }

  /** Returns the index of the first entry that is missing locally or has a different term, or zero if there is none. */
  #findConflict(entries: readonly Entry[]): number {
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (!this.matchTerm(entry.index, entry.term)) {
        if (entry.index <= this.lastIndex()) {
          this.#logger.info(
            `found conflict at index ${entry.index} ` +
              `[existing term: ${this.termOrZero(entry.index)}, conflicting term: ${entry.term}]`,
          );
        }
        return entry.index;
      }
    }
    return 0;
  }

  /**
   * Returns the highest index at or below `index` whose entry could match a log that has `term` at `index`.
   * Terms never decrease along a log, so an entry with a higher term cannot match. An entry of unknown term
   * ends the search and is returned with term zero.
   */
  findConflictByTerm(index: number, term: number): { index: number; term: number } {
    for (let i = index; i > 0; i--) {
      const localTerm = this.maybeTerm(i) ?? this.backlog.term(i);
      if (localTerm === undefined) return { index: i, term: 0 };
      if (localTerm <= term) return { index: i, term: localTerm };
    }
    return { index: 0, term: 0 };
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex()) {
      throw new LostEntriesError(
        `tocommit(${index}) is out of range [lastIndex(${this.lastIndex()})]. ` +
          "Was the raft log corrupted, truncated, or lost?",
      );
    }
    this.committed = index;
  }

  /** Commits up to `index` if that entry has `term` (paper §5.4.2). Returns true if the commit index advanced. */
  maybeCommit(index: number, term: number): boolean {
    if (term === 0 || index <= this.committed || !this.matchTerm(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  /** A cheap check for whether a Ready would have entries to apply. */
  hasNextCommittedEntries(allowUnstable: boolean): boolean {
    // A pending snapshot must be applied before any entries.
    if (this.#applyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.applying < this.#appliableIndex(allowUnstable);
  }

  /**
   * Returns the next entries to apply, within the outstanding byte limit. Without `allowUnstable`, returns
   * only entries in stable storage.
   */
  nextCommittedEntries(allowUnstable: boolean): Entry[] {
    if (!this.hasNextCommittedEntries(allowUnstable)) return [];
    const budget = this.#applyingBytesMax - this.#applyingBytes;
    return this.slice(this.applying + 1, this.#appliableIndex(allowUnstable) + 1, budget);
  }

  #appliableIndex(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  /** Records that entries up to `index`, totaling `bytes`, have been returned for applying. */
  acceptApplying(index: number, bytes: number, allowUnstable: boolean): void {
    if (index > this.committed) {
      fail(
        `applying(${index}) is out of range [prevApplying(${this.applying}), ` +
          `committed(${this.committed})]`,
      );
    }
    this.applying = index;
    this.#applyingBytes += bytes;
    // Also pause if the byte limit truncated the batch, because the remaining budget is too small for the next entry.
    this.#applyingPaused =
      this.#applyingBytes >= this.#applyingBytesMax || index < this.#appliableIndex(allowUnstable);
  }

  /** Records that the application has applied up to `index`, which releases `bytes` of the outstanding bytes. */
  appliedTo(index: number, bytes: number): void {
    if (index > this.committed || index < this.applied) {
      fail(
        `applied(${index}) is out of range [prevApplied(${this.applied}), ` +
          `committed(${this.committed})]`,
      );
    }
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyingPaused = this.#applyingBytes >= this.#applyingBytesMax;
  }

  /** Returns the unstable snapshot if there is one, otherwise the storage's latest snapshot. The storage may throw. */
  snapshot(): Snapshot {
    return this.unstable.snapshot ?? this.#storage.snapshot();
  }

  /** Replaces the whole log with a received snapshot. */
  restore(snapshot: Snapshot): void {
    this.committed = snapshot.metadata.index;
    this.unstable.restore(snapshot);
  }

  /** Returns the entries from `index` on, limited to `maxBytes`. Empty if `index` is past the end. */
  entries(index: number, maxBytes: number): Entry[] {
    const last = this.lastIndex();
    return index > last ? [] : this.slice(index, last + 1, maxBytes);
  }

  /**
   * Returns entries [lo, hi), limited to `maxBytes` but at least one. Throws ErrCompacted if `lo` is below
   * the first index.
   */
  slice(lo: number, hi: number, maxBytes: number): Entry[] {
    this.#checkBounds(lo, hi);
    if (lo === hi) return [];
    const offset = this.unstable.offset;
    if (lo >= offset) return this.unstable.slice(lo, hi, maxBytes);
    const stableEnd = Math.min(hi, offset);
    const stable = this.#storage.entries(lo, stableEnd, maxBytes);
    if (stable.length === 0) fail(`entries[${lo}:${stableEnd}) is unavailable from storage`);
    // Fewer entries than requested means that the size limit was reached.
    if (hi <= offset || stable.length < stableEnd - lo) return stable;
    return this.#extend(stable, hi, maxBytes);
  }

  #extend(stable: Entry[], hi: number, maxBytes: number): Entry[] {
    if (maxBytes === Number.POSITIVE_INFINITY) {
      return stable.concat(this.unstable.slice(this.unstable.offset, hi, maxBytes));
    }
    const budget = maxBytes - entriesSize(stable);
    if (budget <= 0) return stable;
    const tail = this.unstable.slice(this.unstable.offset, hi, budget);
    // `slice` returns at least one entry, even if it exceeds the budget.
    return tail.length === 1 && entrySize(tail[0]!) > budget ? stable : stable.concat(tail);
  }

  #checkBounds(lo: number, hi: number): void {
    const first = this.firstIndex();
    const last = this.lastIndex();
    if (lo > hi || hi > last + 1) fail(`slice[${lo},${hi}) out of bound [${first},${last}]`);
    if (lo < first) throw new RaftError("ErrCompacted");
  }
}

/** Helps a leader to send a follower more entries than its log holds, or than it should send at once. */
interface Backlog {
  /** The term of a compacted entry, if the entries after it can still be sent. */
  term(index: number): number | undefined;
  /**
   * Returns one message's worth of compacted entries, starting at `index`. Returns none while they are being read. The
   * owner then calls `resumeAppends`.
   */
  entries(index: number): Entry[];
  /** Records sent bytes. Returns false if further appends must wait until the owner calls `resumeAppends`. */
  spend(bytes: number): boolean;
  /** Asks the owner to call `resumeAppends` soon. */
  resume(): void;
}

export const NO_BACKLOG: Backlog = {
  term: () => undefined,
  entries: () => [],
  spend: () => true,
  resume() {},
};
