import type { Clock, Timer } from "../../base/env/env.ts";
import { assert } from "../../base/lib/assert.ts";
import type { Amounts, SelfChecking } from "../../base/lib/invariants.ts";
import type { SnapshotMetadata } from "../../consensus/raft/messages.ts";
import type { Backend } from "../../store/storage/backend.ts";
import type { Wal } from "../../consensus/wal/wal.ts";
import type { StableLog } from "../log/stable-log.ts";

/** A reader of the log outside Raft, which delays the release of the entries that it has not copied yet. */
export interface LogArchive {
  /** The log after this index must not be released. */
  retainedAfter(): number;
  /** Entries after this index are not released earlier than `--snapshot-catchup-entries` asks. */
  unarchivedAfter(): number;
  /** True if the log up to this index is no longer needed outside Raft. */
  isArchived(index: number): boolean;
}

export const NO_LOG_ARCHIVE: LogArchive = {
  retainedAfter: () => Infinity,
  unarchivedAfter: () => Infinity,
  isArchived: () => true,
};

export interface CheckpointerOptions {
  readonly clock: Clock;
  readonly backend: () => Pick<Backend, "pendingBytes">;
  readonly stableLog: StableLog;
  readonly wal: Pick<Wal, "append" | "bytes" | "release">;
  /** Writes a checkpoint and returns its position, or undefined if the state was replaced in the meantime. */
  readonly checkpoint: () => Promise<SnapshotMetadata | undefined>;
  /** `--snapshot-count`: the number of entries between log compactions. */
  readonly snapshotCount: number;
  /** `--snapshot-catchup-entries`: entries retained before the checkpoint for lagging followers. */
  readonly catchupEntries: number;
  /** Maximum size of the in-memory log. Default `LOG_BYTES_MAX`. */
  readonly logBytesMax?: number | undefined;
  /** Entries after this index are retained, unless the log exceeds its size limit. Default: none. */
  readonly retainedAfter?: () => number;
  /** Entries after this index may be needed by another member or by the backup. Default 0. */
  readonly neededAfter?: () => number;
  /** See `CatchUpTracker.retain`. */
  readonly retain?: (index: number) => Promise<void> | undefined;
  /** The size of the live data. Default Infinity. */
  readonly storeBytes?: () => number;
  /** The applied index as Raft knows it, which lags while a batch is partly applied. Default: no limit. */
  readonly raftApplied?: () => number;
  /** Called when applying can resume. */
  readonly onCaughtUp: () => void;
  readonly onFatal: (error: unknown) => void;
}

const INTERVAL_MS = 200;
/**
 * A checkpoint costs several syncs whatever its size, and WAL syncs queue behind them. One of fewer bytes than this is
 * therefore postponed while entries keep arriving. It is not postponed otherwise, because corruption of the WAL's last
 * group can pass for a torn write.
 */
const SMALL_BYTES = 512 * 1024;
const SMALL_INTERVAL_MS = 3_000;
/**
 * A checkpoint starts immediately once this many bytes are pending. The engine's batch is a single buffer
 * that grows by doubling, and growing a large one blocks the event loop.
 */
const EAGER_BYTES = 4 * 1024 * 1024;
/** Applying pauses once this many bytes are pending, or fewer on a member with less than 2 GiB. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024;
/**
 * If the in-memory log exceeds this size, a checkpoint also releases entries retained for followers. The newest entries
 * are kept, so that a follower that returns soon does not need a snapshot.
 */
export const LOG_BYTES_MAX: number = 256 * 1024 * 1024;
/** The size limit for entries that nobody is known to need. */
const SPARE_BYTES_MAX = 8 * 1024 * 1024;
/** A lagging member is left this much log, or half of the store's size. A snapshot is hardly more expensive then. */
const CATCHUP_BYTES_MIN = 64 * 1024 * 1024;
/** Neither limit applies if the operator asks for more catch-up entries than this. */
const DEFAULT_CATCHUP_ENTRIES = 5000;
const RETAINED_FRACTION = 3 / 4;

/**
 * Persists the applied state, and then releases the log entries that nobody needs.
 *
 * The WAL has made each write durable, so the store may keep changes in memory, and write many in one batch. Syncing the engine
 * for each entry would double the syncs of a write, and make the engine's own log matter for durability, although engines drop a
 * corrupt log silently. The checkpointer is idle, has a timer set, or is running a checkpoint. It is suspended while a Raft
 * snapshot replaces the state.
 *
 * Invariants:
 *
 * 1. A checkpoint is one atomic batch with the changes up to some entry and that entry's index (`WriteBehindBackend`). A restart
 *    thus replays each later entry exactly once.
 * 2. The log is released only up to a checkpoint that is durable. Store and log together always hold every acknowledged write.
 * 3. Checkpoints run one at a time, so their indexes ascend. One that ends during a suspension describes a replaced log, and is
 *    ignored.
 * 4. Pending changes always lead to a checkpoint, through `onApplied` or `tick`. Above their memory limit, `isBehind` pauses apply,
 *    and the end of the checkpoint resumes it. A slow disk therefore slows the member down instead of filling its memory.
 *
 * Entries before the checkpoint are kept only as a courtesy to lagging members and the backup, within limits of size.
 */
export class Checkpointer implements SelfChecking {
  /** A member that is short of memory keeps only this much log for lagging members. */
  catchupBytesMax: number = Infinity;
  readonly #options: CheckpointerOptions;
  #timer: Timer | undefined;
  #lastAppliedMs = -Infinity;
  #running: Promise<void> | undefined;
  /** The checkpoint index at the last log compaction. */
  #lastCompactionIndex: number;
  /** True while a snapshot is replacing the log. A checkpoint that completes in the meantime is ignored. */
  #isSuspended = false;
  #isStopped = false;

  constructor(options: CheckpointerOptions) {
    this.#options = options;
    this.#lastCompactionIndex = options.stableLog.snapshot().metadata.index;
  }

  /** True if applying has to wait for the disk. */
  get isBehind(): boolean {
    const { backend, logBytesMax = LOG_BYTES_MAX } = this.#options;
    // A checkpoint copies the pending bytes several times, so their limit follows the memory, as that of the log does.
    const bytesMax = (PENDING_BYTES_MAX * logBytesMax) / LOG_BYTES_MAX;
    return backend().pendingBytes > Math.max(2 * EAGER_BYTES, bytesMax);
  }

  /** Call after applying entries. */
  onApplied(): void {
    this.#lastAppliedMs = this.#options.clock.monotonicMs();
    this.#schedule();
  }

  /** Call periodically, because background tasks modify the store even when nothing is applied. */
  tick(): void {
    if (this.#options.backend().pendingBytes > 0) this.#schedule();
  }

  #schedule(): void {
    if (this.#isStopped || this.#isSuspended || this.#running !== undefined) return;
    const { backend, clock } = this.#options;
    if (backend().pendingBytes > EAGER_BYTES) return this.#start();
    if (this.#timer !== undefined) return;
    const deadlineMs = clock.monotonicMs() + SMALL_INTERVAL_MS;
    const onTimer = (): void => {
      const delayMs = Math.min(this.#lastAppliedMs + INTERVAL_MS, deadlineMs) - clock.monotonicMs();
      if (delayMs < 1 || backend().pendingBytes >= SMALL_BYTES) this.#start();
      else this.#timer = clock.setTimer(delayMs, onTimer);
    };
    this.#timer = clock.setTimer(INTERVAL_MS, onTimer);
  }

  async #onDurable(checkpoint: SnapshotMetadata): Promise<void> {
    const { stableLog } = this.#options;
    if (checkpoint.index <= stableLog.snapshot().metadata.index) return;
    stableLog.setCheckpoint(checkpoint);
    await this.#compactLog(checkpoint);
  }

  /** Index of the last durable checkpoint. */
  get durableIndex(): number {
    return this.#options.stableLog.snapshot().metadata.index;
  }

  /**
   * Releases the log early: in memory up to `memoryIndex`, and on disk up to `diskIndex`. A follower that lacks these
   * entries will need a snapshot.
   */
  async releaseLog(memoryIndex: number, diskIndex: number): Promise<void> {
    const { stableLog, wal, onFatal } = this.#options;
    const { index, term } = stableLog.snapshot().metadata;
    assert(diskIndex <= index, `release of entry ${diskIndex} beyond the checkpoint ${index}`);
    stableLog.compact(memoryIndex);
    try {
      await wal.append({ checkpoint: { index, term } }, { sync: true });
      await wal.release(diskIndex);
    } catch (error) {
      if (!this.#isStopped) onFatal(error);
      throw error;
    }
  }

  /** Call before a snapshot replaces the state and the log. No checkpoint starts until `reset`. */
  suspend(): void {
    this.#isSuspended = true;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Call after a snapshot at this index has replaced the log. */
  reset(index: number): void {
    this.#lastCompactionIndex = index;
    this.#isSuspended = false;
  }

  /** Waits for any checkpoint in progress and prevents new ones. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#running;
  }

  checkInvariants(): void {
    const released = this.#options.stableLog.firstIndex() - 1;
    const { durableIndex } = this;
    assert(
      released <= durableIndex,
      `Checkpointer: entry ${released} is released before its checkpoint`,
    );
    const mayHaveTimer = this.#running === undefined && !this.#isSuspended;
    assert(this.#timer === undefined || mayHaveTimer, "Checkpointer: a stale timer is set");
  }

  outstanding(): Amounts {
    return { "changes without a checkpoint": this.#options.backend().pendingBytes };
  }

  #start(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#isStopped || this.#isSuspended || this.#running !== undefined) return;
    this.#running = this.#run();
  }

  async #run(): Promise<void> {
    try {
      const checkpoint = await this.#options.checkpoint();
      if (checkpoint !== undefined && !this.#isSuspended) await this.#onDurable(checkpoint);
    } catch (error) {
      this.#isStopped = true;
      this.#options.onFatal(error);
    }
    this.#running = undefined;
    if (this.#isStopped) return;
    this.#options.onCaughtUp();
    this.tick();
  }

  /** Returns the index up to which entries are released although the log is within its size and count limits. */
  #lastSpareIndex(): number {
    const { stableLog, catchupEntries, neededAfter, storeBytes } = this.#options;
    if (catchupEntries > DEFAULT_CATCHUP_ENTRIES && this.catchupBytesMax === Infinity) return 0;
    const beyond = (bytes: number): number =>
      stableLog.bytes > bytes ? stableLog.indexRetaining(bytes * RETAINED_FRACTION) : 0;
    const spare = beyond(SPARE_BYTES_MAX);
    if (spare === 0) return 0;
    const catchupBytes = Math.max(CATCHUP_BYTES_MIN, (storeBytes?.() ?? Infinity) / 2);
    return Math.max(
      Math.min(spare, neededAfter?.() ?? 0),
      beyond(Math.min(catchupBytes, this.catchupBytesMax)),
    );
  }

  async #compactLog(checkpoint: SnapshotMetadata): Promise<void> {
    const { stableLog, wal, snapshotCount, catchupEntries, onFatal } = this.#options;
    const { index, term } = checkpoint;
    const { logBytesMax = LOG_BYTES_MAX } = this.#options;
    const isLarge = stableLog.bytes > logBytesMax;
    // An entry that is synced alone takes a whole page of the WAL.
    const isDue = index - this.#lastCompactionIndex >= snapshotCount || wal.bytes > LOG_BYTES_MAX;
    const bySpare = Math.min(index, this.#lastSpareIndex());
    if (!isDue && !isLarge && bySpare === 0) return;
    if (isDue || isLarge) this.#lastCompactionIndex = index;
    const byCount = isDue || isLarge ? index - catchupEntries : 0;
    const bySize = isLarge
      ? Math.min(index, stableLog.indexRetaining(logBytesMax * RETAINED_FRACTION))
      : 0;
    const retainedAfter = this.#options.retainedAfter?.() ?? Infinity;
    const wanted = Math.max(bySize, Math.min(Math.max(byCount, bySpare), retainedAfter));
    // Raft reads the entries after its applied index when it campaigns.
    const compactTo = Math.min(wanted, this.#options.raftApplied?.() ?? Infinity);
    if (compactTo < stableLog.firstIndex()) return;
    // The next checkpoint waits for this, so a slow disk pauses applying instead of growing the in-memory log.
    const retaining = this.#options.retain?.(compactTo);
    if (retaining !== undefined) await retaining;
    if (this.#isSuspended || compactTo < stableLog.firstIndex()) return;
    stableLog.compact(compactTo);
    wal
      .append({ checkpoint: { index, term } }, { sync: false })
      .then(() => wal.release(compactTo))
      .catch(onFatal);
  }
}
