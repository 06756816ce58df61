/**
 * Compacts when the quota or the memory is nearly exhausted and old versions are a cause
 * (`early-compaction-keep`). The leader acts first. Another member acts only at its own quota, which can be
 * lower than the leader's. The proposal is an ordinary compaction, which every release applies.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Log } from "../../base/env/env.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import { type CompactionGain, measureOldVersions } from "../space/measure-old-versions.ts";
import type { MemoryPressure, MemoryShortage } from "../memory/memory-guard.ts";
import { NEAR_QUOTA_FRACTION, type SpaceGuard } from "../space/space-guard.ts";

export interface EarlyCompactorOptions {
  readonly state: StateMachine;
  readonly space: SpaceGuard;
  readonly proposals: Pick<Proposals, "submit">;
  readonly reads: { wait(): PromiseLike<unknown> };
  readonly isLeader: () => boolean;
  readonly memory: MemoryPressure;
  readonly log: Log;
}

/** A compaction must be able to free this fraction of the quota or the memory budget. Once writes depend on it, less is enough. */
const GAIN_FRACTION = 0.05;
const GAIN_FRACTION_WHEN_FULL = 0.01;
/** The newest old versions remain, because watchers and paginated reads are most likely to need them. */
const REMOVED_FRACTION = 0.75;
/** After a scan without a result, the next one waits this many times its duration. */
const BACKOFF_FACTOR = 50;
/** While the memory is exhausted, writes resume only after the next scan. */
const BACKOFF_FACTOR_WHEN_EXHAUSTED = 5;
const BACKOFF_MS_MIN = 1_000;
/** The other members must finish a compaction and report their memory before it is known to have been too little. */
const MEMORY_DELAY_MS = 5_000;

export class EarlyCompactor {
  readonly #options: EarlyCompactorOptions;
  #isRunning = false;
  #nextMs = 0;
  /** The backoff also ends at this size, because the writes since the last scan may have replaced enough. */
  #nextBytes = Infinity;
  #nextMemoryBytes = Infinity;
  /** The backoff also ends when the memory becomes exhausted, because a smaller gain is then enough. */
  #wasExhausted = false;
  /** The inputs of the last scan that found too little. An idle member does not repeat it. */
  #rejectedInputs = "";

  constructor(options: EarlyCompactorOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { space } = this.#options;
    if (this.#isRunning || space.minRevisions === 0 || !space.live.isSettled) return;
    if (!this.#isQuotaLow && this.#shortage === undefined) return;
    const isExhausted = this.#shortage?.isExhausted === true;
    const isBackingOff =
      nowMs < this.#nextMs &&
      space.usedBytes < this.#nextBytes &&
      this.#memoryBytes < this.#nextMemoryBytes &&
      (this.#wasExhausted || !isExhausted);
    if (space.queue.isEmpty && (isBackingOff || this.#inputs === this.#rejectedInputs)) return;
    this.#isRunning = true;
    this.#nextBytes = Infinity;
    this.#nextMemoryBytes = Infinity;
    this.#wasExhausted = isExhausted;
    void this.#run()
      .catch((error: unknown) => this.#onFailure(error, nowMs))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  get #shortage(): MemoryShortage | undefined {
    const { memory, isLeader } = this.#options;
    const shortage = isLeader() ? memory.shortage : undefined;
    // A budget that the index nearly fills is about as large as the index.
    return shortage && { ...shortage, budgetBytes: shortage.budgetBytes || this.#memoryBytes };
  }

  get #memoryBytes(): number {
    const { dataBytes, heapBytes } = this.#options.state.store.state.index.memory;
    return dataBytes + heapBytes;
  }

  get #isFull(): boolean {
    const { space } = this.#options;
    return !space.queue.isEmpty || (space.hasAlarm && this.#isAboveThreshold);
  }

  get #isAboveThreshold(): boolean {
    const { usedBytes, quotaBytes } = this.#options.space;
    return quotaBytes > 0 && usedBytes >= quotaBytes * NEAR_QUOTA_FRACTION;
  }

  get #isQuotaLow(): boolean {
    return this.#isFull || (this.#options.isLeader() && this.#isAboveThreshold);
  }

  get #inputs(): string {
    const { state, space } = this.#options;
    const shortage = this.#shortage;
    const pressure = [this.#isFull, this.#isQuotaLow, shortage?.isExhausted, shortage?.budgetBytes];
    return [state.store.currentRevision, space.minRevisions, space.quotaBytes, ...pressure].join();
  }

  async #run(): Promise<void> {
    const { state, space, reads } = this.#options;
    const { store, clock } = state;
    // A member that lags must not act on an outdated setting or size.
    await reads.wait();
    const { minRevisions, usedBytes: startBytes } = space;
    if (minRevisions === 0 || !space.live.isSettled) return;
    const { compactRevision, currentRevision, state: scanned } = store;
    const [inputs, hadQueuedWrites, startMs] = [
      this.#inputs,
      !space.queue.isEmpty,
      clock.monotonicMs(),
    ];
    const gains = await measureOldVersions(state, currentRevision - minRevisions);
    const isSameStore = store.state === scanned && store.compactRevision === compactRevision;
    if (!isSameStore || store.isClosed || space.minRevisions !== minRevisions) return;
    const choice = this.#choose(gains);
    if (choice !== undefined) return this.#compact(choice);
    this.#rejectedInputs = inputs;
    this.#backOff(startMs);
    this.#nextBytes = startBytes + (space.quotaBytes * GAIN_FRACTION || Infinity);
    const budgetBytes = this.#shortage?.budgetBytes ?? Infinity;
    this.#nextMemoryBytes = this.#memoryBytes + budgetBytes * GAIN_FRACTION;
    // The writes that were in flight during the scan may have replaced enough for another scan to succeed.
    if (hadQueuedWrites && !this.#hasGrownSince(startBytes)) space.stopQueueing();
  }

  #hasGrownSince(usedBytes: number): boolean {
    const { space } = this.#options;
    return space.usedBytes - usedBytes > space.quotaBytes * GAIN_FRACTION_WHEN_FULL;
  }

  #choose(gains: readonly CompactionGain[]): Choice | undefined {
    const { space } = this.#options;
    const pick = (
      cause: Choice["cause"],
      unit: "bytes" | "memoryBytes" | "heapBytes",
      limitBytes: number,
      isFull: boolean,
    ): Choice | undefined => {
      const total = gains.at(-1)?.[unit] ?? 0;
      const fraction = isFull ? GAIN_FRACTION_WHEN_FULL : GAIN_FRACTION;
      if (total < Math.max(1, limitBytes * fraction)) return undefined;
      return { cause, ...gains.find((gain) => gain[unit] >= total * REMOVED_FRACTION)! };
    };
    const shortage = this.#shortage;
    const memoryUnit = shortage?.isHeapOnly === true ? "heapBytes" : "memoryBytes";
    return (
      (this.#isQuotaLow ? pick("quota", "bytes", space.quotaBytes, this.#isFull) : undefined) ??
      (shortage && pick("memory", memoryUnit, shortage.budgetBytes, shortage.isExhausted))
    );
  }

  async #compact({ cause, revision, versions, bytes, memoryBytes }: Choice): Promise<void> {
    const { state, space, proposals, log } = this.#options;
    const fields = {
      revision,
      "kept-revisions": state.store.currentRevision - revision,
      "removed-versions": versions,
      "removed-bytes": bytes,
      "freed-memory-bytes": Math.round(memoryBytes),
      size: space.usedBytes,
      quota: space.quotaBytes,
    };
    await proposals.submit("compaction", { revision, physical: false, earlyCause: cause }, MEMBER);
    log.warn(`compacted early, because the ${cause} is nearly exhausted`, fields);
    if (cause !== "memory") return;
    await state.store.compacted;
    this.#nextMs = state.clock.monotonicMs() + MEMORY_DELAY_MS;
  }

  #backOff(startMs: number): void {
    const nowMs = this.#options.state.clock.monotonicMs();
    const factor = this.#wasExhausted ? BACKOFF_FACTOR_WHEN_EXHAUSTED : BACKOFF_FACTOR;
    this.#nextMs = nowMs + Math.max(BACKOFF_MS_MIN, (nowMs - startMs) * factor);
  }

  #onFailure(error: unknown, startMs: number): void {
    const { state, space, log } = this.#options;
    const isRejection = error instanceof EtcdError;
    if (state.store.isClosed || (isRejection && error.is(EtcdErrors.compacted))) return;
    log.warn("failed to compact early", { error });
    this.#backOff(isRejection ? state.clock.monotonicMs() : startMs);
    // A missing leader says nothing about the space, so it must not raise the alarm.
    if (isRejection) space.queue.rejectAll(error);
    else space.stopQueueing();
  }
}

interface Choice extends CompactionGain {
  readonly cause: "quota" | "memory";
}
