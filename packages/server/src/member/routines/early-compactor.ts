/**
 * Compacts when the quota or the memory is nearly exhausted and old versions are a cause
 * (`early-compaction-keep`). The leader acts first. Another member acts only at its own quota, which can be
 * lower than the leader's. The proposal is an ordinary compaction, which every release applies.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MEMBER } from "../../auth/caller.ts";
import type { Log } from "../../env/env.ts";
import type { StateMachine } from "../../state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import { type CompactionGain, measureOldVersions } from "../space/measure-old-versions.ts";
import type { SpaceGuard } from "../space/space-guard.ts";

export interface EarlyCompactorOptions {
  readonly state: StateMachine;
  readonly space: SpaceGuard;
  readonly proposals: Pick<Proposals, "submit">;
  readonly reads: { wait(): PromiseLike<unknown> };
  readonly isLeader: () => boolean;
  readonly isMemoryLow: () => boolean;
  readonly log: Log;
}

/** The leader compacts where the first quota warning would appear. */
const QUOTA_FRACTION = 0.75;
/** A compaction must be able to free this fraction of the quota. Once writes depend on it, less is enough. */
const GAIN_FRACTION = 0.05;
const GAIN_FRACTION_WHEN_FULL = 0.01;
/** Fewer versions take too little memory to matter. */
const GAIN_VERSIONS = 50_000;
/** The newest old versions remain, because watchers and paginated reads are most likely to need them. */
const REMOVED_FRACTION = 0.75;
/** After a scan without a result, the next one waits this many times its duration. */
const BACKOFF_FACTOR = 50;
const BACKOFF_MS_MIN = 1_000;
/** The measured memory follows a compaction only after a garbage collection. */
const MEMORY_DELAY_MS = 5_000;

export class EarlyCompactor {
  readonly #options: EarlyCompactorOptions;
  #isRunning = false;
  #nextMs = 0;
  /** The backoff also ends at this size, because the writes since the last scan may have replaced enough. */
  #nextBytes = Infinity;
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
    const { space, isMemoryLow } = this.#options;
    if (this.#isRunning || space.minRevisions === 0 || !space.live.isSettled) return;
    if (!this.#isQuotaLow && !isMemoryLow()) return;
    const isBackingOff = nowMs < this.#nextMs && space.usedBytes < this.#nextBytes;
    if (space.held.isEmpty && (isBackingOff || this.#inputs === this.#rejectedInputs)) return;
    this.#isRunning = true;
    this.#nextBytes = Infinity;
    void this.#run()
      .catch((error: unknown) => this.#onFailure(error, nowMs))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  get #isFull(): boolean {
    const { space } = this.#options;
    return !space.held.isEmpty || (space.hasAlarm && this.#isAboveThreshold);
  }

  get #isAboveThreshold(): boolean {
    const { usedBytes, quotaBytes } = this.#options.space;
    return quotaBytes > 0 && usedBytes >= quotaBytes * QUOTA_FRACTION;
  }

  get #isQuotaLow(): boolean {
    return this.#isFull || (this.#options.isLeader() && this.#isAboveThreshold);
  }

  get #inputs(): string {
    const { state, space, isMemoryLow } = this.#options;
    const pressure = [this.#isFull, this.#isQuotaLow, isMemoryLow()];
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
    const [inputs, hadHeldWrites, startMs] = [
      this.#inputs,
      !space.held.isEmpty,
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
    // The writes that were in flight during the scan may have replaced enough for another scan to succeed.
    if (hadHeldWrites && !this.#hasGrownSince(startBytes)) space.stopHolding();
  }

  #hasGrownSince(usedBytes: number): boolean {
    const { space } = this.#options;
    return space.usedBytes - usedBytes > space.quotaBytes * GAIN_FRACTION_WHEN_FULL;
  }

  #choose(gains: readonly CompactionGain[]): Choice | undefined {
    const { space, isMemoryLow } = this.#options;
    const pick = (
      cause: Choice["cause"],
      unit: "bytes" | "versions",
      min: number,
    ): Choice | undefined => {
      const total = gains.at(-1)?.[unit] ?? 0;
      if (total < min) return undefined;
      return { cause, ...gains.find((gain) => gain[unit] >= total * REMOVED_FRACTION)! };
    };
    const bytesMin = Math.max(
      1,
      space.quotaBytes * (this.#isFull ? GAIN_FRACTION_WHEN_FULL : GAIN_FRACTION),
    );
    const forQuota = this.#isQuotaLow ? pick("quota", "bytes", bytesMin) : undefined;
    return forQuota ?? (isMemoryLow() ? pick("memory", "versions", GAIN_VERSIONS) : undefined);
  }

  async #compact({ cause, revision, versions, bytes }: Choice): Promise<void> {
    const { state, space, proposals, log } = this.#options;
    const fields = {
      revision,
      "kept-revisions": state.store.currentRevision - revision,
      "removed-versions": versions,
      "removed-bytes": bytes,
      size: space.usedBytes,
      quota: space.quotaBytes,
    };
    await proposals.submit("compaction", { revision, physical: false }, MEMBER);
    if (cause === "memory") this.#nextMs = state.clock.monotonicMs() + MEMORY_DELAY_MS;
    log.warn(`compacted early, because the ${cause} is nearly exhausted`, fields);
  }

  #backOff(startMs: number): void {
    const nowMs = this.#options.state.clock.monotonicMs();
    this.#nextMs = nowMs + Math.max(BACKOFF_MS_MIN, (nowMs - startMs) * BACKOFF_FACTOR);
  }

  #onFailure(error: unknown, startMs: number): void {
    const { state, space, log } = this.#options;
    const isRejection = error instanceof EtcdError;
    if (state.store.isClosed || (isRejection && error.is(EtcdErrors.compacted))) return;
    log.warn("failed to compact early", { error });
    this.#backOff(isRejection ? state.clock.monotonicMs() : startMs);
    // A missing leader says nothing about the space, so it must not raise the alarm.
    if (isRejection) space.held.rejectAll(error);
    else space.stopHolding();
  }
}

interface Choice extends CompactionGain {
  readonly cause: "quota" | "memory";
}
