/**
 * Automatic compaction (`--auto-compaction-mode`, `--auto-compaction-retention`), as in etcd. Only the leader
 * proposes compactions.
 *
 * - `periodic` retains the revisions of the last `periodMs`. The interval is one period, capped at an hour.
 *   The current revision is sampled ten times per interval, and once per interval the store is compacted to
 *   the sample from one period ago.
 * - `revision` retains the last `revisions` revisions, and compacts every five minutes.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MEMBER } from "../../auth/caller.ts";
import type { Log } from "../../env/env.ts";
import type { Proposals } from "../log/proposals.ts";
import type { AutoCompaction } from "../../lib/auto-compaction.ts";

export interface AutoCompactorOptions {
  /** A function, because a cluster setting can change the policy at run time. */
  readonly compaction: () => AutoCompaction;
  readonly isLeader: () => boolean;
  readonly currentRevision: () => number;
  readonly proposals: Pick<Proposals, "submit">;
  readonly log: Log;
}

const HOUR_MS = 3_600_000;
const REVISION_INTERVAL_MS = 5 * 60_000;
const SAMPLES_PER_INTERVAL = 10;

export class AutoCompactor {
  readonly #options: AutoCompactorOptions;
  #compaction: AutoCompaction;
  /** Sampled revisions, oldest first. The oldest is one period old. */
  #samples: number[] = [];
  #nextSampleMs: number | undefined;
  #nextCompactionMs = 0;
  #lastRevision = 0;

  constructor(options: AutoCompactorOptions) {
    this.#options = options;
    this.#compaction = options.compaction();
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    this.#updatePolicy(this.#options.compaction());
    const compaction = this.#compaction;
    if (compaction.mode === "off") return;
    if (this.#nextSampleMs === undefined) this.#start(nowMs);
    if (nowMs < (this.#nextSampleMs ?? 0)) return;
    if (compaction.mode === "revision") {
      this.#nextSampleMs = nowMs + this.#intervalMs;
      this.#compact(this.#options.currentRevision() - compaction.revisions);
    } else {
      this.#nextSampleMs = nowMs + this.#sampleMs;
      this.#sample(compaction.periodMs);
      if (nowMs < this.#nextCompactionMs) return;
      this.#nextCompactionMs = nowMs + this.#intervalMs;
      this.#compact(this.#samples[0] ?? 0);
    }
  }

  /** If the policy has changed, restarts the schedule as if the process had just started. */
  #updatePolicy(compaction: AutoCompaction): void {
    if (compaction === this.#compaction) return;
    const isSame = JSON.stringify(compaction) === JSON.stringify(this.#compaction);
    this.#compaction = compaction;
    if (isSame) return;
    this.#samples = [];
    this.#nextSampleMs = undefined;
  }

  get #intervalMs(): number {
    const compaction = this.#compaction;
    return compaction.mode === "periodic"
      ? Math.min(compaction.periodMs, HOUR_MS)
      : REVISION_INTERVAL_MS;
  }

  get #sampleMs(): number {
    return this.#intervalMs / SAMPLES_PER_INTERVAL;
  }

  /** Retention is measured from now, because this process has no samples for earlier revisions. */
  #start(nowMs: number): void {
    const compaction = this.#compaction;
    const isPeriodic = compaction.mode === "periodic";
    this.#nextSampleMs = nowMs + (isPeriodic ? 0 : this.#intervalMs);
    this.#nextCompactionMs = nowMs + (isPeriodic ? compaction.periodMs : 0);
  }

  #sample(periodMs: number): void {
    this.#samples.push(this.#options.currentRevision());
    const samplesMax = Math.ceil(periodMs / this.#sampleMs) + 1;
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }

  #compact(revision: number): void {
    const { isLeader, proposals, log } = this.#options;
    if (!isLeader() || revision <= 0 || revision === this.#lastRevision) return;
    log.info("starting auto compaction", { revision });
    proposals.submit("compaction", { revision, physical: false }, MEMBER).then(
      () => {
        this.#lastRevision = revision;
        log.info("completed auto compaction", { revision });
      },
      (error: unknown) => {
        const isCompacted = error instanceof EtcdError && error.is(EtcdErrors.compacted);
        if (isCompacted) this.#lastRevision = revision;
        else log.warn("failed auto compaction", { revision, error });
      },
    );
  }
}
