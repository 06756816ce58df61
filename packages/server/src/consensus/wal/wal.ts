/**
 * The write-ahead log, which holds a member's durable Raft state. Entries, the hard state and markers are
 * encoded when they are appended, and written with group commit: while one group is being written, new
 * records accumulate in the next. Each group is a single write that is durable on return (`O_DSYNC`). That
 * measured about 10% faster than a write followed by an fdatasync, which takes two trips to the thread pool.
 *
 *   append → [ filling group ] → [ group being written ] → durable → callers resolved in order
 *
 * The first failed write poisons the log permanently. After a failed sync, the kernel may drop the data and
 * report success for the next sync, so nothing written afterward could be trusted.
 */
import type { Clock, Log } from "../../base/env/env.ts";
import type { FileDamage } from "../../base/env/file-damage.ts";
import { assert, fail } from "../../base/lib/assert.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { Entry, HardState } from "../raft/messages.ts";
import { WalError } from "./errors.ts";
import { type LogHead, paddingGroup, WriteGroup } from "./write-group.ts";
import type { SegmentChain } from "./segment-chain.ts";
import { type LogPosition, PAGE_BYTES } from "./segment-header.ts";

/** A sync that takes longer than this logs a warning. */
const SLOW_WRITE_MS = 1000;
/**
 * A cut delays writes, but startup reads whole segments into memory. So segments double while they fill up faster than
 * this range, and halve while they take longer.
 */
const SEGMENT_FILL_MS = { min: 5_000, max: 30_000 };

export interface WalAppend {
  /** A received snapshot that replaces the log. Earlier entries are discarded, and `entries` follow it. */
  readonly snapshot?: LogPosition | undefined;
  /** Consecutive entries. The first may overwrite existing ones. */
  readonly entries?: readonly Entry[] | undefined;
  readonly hardState?: HardState | undefined;
  /** All entries up to this position are durable in the storage engine. */
  readonly checkpoint?: LogPosition | undefined;
}

export interface AppendOptions {
  /**
   * If true, the call resolves when the records are durable. If false, the records are written with the next durable
   * append or on `close`, and may be lost until then. False is not allowed with entries or a snapshot.
   */
  readonly sync: boolean;
}

export interface WalWrite {
  /** Index of the last entry that the log holds once the group is written. */
  readonly lastIndex: number;
}

/** Called for every group that became durable. */
export type WalObserver = (group: {
  readonly bytes: number;
  readonly durationSeconds: number;
}) => void;

export interface WalDeps {
  readonly chain: SegmentChain;
  readonly head: LogHead;
  readonly clock: Clock;
  readonly log: Log;
  readonly queueBytesMax: number;
  readonly observe: WalObserver | undefined;
}

export class Wal {
  readonly #deps: WalDeps;
  #filling: WriteGroup;
  #spare: WriteGroup;
  /** The state of the log as of the last durable group. */
  #durable: LogHead;
  /** Deferred until the next durable append. */
  #deferredHardState: HardState | undefined;
  #deferredCheckpoint: LogPosition | undefined;
  #writing: Promise<void> | undefined;
  #inFlight: WalWrite | undefined;
  #releasing: Promise<void> = Promise.resolve();
  #failure: WalError | undefined;
  /** True if the next group must start a new segment. */
  #isCutDue = false;
  #cutMs: number;
  #hasWritten = false;
  #closed = false;

  constructor(deps: WalDeps) {
    this.#deps = deps;
    this.#filling = new WriteGroup(deps.head);
    this.#spare = new WriteGroup(deps.head);
    this.#durable = deps.head;
    this.#cutMs = deps.clock.monotonicMs();
  }

  get last(): LogPosition {
    return this.#filling.head.last;
  }

  /** The in-flight write, or `undefined` if there is none. Returns the same object until that write completes. */
  get inFlight(): WalWrite | undefined {
    return this.#inFlight;
  }

  /** The size of the log on disk. A small group takes a whole page, so this can far exceed the size of the entries. */
  get bytes(): number {
    return this.#deps.chain.bytes;
  }

  /** The error that poisoned the log, or `undefined` if it is healthy. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /**
   * Adds records in this order: snapshot, entries, hard state, checkpoint. They are encoded before the call returns, so
   * buffers may be reused. Calls resolve in order. Rejects with `WalError`; after `wal/failed` the process must exit.
   */
  append(records: WalAppend, options: AppendOptions): Promise<void> {
    const rejection = this.#checkWritable();
    if (rejection !== undefined) return Promise.reject(rejection);
    if (!options.sync) {
      this.#defer(records);
      return Promise.resolve();
    }
    this.#encode(records);
    const waiter = Promise.withResolvers<void>();
    this.#filling.waiters.push(waiter);
    this.#writing ??= this.#writeGroups();
    return waiter.promise;
  }

  /**
   * Removes the segments that hold no entries above `index`. The caller must have made everything up to that
   * index durable elsewhere. At most one segment's worth of older entries remains.
   */
  release(index: number): Promise<void> {
    const release = this.#releasing.then(async () => {
      const rejection = this.#failure;
      if (rejection !== undefined) throw rejection;
      try {
        await this.#deps.chain.release(index);
      } catch (error) {
        throw this.#fail(error);
      }
    });
    this.#releasing = release.catch(() => undefined);
    return release;
  }

  /**
   * Starts a new segment. Resolves to the index to pass to `release` to remove every record that was durable
   * at the time of the call. Entries up to that index may still be uncommitted.
   */
  async cut(): Promise<number> {
    const { chain } = this.#deps;
    const rejection = this.#checkWritable();
    if (rejection !== undefined) throw rejection;
    await chain.prepareCut();
    this.#isCutDue = true;
    await this.append({}, { sync: true });
    return Math.max(...chain.segments.map(({ previousIndex }) => previousIndex));
  }

  /** Removes the copies of torn segments that were kept at startup. The log never reads them. */
  removeBroken(): Promise<void> {
    return this.#deps.chain.removeBroken();
  }

  /** Finds segments that were deleted, truncated or replaced while the log was open. */
  findDamage(): Promise<FileDamage[]> {
    return this.#deps.chain.findDamage();
  }

  /** Flushes pending records and closes the files. Idempotent. Later appends are rejected. */
  async close(): Promise<void> {
    if (this.#closed) return;
    const hasMore = this.#deferredHardState !== undefined || this.#deferredCheckpoint !== undefined;
    if (hasMore && this.#failure === undefined) await this.append({}, { sync: true });
    this.#closed = true;
    await this.#writing;
    await this.#releasing;
    if (this.#failure !== undefined) return;
    const { chain } = this.#deps;
    try {
      // The next start rewrites the last group. If that is only padding, it need not copy the segment to do so safely.
      if (this.#hasWritten && !chain.isTooFullFor(PAGE_BYTES)) {
        await chain.write(paddingGroup(this.#durable, PAGE_BYTES).bytes);
      }
    } finally {
      await chain.close();
    }
  }

  #checkWritable(): WalError | undefined {
    if (this.#failure !== undefined) return this.#failure;
    if (this.#closed) return new WalError("wal/closed", "the write-ahead log is closed");
    if (this.#filling.length > this.#deps.queueBytesMax) {
      const waiting = `${this.#filling.length} bytes are waiting to be written`;
      return new WalError("wal/overloaded", `the write-ahead log is overloaded: ${waiting}`);
    }
    return undefined;
  }

  #defer(records: WalAppend): void {
    const count = records.entries?.length ?? 0;
    if (count > 0) fail(`${count} entries must be appended durably`);
    assert(records.snapshot === undefined, "a snapshot marker must be appended durably");
    this.#deferredHardState = records.hardState ?? this.#deferredHardState;
    this.#deferredCheckpoint = records.checkpoint ?? this.#deferredCheckpoint;
  }

  #encode(records: WalAppend): void {
    const group = this.#filling;
    const hardState = records.hardState ?? this.#deferredHardState;
    const checkpoint = records.checkpoint ?? this.#deferredCheckpoint;
    this.#deferredHardState = undefined;
    this.#deferredCheckpoint = undefined;
    if (records.snapshot !== undefined) group.addSnapshot(records.snapshot);
    if (records.entries !== undefined) addEntries(group, records.entries);
    if (hardState !== undefined) group.addHardState(hardState);
    // A snapshot may have superseded a deferred checkpoint.
    if (checkpoint !== undefined && checkpoint.index > group.head.checkpoint.index) {
      group.addCheckpoint(checkpoint);
    }
  }

  /** Writes groups until none is pending. Never rejects; errors are passed to the waiters. */
  async #writeGroups(): Promise<void> {
    while (this.#filling.waiters.length > 0) {
      const group = this.#filling;
      try {
        if (this.#isCutDue || this.#deps.chain.isTooFullFor(group.paddedLength)) await this.#cut();
        this.#swap();
        await this.#writeGroup(group);
      } catch (error) {
        const failure = this.#fail(error);
        rejectAll(group, failure);
        rejectAll(this.#filling, failure);
        return;
      }
      this.#durable = group.head;
      for (const waiter of group.waiters) {
        waiter.resolve();
      }
    }
    this.#writing = undefined;
  }

  /** Starts a new segment for the filling group, which keeps accepting records meanwhile. */
  async #cut(): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    const growth = this.#isCutDue ? 1 : getGrowth(nowMs - this.#cutMs);
    this.#cutMs = nowMs;
    this.#isCutDue = false;
    // A disk stall here blocks all appends, so it must be visible to the leader's stall detection.
    this.#inFlight = { lastIndex: this.last.index };
    this.#durable = await this.#deps.chain.cut(this.#durable, growth);
    this.#inFlight = undefined;
    this.#filling.rechain(this.#durable.chain);
  }

  /** Closes the filling group and starts the next one. */
  #swap(): void {
    const group = this.#filling;
    group.padTo(group.paddedLength);
    this.#filling = this.#spare;
    this.#filling.reset(group.head);
    this.#spare = group;
  }

  async #writeGroup(group: WriteGroup): Promise<void> {
    const bytes = group.toBytes();
    const { clock, chain, observe } = this.#deps;
    if (bytes.length === 0) return;
    const start = clock.monotonicMs();
    this.#inFlight = { lastIndex: group.head.last.index };
    await chain.write(bytes);
    this.#hasWritten = true;
    this.#inFlight = undefined;
    const durationMs = clock.monotonicMs() - start;
    observe?.({ bytes: bytes.length, durationSeconds: durationMs / 1000 });
    if (durationMs > SLOW_WRITE_MS) {
      this.#deps.log.warn("slow fdatasync", {
        took: `${(durationMs / 1000).toFixed(3)}s`,
        "expected-duration": `${SLOW_WRITE_MS / 1000}s`,
      });
    }
  }

  #fail(error: unknown): WalError {
    const cause = toError(error);
    this.#failure ??= new WalError("wal/failed", `write-ahead log failed: ${cause.message}`, cause);
    return this.#failure;
  }
}

function getGrowth(fillMs: number): number {
  if (fillMs < SEGMENT_FILL_MS.min) return 2;
  return fillMs > SEGMENT_FILL_MS.max ? 1 / 2 : 1;
}

function addEntries(group: WriteGroup, entries: readonly Entry[]): void {
  let last = group.head.last.index;
  for (const entry of entries) {
    if (entry.index > last + 1) fail(`entry ${entry.index} would leave a gap after entry ${last}`);
    last = entry.index;
    group.addEntry(entry);
  }
}

function rejectAll(group: WriteGroup, error: Error): void {
  for (const waiter of group.waiters) {
    waiter.reject(error);
  }
}
