/**
 * Erases values from this member's files once compactions have dropped them and the history does not retain them. A
 * value is written to three places, and each can hold it after its logical removal:
 *
 *     history            segments that a purge is still rewriting, or that could not be deleted
 *     write-ahead log    the segment with the put, until the log is far past it; copies of torn segments; the log
 *                        that a leader retains for lagging members
 *     store              the engine's log and tables, until it compacts them; directories of other stores
 *
 * The member would eventually perform every step anyway, so a crash at any point needs no recovery.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { sleep } from "../../base/env/sleep.ts";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { Mutex } from "../../base/lib/mutex.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import type { Backend } from "../../store/storage/backend.ts";
import type { EraseStep } from "../../member/interfaces.ts";
import type { FeatureHost } from "../../member/feature.ts";

/** Timeouts for the member's own progress, and for readers that pin its files. */
const PROGRESS_TIMEOUT_MS = 60_000;
const PINNED_TIMEOUT_MS = 20_000;
const POLL_MS = 20;
/** A longer interval, because each poll for obsolete files flushes the engine. */
const FILES_POLL_MS = 250;

const DISK_REASON = "its disk is full or too slow";
const PINNED_REASON = "a backup, a snapshot transfer or a long read pins its files";

/** The files that a converted member keeps from etcd, which an erasure cannot rewrite. */
export interface EtcdFiles {
  findDirectories(): Promise<readonly string[]>;
}

export class Eraser {
  readonly #options: FeatureHost;
  readonly #etcdFiles: EtcdFiles;
  readonly #jobs = new Mutex();
  /** The last completed erasure. Valid until a snapshot replaces the store. */
  #erased: { readonly backend: Backend; readonly step: EraseStep } | undefined;

  constructor(options: FeatureHost, etcdFiles: EtcdFiles) {
    this.#options = options;
    this.#etcdFiles = etcdFiles;
  }

  /** Rejects if the files may still contain purged values. The error gives the reason. */
  async run(step: EraseStep): Promise<void> {
    await this.#settle(step.index);
    if (step.phase !== "erase") return;
    await this.#jobs.run(() => this.#erase(step));
    const kept = await this.#etcdFiles.findDirectories();
    if (kept.length === 0) return;
    throw failedPrecondition(
      `it keeps etcd's files in ${kept.join(" and ")}: delete them with kvorumctl migrate cleanup`,
    );
  }

  /** Waits until all compactions in the log up to `index` are complete and durable. */
  async #settle(index: number): Promise<void> {
    const { opened, core } = this.#options;
    const { state } = opened;
    const isApplied = (): boolean =>
      core.driver.basicStatus().applied >= index && !core.driver.isInstalling;
    const getProgress = (): number => state.applied.index + (core.snapshots.progress?.bytes ?? 0);
    // The timeout restarts with each step that a lagging member makes.
    while (!isApplied()) {
      const before = getProgress();
      const hasAdvanced = (): boolean => isApplied() || getProgress() !== before;
      await this.#waitUntil(
        hasAdvanced,
        PROGRESS_TIMEOUT_MS,
        "it has not caught up with the cluster",
      );
    }
    state.store.expediteCompactions();
    await this.#withTimeout(
      state.store.compacted,
      PROGRESS_TIMEOUT_MS,
      "its compaction has not finished",
    );
    await this.#withTimeout(state.checkpoint(), PROGRESS_TIMEOUT_MS, DISK_REASON);
  }

  async #erase(step: EraseStep): Promise<void> {
    const { state } = this.#options.opened;
    const { backend } = state;
    await state.history?.sweep();
    const last = this.#erased?.backend === backend ? this.#erased.step : undefined;
    // Every purge of compacted versions requests an erasure, but only a compaction creates more to erase.
    const isDone = step.force
      ? step.index <= (last?.index ?? 0)
      : step.compactRevision <= (last?.compactRevision ?? 0);
    if (isDone) return;
    await this.#eraseLog(step.index);
    await this.#eraseStore(backend);
    await this.#eraseOtherStores();
    if (state.backend !== backend) {
      throw failedPrecondition("it received a snapshot during the erasure");
    }
    this.#erased = { backend, step };
  }

  async #eraseLog(index: number): Promise<void> {
    const { wal } = this.#options.opened;
    const { checkpointer, retainedLog } = this.#options.core;
    const last = await this.#withTimeout(wal.cut(), PROGRESS_TIMEOUT_MS, DISK_REASON);
    // The old segments may end with uncommitted or unapplied entries that exist nowhere else.
    const isCovered = (): boolean => checkpointer.durableIndex >= Math.max(index, last);
    await this.#waitUntil(isCovered, PROGRESS_TIMEOUT_MS, "its log has uncommitted entries");
    const archive = this.#options.core.logArchive.methods;
    const isArchived = (): boolean => archive.isArchived(Math.max(index, last));
    await this.#waitUntil(isArchived, PINNED_TIMEOUT_MS, "continuous backup still needs its log");
    // The archiver's latest reports hold no values, and dropping them would leave a gap.
    await checkpointer.releaseLog(Math.min(index, archive.retainedAfter()), last);
    await retainedLog.clear();
    await wal.removeBroken();
  }

  async #eraseStore(backend: Backend): Promise<void> {
    const { maintenance } = this.#options;
    // The engine retains deleted data for older views, and `snapshot save` opens its view in another thread.
    await this.#waitUntil(
      () => !maintenance.isSavingSnapshot,
      PINNED_TIMEOUT_MS,
      "a running backup pins its files",
    );
    await this.#withTimeout(backend.snapshotsClosed(), PINNED_TIMEOUT_MS, PINNED_REASON);
    await backend.expunge();
    let remaining: readonly string[] | undefined;
    const areRemoved = async (): Promise<boolean> => {
      // Files that become obsolete later were written without the values.
      remaining = (await backend.obsoleteFiles()).filter(
        (name) => remaining?.includes(name) ?? true,
      );
      return remaining.length === 0;
    };
    await this.#waitUntil(areRemoved, PINNED_TIMEOUT_MS, PINNED_REASON, FILES_POLL_MS);
  }

  async #eraseOtherStores(): Promise<void> {
    const { store, state } = this.#options.opened;
    const { driver, snapshots } = this.#options.core;
    const isStaging = (): boolean =>
      snapshots.isReceiving ||
      driver.isInstalling ||
      this.#options.core.storeSwitch.methods.isStaging();
    // A reopened engine retains its previous directory for existing readers.
    await this.#withTimeout(state.backend.snapshotsClosed(), PINNED_TIMEOUT_MS, PINNED_REASON);
    const areRemoved = async (): Promise<boolean> => {
      // Yield first, so that any received snapshot has been passed to Raft.
      await sleep(state.clock, 0);
      if (isStaging()) return false;
      await snapshots.discardRejected();
      return (await store.removeOlderStores(isStaging)).length === 0;
    };
    const reason =
      "it is receiving or restoring a snapshot, or has a leftover store that a restart removes";
    await this.#waitUntil(areRemoved, PINNED_TIMEOUT_MS, reason);
  }

  async #waitUntil(
    condition: () => boolean | Promise<boolean>,
    timeoutMs: number,
    reason: string,
    pollMs = POLL_MS,
  ): Promise<void> {
    const { clock, store } = this.#options.opened.state;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      if (store.isClosed) throw EtcdError.from(EtcdErrors.stopped);
      if (await condition()) return;
      if (clock.monotonicMs() > deadlineMs) throw failedPrecondition(reason);
      await sleep(clock, pollMs);
    }
  }

  #withTimeout<T>(work: Promise<T>, timeoutMs: number, reason: string): Promise<T> {
    const { clock } = this.#options.opened.state;
    return withTimeout(clock, timeoutMs, work, () => Promise.reject(failedPrecondition(reason)));
  }
}
