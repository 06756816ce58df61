import { AlarmType, EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import type { Amounts, SelfChecking } from "../../base/lib/invariants.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import { ApplyThrottle } from "./apply-throttle.ts";
import { QuotaQueue } from "./quota-queue.ts";
import { LiveSize } from "./live-size.ts";
import type { LowDiskMonitor } from "./low-disk-monitor.ts";
import { SpaceAlarm } from "./space-alarm.ts";
import type { ClusterRules } from "../cluster-rules.ts";

const HOUR_MS = 3_600_000;
const HOURS_MAX = 24;
/** `HourlyGrowth` needs this many hours of samples for an estimate. */
const HOURS_MIN = 6;

/** From this fraction of the quota on, the leader compacts early and compactions are expedited. */
export const NEAR_QUOTA_FRACTION = 0.75;
/** Warning thresholds, in percent of the quota. */
const WARNING_PERCENTS = [90, 75];
/**
 * A warning clears only this many percentage points below its threshold, so that it does not flap with each compaction.
 */
const HYSTERESIS_PERCENT = 5;

export interface SpaceGuardOptions {
  readonly memberId: bigint;
  /** The local `--quota-backend-bytes`, which applies unless the cluster sets a quota. 0 disables the quota. */
  readonly quotaBytes: number;
  /** The local `--early-compaction-keep`, which applies unless the cluster sets it. */
  readonly minRevisions: number;
  /** True to disable early compaction, whatever the settings. */
  readonly keepsVersions?: boolean | undefined;
  readonly state: StateMachine;
  /** The last log index at startup. */
  readonly replayedIndex: number;
  readonly proposals: Pick<Proposals, "submit">;
  readonly disk: Pick<LowDiskMonitor, "isFull" | "isLow" | "needsAlarm">;
  /** Returns the error for a full disk if other members have space. */
  readonly getRedirect: () => EtcdError | undefined;
  readonly isLeader: () => boolean;
  readonly isConnected: (id: bigint) => boolean;
  /** Called when `isApplyThrottled` may have become false. */
  readonly onApplyResumed: () => void;
  readonly log: Log;
  readonly rules: ClusterRules;
}

const MEASURE_INTERVAL_MS = 1_000;
/** The files of a store without recent changes are measured at this interval, because only the engine changes them. */
const IDLE_MEASURE_INTERVAL_MS = 10_000;
/**
 * While a compaction is pending, writes are admitted up to this multiple of the quota. Beyond that they are rejected
 * with `too many requests`, or queued if early compaction is on.
 */
const QUOTA_OVERSHOOT_FACTOR = 2;
/** There is compaction debt once the store has grown by this fraction of its live data since the compaction started. */
const DEBT_FRACTION = 1 / 8;
const DEBT_BYTES_MIN = 4 * 1024 * 1024;
/** If the debt exceeds this fraction of the live data and a second compaction is queued, applying is throttled. */
const BACKLOG_FRACTION = 1 / 4;
const BACKLOG_BYTES_MIN = 32 * 1024 * 1024;
/** Space counts as available again once the store is below this fraction of its quota. */
const CLEAR_ALARM_FRACTION = 0.9;

/**
 * Keeps the store's live data within its quota, and its garbage within bounds.
 *
 * etcd compares the quota with the size of its file, which includes garbage. With an LSM tree that size swings by a factor of two or
 * more, so the same rule would reject writes at random, and deleting keys would not help until the engine had compacted. The guard
 * counts live bytes instead. After a compaction that count is too high until it is *settled* by a new measurement.
 *
 * A write is admitted if it fits. Otherwise:
 *
 *     the count is not settled, and below twice the quota   admitted, because the compaction has probably made room
 *     an early compaction may make room                     queued (`QuotaQueue`), and judged again on each tick
 *     the count is not settled                              rejected with `too many requests`
 *     the count is settled                                  rejected with NOSPACE, which raises the alarm
 *
 * Invariants:
 *
 * 1. The guard acts before a write is proposed. Sizes differ between members, so apply depends only on the replicated alarm.
 * 2. Only a settled count, or a write that is larger than the quota, raises the alarm for the quota. The alarm stops the whole
 *    cluster's writes, so it must not rest on garbage that is about to go.
 * 3. Applied changes count before their checkpoint, so a burst cannot pass between two measurements.
 * 4. Every queued write is admitted or rejected within a bounded time, and the queue is bounded in count and bytes.
 * 5. Apply is throttled only while the compactions themselves are slow, never while they wait for a client.
 */
export class SpaceGuard implements SelfChecking {
  readonly growth: HourlyGrowth = new HourlyGrowth();
  readonly queue: QuotaQueue = new QuotaQueue();
  readonly live: LiveSize;
  readonly #options: SpaceGuardOptions;
  #sizeBytes = 0;
  /** The backend's appended bytes the last time no compaction was pending. */
  #appendedWhenSettled = 0;
  readonly #throttle: ApplyThrottle;
  #nextMeasureMs = 0;
  #isMeasuring = false;
  #measuredMs = -Infinity;
  #changedMs = -Infinity;
  readonly #alarm: SpaceAlarm;
  readonly #warnings: QuotaWarnings;

  constructor(options: SpaceGuardOptions) {
    this.#options = options;
    this.live = new LiveSize(options.state, options.log);
    const { state } = options;
    this.#throttle = new ApplyThrottle({
      clock: state.clock,
      appliedBytes: () => state.backend.appendedBytes + state.backend.pendingAppendedBytes,
      onResume: () => options.onApplyResumed(),
    });
    this.#warnings = new QuotaWarnings(options.log);
    this.#alarm = new SpaceAlarm({
      ...options,
      alarms: () => options.state.alarms,
      hasSpace: (bytes) => this.#hasSpace(bytes),
      hasReplayed: () => options.state.applied.index >= options.replayedIndex,
      mayClearFor: (id) => this.#mayClearFor(id),
    });
  }

  /** A client may name any ID. */
  #mayClearFor(id: bigint): boolean {
    const { state, rules, isLeader, isConnected } = this.#options;
    const { cluster } = state;
    if (!isLeader() || !rules.allows("clear-peer-alarms")) return false;
    return cluster.isRemoved(id) || (cluster.member(id) !== undefined && !isConnected(id));
  }

  /** The effective quota, or 0 if there is none. */
  get quotaBytes(): number {
    const { state, quotaBytes } = this.#options;
    return state.settings.values.quotaBytes ?? quotaBytes;
  }

  /** The revisions that an early compaction must keep, or 0 if it is off. */
  get minRevisions(): number {
    const { state, rules, minRevisions, keepsVersions } = this.#options;
    if (keepsVersions === true) return 0;
    const revisions = state.settings.values.earlyCompactionRevisions ?? minRevisions;
    return revisions > 0 && rules.allows("compact-early") ? revisions : 0;
  }

  /** True if any member has raised NOSPACE. */
  get hasAlarm(): boolean {
    return this.#options.state.alarms.isActive(AlarmType.NOSPACE);
  }

  /** Bytes on disk at the last measurement. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Bytes of live data. Never above `sizeBytes`, because clients subtract the two. */
  get sizeInUseBytes(): number {
    return Math.min(this.live.bytes ?? Infinity, this.#sizeBytes);
  }

  /**
   * The sizes for Status and the metrics. A burst can raise NOSPACE between two measurements, so during the alarm they
   * include every write that the quota has counted. Otherwise a full store would appear to have free space.
   */
  get reportedSizes(): { readonly dbSize: number; readonly dbSizeInUse: number } {
    const dbSizeInUse = this.hasAlarm ? this.usedBytes : this.sizeInUseBytes;
    return { dbSize: Math.max(this.#sizeBytes, dbSizeInUse), dbSizeInUse };
  }

  /** The threshold of the last quota warning in percent, or 0 if the store is well below it. */
  get warningPercent(): number {
    return this.#warnings.level;
  }

  /** True if applying must wait, so that compactions catch up. */
  get isApplyThrottled(): boolean {
    return this.#throttle.isPaused;
  }

  stop(): void {
    this.#throttle.stop();
    this.queue.rejectAll(EtcdError.from(EtcdErrors.stopped));
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    this.live.tick(nowMs);
    this.queue.release(nowMs, (bytes) => this.#admit(bytes, "wait"));
    this.#updateCompactionDebt();
    if (this.#needsSpace) this.#options.state.store.expediteCompactions();
    if (this.#options.state.backend.pendingBytes > 0) this.#changedMs = nowMs;
    if (nowMs < this.#nextMeasureMs || this.#isMeasuring) return;
    this.#nextMeasureMs = nowMs + MEASURE_INTERVAL_MS;
    this.#isMeasuring = true;
    if (this.live.scan !== undefined) this.growth.record(nowMs, this.sizeInUseBytes);
    this.#measureIfDue(nowMs)
      .then(() => this.#updateAlarm(nowMs))
      .catch((error: unknown) => this.#options.log.warn("failed to measure the store", { error }))
      .finally(() => {
        this.#isMeasuring = false;
      });
  }

  get #needsSpace(): boolean {
    const { quotaBytes, usedBytes, hasAlarm } = this;
    const isNearQuota = quotaBytes > 0 && usedBytes >= quotaBytes * NEAR_QUOTA_FRACTION;
    return isNearQuota || hasAlarm || this.#options.disk.isLow;
  }

  async #measureIfDue(nowMs: number): Promise<void> {
    const isIdle = this.live.isSettled && nowMs - this.#changedMs > IDLE_MEASURE_INTERVAL_MS;
    if (isIdle && nowMs - this.#measuredMs < IDLE_MEASURE_INTERVAL_MS) return;
    const before = this.#sizeBytes;
    this.#measuredMs = nowMs;
    await this.measure();
    if (this.#sizeBytes !== before) this.#changedMs = nowMs;
  }

  #updateAlarm(nowMs: number): void {
    if (this.#options.disk.needsAlarm) this.#alarm.raise("the disk is nearly full");
    else this.#alarm.tick(nowMs);
  }

  #updateCompactionDebt(): void {
    const { backend, scheduler, store } = this.#options.state;
    // Writers must not pay for a client that reads slowly.
    if (this.live.isSettled || store.isCompactionInGrace) {
      this.#appendedWhenSettled = backend.appendedBytes;
    }
    const grownBytes = backend.appendedBytes - this.#appendedWhenSettled;
    const backlogBytes = Math.max(BACKLOG_BYTES_MIN, this.sizeInUseBytes * BACKLOG_FRACTION);
    this.#throttle.update(store.compactionsQueued > 1 && grownBytes > backlogBytes);
    // A snapshot transfer or a hash pins garbage until it finishes.
    const isPinning = this.#sizeBytes > this.sizeInUseBytes * 1.5 + BACKLOG_BYTES_MIN;
    scheduler.hasCompactionDebt =
      isPinning || grownBytes > Math.max(DEBT_BYTES_MIN, this.sizeInUseBytes * DEBT_FRACTION);
  }

  /** Measures the size on disk now. */
  async measure(): Promise<void> {
    this.#sizeBytes = await this.#options.state.backend.sizeBytes();
    if (this.live.isSettled) this.#warnings.update(this.sizeInUseBytes, this.quotaBytes);
  }

  /**
   * Throws `database space exceeded` if a write of this cost does not fit. If an early compaction may make room, returns a
   * promise instead, which the caller must await before it proposes the write.
   */
  check(costBytes: number): Promise<void> | undefined {
    if (this.#admit(costBytes, "wait")) return undefined;
    return this.queue.add(costBytes, this.#options.state.clock.monotonicMs());
  }

  /** See `SpaceAlarm.onReady`. */
  onReady(): void {
    this.#alarm.onReady();
  }

  /** Admits or rejects the queued writes, because no early compaction will make room for them. */
  stopQueueing(): void {
    this.queue.release(this.#options.state.clock.monotonicMs(), (bytes) =>
      this.#admit(bytes, "reject"),
    );
  }

  /** Returns false if the write must wait. */
  #admit(costBytes: number, ifFull: "wait" | "reject"): boolean {
    const { quotaBytes } = this;
    if (this.#options.disk.isFull) {
      throw this.#options.getRedirect() ?? EtcdError.from(EtcdErrors.noSpace);
    }
    if (quotaBytes === 0 || this.usedBytes + costBytes < quotaBytes) return true;
    if (costBytes < quotaBytes) {
      const { isSettled } = this.live;
      if (!isSettled && this.usedBytes < quotaBytes * QUOTA_OVERSHOOT_FACTOR) return true;
      if (ifFull === "wait" && this.minRevisions > 0 && !this.hasAlarm) return false;
      if (!isSettled) throw EtcdError.from(EtcdErrors.tooManyRequests);
    }
    this.#alarm.raise("space quota exceeded", costBytes);
    throw EtcdError.from(EtcdErrors.noSpace);
  }

  /** Live bytes, including pending writes. Until the first scan, the size on disk is used as an upper bound. */
  get usedBytes(): number {
    const { backend, restores } = this.#options.state;
    // The upload of a live restore does not count, and it is not appended.
    const pending = restores.record.id === "" ? backend.pendingBytes : backend.pendingAppendedBytes;
    return (this.live.bytes ?? this.#sizeBytes) + pending;
  }

  checkInvariants(): void {
    this.queue.checkInvariants();
  }

  outstanding(): Amounts {
    return {
      "writes that wait for space": Number(!this.queue.isEmpty),
      "apply throttled": Number(this.isApplyThrottled),
    };
  }

  #hasSpace(bytes: number): boolean {
    const { quotaBytes } = this;
    const used = this.usedBytes;
    return (
      quotaBytes === 0 || (used < quotaBytes * CLEAR_ALARM_FRACTION && used + bytes < quotaBytes)
    );
  }
}

/** Estimates the store's typical hourly growth, ignoring one-off spikes such as an import. */
export class HourlyGrowth {
  /** The size at startup and after each hour, oldest first. */
  readonly #sizes: number[] = [];
  #nextMs = 0;

  record(nowMs: number, sizeBytes: number): void {
    if (this.#sizes.length > 0 && nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + HOUR_MS;
    this.#sizes.push(sizeBytes);
    if (this.#sizes.length > HOURS_MAX + 1) this.#sizes.shift();
  }

  /** The median hourly growth over the last day, or undefined during the first hours after startup. */
  get bytes(): number | undefined {
    const hours = this.#sizes.slice(1).map((size, i) => size - this.#sizes[i]!);
    if (hours.length < HOURS_MIN) return undefined;
    return hours.toSorted((a, b) => a - b)[Math.floor((hours.length - 1) / 2)];
  }
}

/** Warns before the store reaches its quota. */
export class QuotaWarnings {
  readonly #log: Pick<Log, "warn">;
  #level = 0;

  constructor(log: Pick<Log, "warn">) {
    this.#log = log;
  }

  /** The highest threshold that the store has reached, or 0 for none. */
  get level(): number {
    return this.#level;
  }

  /** Call after each measurement. A quota of 0 means no quota. */
  update(sizeBytes: number, quotaBytes: number): void {
    const percent = quotaBytes === 0 ? 0 : (sizeBytes / quotaBytes) * 100;
    const level = WARNING_PERCENTS.find((p) => percent >= p) ?? 0;
    if (level > this.#level) {
      this.#log.warn(`the database has reached ${level}% of its quota; puts are rejected at 100%`, {
        size: sizeBytes,
        quota: quotaBytes,
        remedy: "compact it, delete keys, or raise quota-backend-bytes with kvorumctl config set",
      });
    }
    if (level > this.#level || percent < this.#level - HYSTERESIS_PERCENT) this.#level = level;
  }
}
