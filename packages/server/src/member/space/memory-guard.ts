/**
 * Rejects the requests that would make a member outgrow its memory. It does so before they are proposed, because apply
 * must not depend on local state.
 *
 * Writes reach every member, so one exhausted member stops them on all. Watchers burden only their own member. If they
 * take much of its memory, it rejects new ones early, and cancels some rather than stop the cluster's writes.
 */
import { EtcdError, GrpcCode, type MemoryDetails, type MemoryUsage } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Log } from "../../env/env.ts";
import { formatId } from "../../membership/member.ts";
import { counter, gauge, labels, type MetricFamily } from "../../metrics/metric-family.ts";
import type { DeletionSize } from "../../mvcc/txn/deletion-size.ts";
import type { WatchableStore } from "../../mvcc/watch/watchable-store.ts";
import type { MemoryReport } from "../interfaces.ts";
import { type MemoryMeter, WARNING_RATIO } from "./memory-meter.ts";
import type { MemoryPressure } from "./memory-pressure.ts";
import { PeerMemory, type PeerMemoryOptions } from "./peer-memory.ts";

const MIB = 1024 * 1024;
/** A level ends this far below its threshold, so that it does not flap. */
const HYSTERESIS = 0.05;
/** Watchers count as the cause if they take this fraction of the budget. */
const WATCHER_RATIO_MAX = 0.25;
/** Watchers are canceled until the usage is expected to fall to this fraction of the budget. */
const CANCEL_TO_RATIO = 0.9;
/** Writes stop at this fraction even during the cancellations, which they have outpaced. */
const EVICTING_RATIO_MAX = 1.15;
/** Watchers can be created faster than a collection ends, so their estimated size has a limit of its own. */
const WATCHER_RATIO_LIMIT = 0.7;
/** A live restore fails at this fraction, so that a full member can still restore a small snapshot. */
const RESTORING_RATIO_MAX = 1.1;

const STORE_REMEDY = "delete keys or revoke leases, then compact";
const WATCHER_REMEDY = "close unused watchers, use another member";

export interface MemoryGuardOptions extends PeerMemoryOptions {
  readonly memberId: bigint;
  readonly name: string;
  /** Without a meter, the member heeds only its peers. */
  readonly meter: MemoryMeter | undefined;
  readonly watches: Pick<WatchableStore, "watcherBytes" | "evict">;
  readonly log: Log;
}

export class MemoryGuard implements MemoryPressure {
  readonly #options: MemoryGuardOptions;
  readonly #peers: PeerMemory;
  readonly #rejected = { write: 0, watch: 0 };
  #own: MemoryReport;
  #writeError: string | undefined;
  #watchError: string | undefined;
  #bytesToEvict = 0;
  /** The meter includes the canceled watchers until it has made this many measurements. */
  #evictedUntil = 0;
  /** Watchers count as the cause of a high usage until the meter has made this many measurements. */
  #watchersUntil = 0;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    this.#peers = new PeerMemory(options);
    this.#own = { id: formatId(options.memberId), level: "ok" };
  }

  get isNearlyExhausted(): boolean {
    return this.#own.level !== "ok" || [...this.#peers.reports].length > 0;
  }

  get shortage(): MemoryPressure["shortage"] {
    const { meter } = this.#options;
    if (meter === undefined || !this.isNearlyExhausted) return undefined;
    return { budgetBytes: meter.tightest.budgetBytes, isExhausted: this.#writeError !== undefined };
  }

  /** Present only while this member is short of memory. */
  get details(): MemoryDetails | undefined {
    const { meter, watches } = this.#options;
    const rejectsWatchers = this.#watchError !== undefined;
    if (meter === undefined || (this.#own.level === "ok" && !rejectsWatchers)) return undefined;
    const rejectsWrites = this.#own.level === "exhausted";
    const { watcherBytes } = watches;
    return { ...meter.tightest, watcherBytes, rejectsWrites, rejectsWatchers };
  }

  /** Throws if a member has no memory for more keys, versions or leases. */
  checkWrite(): void {
    if (this.#writeError === undefined) return;
    this.#rejected.write++;
    throw exhausted(this.#writeError);
  }

  /** Throws if this member has no memory for more watchers. */
  checkWatch(): void {
    if (this.#watchError === undefined) return;
    this.#rejected.watch++;
    throw exhausted(this.#watchError);
  }

  /** Throws if a deletion does not fit. It would end every member, and again whenever they replay it. */
  checkDeletion({ keys, heapBytes, totalBytes }: DeletionSize): void {
    const { meter, name } = this.#options;
    if (meter === undefined) return;
    const fraction = Math.min(
      meter.spareBytes("heap") / heapBytes,
      meter.spareBytes("process") / totalBytes,
    );
    if (fraction >= 1) return;
    this.#rejected.write++;
    // The advice leaves room for the garbage of one part while the next is deleted.
    const advised = Math.max(1, Math.floor((keys * fraction) / 4));
    throw exhausted(
      `kvorum: not enough memory: member ${quote(name)} cannot delete ${keys} keys in one revision; delete ranges of up to ${advised} keys`,
    );
  }

  /** Throws once the index of a live restore no longer fits beside the current one. */
  checkSecondIndex(): void {
    const { meter } = this.#options;
    if (meter === undefined || meter.ratio < RESTORING_RATIO_MAX) return;
    throw exhausted(this.#describe(meter.tightest, "restore the snapshot offline"));
  }

  exchange(report: MemoryReport): MemoryReport {
    this.#peers.receive(report);
    this.#updateWriteError();
    return this.#own;
  }

  tick(nowMs: number): void {
    const { meter } = this.#options;
    if (meter !== undefined) {
      meter.tick(nowMs, this.#watchError !== undefined);
      this.#judge(meter);
    }
    this.#peers.tick(nowMs, this.#own);
    this.#updateWriteError();
  }

  metrics(): MetricFamily[] {
    const { meter } = this.#options;
    const usages = meter === undefined ? [] : [meter.usage("heap"), meter.usage("process")];
    const byKind = (field: "neededBytes" | "budgetBytes") =>
      usages.map((usage) => [labels({ kind: usage.kind }), usage[field]] as const);
    const byRequest = (write: number, watch: number) =>
      Object.entries({ write, watch }).map(([request, n]) => [labels({ request }), n] as const);
    return [
      gauge(
        "kvorum_memory_needed_bytes",
        "Memory in use by the heap or the whole process. Below 80% of the budget, it includes garbage.",
        byKind("neededBytes"),
      ),
      gauge(
        "kvorum_memory_budget_bytes",
        "The value of kvorum_memory_needed_bytes at which writes and new watchers are rejected.",
        byKind("budgetBytes"),
      ),
      gauge(
        "kvorum_memory_rejecting",
        "1 while this member rejects writes or new watchers, because it or a peer is short of memory.",
        byRequest(Number(this.#writeError !== undefined), Number(this.#watchError !== undefined)),
      ),
      counter(
        "kvorum_memory_rejections_total",
        "The total number of requests rejected for lack of memory.",
        byRequest(this.#rejected.write, this.#rejected.watch),
      ),
    ];
  }

  #judge(meter: MemoryMeter): void {
    const { ratio, tightest: usage } = meter;
    const { watcherBytes } = this.#options.watches;
    const watcherRatio = watcherBytes / usage.budgetBytes;
    const hasManyWatchers = watcherRatio >= WATCHER_RATIO_MAX;
    const isEvicting = this.#evict(meter, hasManyWatchers);
    const { level } = this.#own;
    const isExhausted = !isEvicting && reaches(ratio, 1, level === "exhausted");
    // A compaction would not free the memory of watchers, including those that are closed but not yet collected.
    const wasRejecting = this.#watchError !== undefined;
    const isHigh = reaches(ratio, WARNING_RATIO, level !== "ok" || wasRejecting);
    if (isHigh && hasManyWatchers) this.#watchersUntil = meter.measurements + 2;
    const isLocal = isHigh && meter.measurements < this.#watchersUntil;
    this.#setLevel(isExhausted ? "exhausted" : isHigh && !isLocal ? "low" : "ok", usage);
    const heap = meter.usage("heap");
    const isFlooded = watcherBytes >= heap.budgetBytes * WATCHER_RATIO_LIMIT;
    const rejectsWatchers = isLocal || isFlooded;
    this.#watchError =
      this.#own.error ??
      (rejectsWatchers ? this.#describe(isFlooded ? heap : usage, WATCHER_REMEDY) : undefined);
    if (rejectsWatchers && !wasRejecting) {
      this.#options.log.warn("rejecting new watchers", { reason: this.#watchError });
    }
  }

  /** Returns true until the effect of the cancellations is known. */
  #evict(meter: MemoryMeter, hasManyWatchers: boolean): boolean {
    const { watches, log } = this.#options;
    if (hasManyWatchers && meter.ratio >= 1 && meter.measurements >= this.#evictedUntil) {
      this.#bytesToEvict = (meter.ratio - CANCEL_TO_RATIO) * meter.tightest.budgetBytes;
      log.warn("canceling watchers of the largest streams to free memory", {
        "watcher-bytes": watches.watcherBytes,
        remedy: 'find the client that leaks them with "kvorumctl top --sort watchers"',
      });
    }
    if (this.#bytesToEvict > 0) {
      const reason = exhausted(this.#describe(meter.tightest, WATCHER_REMEDY)).toRpcString();
      const freed = watches.evict(this.#bytesToEvict, reason);
      this.#bytesToEvict = freed === 0 ? 0 : this.#bytesToEvict - freed;
      // The collection that ends next may have started before these cancellations.
      this.#evictedUntil = meter.measurements + 2;
    }
    return meter.measurements < this.#evictedUntil && meter.ratio < EVICTING_RATIO_MAX;
  }

  #setLevel(level: MemoryReport["level"], usage: MemoryUsage): void {
    const { id, level: before } = this.#own;
    if (level === before) return;
    const reason = this.#describe(usage, STORE_REMEDY);
    this.#own = { id, level, ...(level === "exhausted" && { error: reason }) };
    if (level !== "low" || before !== "ok") return;
    this.#options.log.warn("memory is running low; writes are rejected at the budget", {
      "needed-bytes": usage.neededBytes,
      "budget-bytes": usage.budgetBytes,
      reason,
    });
  }

  #updateWriteError(): void {
    let { error } = this.#own;
    for (const report of this.#peers.reports) error ??= report.error;
    if (error === this.#writeError) return;
    this.#writeError = error;
    const { log } = this.#options;
    if (error === undefined) log.info("memory is available again; accepting writes");
    else log.warn("rejecting puts and lease grants", { reason: error });
  }

  #describe({ kind, limitBytes }: MemoryUsage, remedy: string): string {
    const limit = `${kind === "heap" ? "heap" : "memory"} limit of ${Math.round(limitBytes / MIB)} MiB`;
    const raise =
      kind === "heap" ? "a larger heap (--max-old-space-size in NODE_OPTIONS)" : "more memory";
    return `kvorum: not enough memory: member ${quote(this.#options.name)} is near its ${limit}; ${remedy}, or restart it with ${raise}`;
  }
}

function reaches(ratio: number, threshold: number, hadReached: boolean): boolean {
  return ratio >= (hadReached ? threshold - HYSTERESIS : threshold);
}

/** Clients know this code from a full quota: nothing was written, and they do not retry at once. */
function exhausted(message: string): EtcdError {
  return new EtcdError(GrpcCode.ResourceExhausted, message);
}
