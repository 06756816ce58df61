/**
 * Reads back what is new in a timeline, because a broken backup must not wait for a restore to be noticed. Then it
 * prunes and merges. Small objects are merged from memory, and only the result is read back.
 */
import { unpooled } from "@kvorum/proto";
import { BadObjectError } from "../../../store/archive/archive-error.ts";
import {
  type Catalog,
  type ListedPart,
  type Timeline,
  withoutObjects,
} from "../../../store/archive/catalog.ts";
import {
  type Findings,
  logDirectory,
  type LogObject,
  logPrefix,
  type SnapshotObject,
  timelineDirectory,
  type Verification,
} from "../../../store/archive/layout.ts";
import {
  isMissingObject,
  type LoadedObject,
  LogObjects,
  planMerges,
  SMALL_BYTES,
} from "../../../store/archive/log-objects.ts";
import {
  executePruning,
  findVerifiedSnapshot,
  planRetention,
  UPLOAD_AGE_MS_MAX,
} from "../../../store/archive/retention.ts";
import type { RunningClock } from "../../../store/archive/running-time.ts";
import { readStoredSnapshot } from "../../../store/archive/snapshot-objects.ts";
import { contiguousLogs } from "../../../store/archive/spans.ts";
import { describeDamage } from "../../../store/archive/summary.ts";
import { recordVerification } from "../../../store/archive/verifications.ts";
import type { Env } from "../../../base/env/env.ts";
import type { BackupTarget } from "../../../config/backup-target.ts";
import { loadBranch } from "./timeline-manifests.ts";

export interface ArchiveCleanerOptions {
  readonly env: Env;
  readonly target: BackupTarget;
  readonly timeline: string;
  readonly catalog: Catalog;
  readonly running: RunningClock;
  readonly onVerified: () => void;
  readonly onMerged: (object: LogObject) => void;
}

export interface CleaningResult {
  /** The part of the listing that the pass has left unchanged. Undefined if all must be listed again. */
  readonly unchanged?: ListedPart | undefined;
  readonly corrupt?: BadObjectError;
}

/** The interval for work that is rarely needed: recording a verification, and visiting ended timelines. */
const SLOW_INTERVAL_MS = 3_600_000;
/** Limits the objects that wait in memory for their merge. A pass is due when they reach half of it. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;
/** Charged besides an object's size, so that the number of tiny objects is limited too. */
const HELD_OVERHEAD_BYTES = 8192;

export class ArchiveCleaner {
  /** The log up to here has been read back. */
  verifiedIndex = 0;
  nextSlowMs = 0;
  /** The damage in the timelines that live restores have ended. */
  earlierDamage: string | undefined;
  readonly #options: ArchiveCleanerOptions;
  readonly #logs: LogObjects;
  /** By name, oldest first. */
  readonly #held = new Map<string, Buffer>();
  #heldBytes = 0;
  #isHeldBack = false;
  #isStopped = false;

  constructor(options: ArchiveCleanerOptions) {
    const { env, target, timeline } = options;
    this.#options = options;
    this.#logs = new LogObjects(target.store, logDirectory(timeline), env.clock);
  }

  /** Keeps an uploaded object for its merge. Returns true if this makes a pass due. */
  hold({ object, frames }: LoadedObject): boolean {
    if (object.bytes >= SMALL_BYTES || this.#held.has(object.name)) return false;
    const wasBelow = this.#heldBytes < HELD_BYTES_MAX / 2;
    this.#held.set(object.name, unpooled(frames));
    this.#heldBytes += frames.length + HELD_OVERHEAD_BYTES;
    for (const name of this.#held.keys()) {
      if (this.#heldBytes <= HELD_BYTES_MAX) break;
      this.#release(name);
    }
    return wasBelow && this.#heldBytes >= HELD_BYTES_MAX / 2;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Only objects after `mergeAfter` are merged, because a corrupt one before a gap would fail its merge forever. */
  async clean(listed: Timeline, mergeAfter: number): Promise<CleaningResult> {
    const { clock } = this.#options.env;
    const isSlowPass = clock.monotonicMs() >= this.nextSlowMs;
    if (isSlowPass) this.nextSlowMs = clock.monotonicMs() + SLOW_INTERVAL_MS;
    const plan = ({ logs, corrupt }: Timeline): LogObject[][] =>
      planMerges(logs.filter(({ first, name }) => first > mergeAfter && !corrupt.has(name)));
    try {
      const verified = await this.#verify(listed, new Set(plan(listed).flat()), isSlowPass);
      if (this.#isStopped) return {};
      const remaining = await this.#prune(verified, isSlowPass);
      const groups = plan(remaining);
      for (const group of groups) if (!this.#isStopped) await this.#merge(group);
      this.verifiedIndex = listed.logs.reduce((last, { index }) => Math.max(last, index), 0);
      this.#releaseSettled(listed);
      const changed = groups[0]?.[0] ?? listed.logs.at(-1);
      if (changed === undefined || remaining.logs.length < listed.logs.length) return {};
      return {
        unchanged: { objects: remaining.objects, through: logPrefix(listed.id, changed.first) },
      };
    } catch (error) {
      if (!(error instanceof BadObjectError)) throw error;
      // A missing object may have been merged or pruned since the listing. The next one tells.
      return isMissingObject(error) ? {} : { corrupt: error };
    }
  }

  async record(
    timeline: Timeline,
    outcome: Omit<Verification, "timeMs" | "method">,
    findings?: Findings,
  ): Promise<Timeline> {
    const { target, running } = this.#options;
    const verification = { timeMs: running.now.timeMs, method: "checksums", ...outcome } as const;
    const verifications = await recordVerification(target.store, timeline, verification, findings);
    return { ...timeline, verifications };
  }

  /** Skips the objects that are about to be merged. Returns the timeline with any verifications that this adds. */
  async #verify(
    listed: Timeline,
    merging: ReadonlySet<LogObject>,
    isSlowPass: boolean,
  ): Promise<Timeline> {
    const { snapshots, logs } = withoutObjects(listed, listed.corrupt);
    const newest = snapshots.at(-1)!;
    const verified = findVerifiedSnapshot(listed);
    let timeline = listed;
    for (const snapshot of snapshots.filter(({ index }) => index > (verified?.index ?? 0))) {
      await this.#readBack(snapshot);
      const { index } = snapshot;
      if (snapshot === newest) break;
      timeline = await this.record(timeline, {
        snapshotIndex: index,
        lastIndex: index,
        hasPassed: true,
      });
    }
    const chain = contiguousLogs(logs, newest.index);
    const unread = chain.filter(({ index }) => index > this.verifiedIndex);
    for await (const _loaded of this.#logs.readAll(unread.filter((each) => !merging.has(each)))) {
      if (this.#isStopped) return timeline;
    }
    this.#options.onVerified();
    if (verified?.index === newest.index && !isSlowPass) return timeline;
    const skipped = unread.find((object) => merging.has(object));
    const reached = skipped === undefined ? (chain.at(-1)?.index ?? 0) : skipped.first - 1;
    const lastIndex = Math.max(newest.index, reached);
    return this.record(timeline, { snapshotIndex: newest.index, lastIndex, hasPassed: true });
  }

  async #readBack(snapshot: SnapshotObject): Promise<void> {
    for await (const _chunk of readStoredSnapshot(this.#options.target.store, snapshot)) {
      if (this.#isStopped) throw new Error("the member is no longer the archiver");
    }
  }

  /**
   * Prunes only what this cluster wrote: its timeline, and those that its live restores ended. A cluster that was
   * restored for a trial therefore never deletes the original's backups.
   */
  async #prune(head: Timeline, isSlowPass: boolean): Promise<Timeline> {
    const { env, target, catalog, running } = this.#options;
    const { store, retention } = target;
    const timelines = isSlowPass ? await loadBranch(catalog, head) : [head];
    const end = running.now;
    const prunings = planRetention({ timelines, head, end }, retention, end.timeMs);
    for (const pruning of prunings) await executePruning(store, pruning);
    if (!this.#isHeldBack && prunings.some(({ isHeldBack }) => isHeldBack)) {
      this.#isHeldBack = true;
      env.log.warn(
        "keeping backups that have expired by the clock but not by the cluster's running time; " +
          "check the clock, unless the cluster was stopped",
      );
    }
    if (isSlowPass) {
      const ended = prunings.slice(0, -1).flatMap(({ remaining }) => remaining ?? []);
      this.earlierDamage = ended.flatMap((timeline) => describeDamage(timeline) ?? [])[0];
      await store.removeAbandonedUploads(
        timelineDirectory(head.id),
        end.timeMs - UPLOAD_AGE_MS_MAX,
      );
    }
    return prunings.at(-1)!.remaining!;
  }

  async #merge(group: readonly LogObject[]): Promise<void> {
    const merged = await this.#logs.merge(group, ({ name }) => this.#held.get(name));
    for (const { name } of group) this.#release(name);
    this.hold(merged);
    this.#options.onMerged(merged.object);
  }

  /** No later merge includes an object that precedes a large one. */
  #releaseSettled({ logs }: Timeline): void {
    const large = logs.findLast(({ bytes }) => bytes >= SMALL_BYTES);
    for (const name of this.#held.keys()) {
      if (large !== undefined && name < large.name) this.#release(name);
    }
  }

  #release(name: string): void {
    const frames = this.#held.get(name);
    if (frames !== undefined) this.#heldBytes -= frames.length + HELD_OVERHEAD_BYTES;
    this.#held.delete(name);
  }
}
