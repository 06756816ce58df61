/** Implements the CLI's operations on an archive. */
import { createHash } from "node:crypto";
import type { RecordedBackupSettings } from "@kvorum/proto";
import { formatDurationMs } from "@kvorum/proto/go";
import { NONE_VALUE } from "../../../config/backup-values.ts";
import { ArchiveError, BadObjectError } from "../../../store/archive/archive-error.ts";
import { Branches, findBranch } from "../../../store/archive/branches.ts";
import {
  Catalog,
  findTimeline,
  type Timeline,
  withoutObjects,
} from "../../../store/archive/catalog.ts";
import type { Findings } from "../../../store/archive/layout.ts";
import {
  planRestore,
  type RestorePlan,
  type RestoreTarget,
} from "../../../store/archive/restore-plan.ts";
import { checkIdentity } from "../../../store/archive/snapshot-objects.ts";
import { contiguousLogs, latest } from "../../../store/archive/spans.ts";
import { summarize, type TimelineSummary } from "../../../store/archive/summary.ts";
import { recordVerification } from "../../../store/archive/verifications.ts";
import { createPrivateDirectory } from "../../../base/env/private-directory.ts";
import { stayAlive } from "../../../base/env/stay-alive.ts";
import { toError } from "../../../base/lib/error-code.ts";
import {
  restoreMember,
  type RestoreSource,
  type StoreContents,
} from "../../../member/snapshot-restore/restore.ts";
import type {
  ArchiveProgress,
  DataDirOptions,
  PlannedPrune,
  PlannedRestore,
  PruneOptions,
  ReplayOptions,
  RestoredPoint,
  RestoredState,
  TimelineVerification,
  VerifyOptions,
} from "./api.ts";
import { ClockCheck } from "./clock-check.ts";
import { planPrune } from "./plan-prune.ts";
import { type ArchiveSource, openArchivedSnapshot, replayLog } from "./replay.ts";
import type { ReplayedStore } from "./replayed-store.ts";
import { createStoreDirectory, toRestoredState } from "./restored-state.ts";
import { type Chain, findChains, verifyTimeline } from "./verify-timeline.ts";

interface LatestSettings {
  readonly settings: RecordedBackupSettings;
  /** True if they come from the plan's own snapshot, so that a change in the replayed log is newer. */
  readonly precedesReplay: boolean;
}

/**
 * Returns the backup settings of the newest snapshot that the restored timeline's cluster wrote. Those of the restored
 * point could predate the encryption, or name a key that has been replaced.
 */
function findLatestSettings(
  all: readonly Timeline[],
  { timeline, snapshot }: RestorePlan,
  url: string,
): LatestSettings {
  const branch = all
    .map((head) => findBranch(head, all).timelines)
    .filter((timelines) => timelines.some(({ id }) => id === timeline.id))
    .toSorted((a, b) => a.length - b.length)
    .at(-1);
  const newest = branch?.flatMap(({ snapshots }) => snapshots).at(-1) ?? snapshot;
  const recipients = newest.recipients.join() || NONE_VALUE;
  return {
    settings: { "backup-to": url, ...newest.settings, "backup-recipients": recipients },
    precedesReplay: newest.name === snapshot.name,
  };
}

type ReplayPlan = RestorePlan & LatestSettings;

interface Replayed {
  readonly store: ReplayedStore;
  readonly point: RestoredPoint;
  /** The last entry that was applied. */
  readonly index: number;
  readonly comparedHashes: number;
}

function totalBytes(objects: readonly { readonly bytes: number }[]): number {
  return objects.reduce((sum, { bytes }) => sum + bytes, 0);
}

function countProgress({ advance }: ArchiveProgress, total: number): (bytes: number) => void {
  let done = 0;
  return (bytes) => {
    done += bytes;
    advance(Math.min(done, total), total);
  };
}

export class ArchiveReader {
  readonly url: string;
  readonly #source: ArchiveSource;
  readonly #catalog: Catalog;
  readonly #closed = Promise.withResolvers<void>();

  constructor(source: ArchiveSource) {
    this.url = source.store.url;
    this.#source = source;
    this.#catalog = new Catalog(source.store);
    // A backoff between retries is a timer, which would not keep the process alive.
    void stayAlive(this.#closed.promise);
  }

  /** Oldest first. Rejects if the location holds no archive. */
  async timelines(): Promise<TimelineSummary[]> {
    return summarize(await this.#list());
  }

  /** Also rejects if the snapshot is encrypted and no identity matches. A preview may have no identity at all. */
  async plan(
    requested: RestoreTarget,
    options: { readonly isPreview?: boolean } = {},
  ): Promise<PlannedRestore> {
    const timelines = await this.#list();
    const { timeline, target, snapshot, logs, before, after } = planRestore(timelines, requested);
    const { decryptor } = this.#source;
    const lacksIdentity = decryptor === undefined && snapshot.recipients.length > 0;
    if (!(lacksIdentity && options.isPreview)) checkIdentity(snapshot, decryptor);
    const lineage = timeline.manifest?.lineage ?? "";
    const highestRevision = timelines
      .filter((other) => other === timeline || other.manifest?.lineage === lineage)
      .flatMap((related) => [...related.snapshots, ...related.logs])
      .reduce((highest, { revision }) => Math.max(highest, revision), 0);
    return {
      target,
      timeline: timeline.id,
      lineage,
      snapshot: { revision: snapshot.revision, timeMs: snapshot.timeMs, bytes: snapshot.bytes },
      logObjects: logs.length,
      logBytes: totalBytes(logs),
      revisionMin: target.revision ?? before.revision,
      revisionMax: target.revision ?? after.revision,
      highestRevision,
      ...(lacksIdentity && { lacksIdentity }),
      isSuspect:
        timeline.verifications.findLast(({ method }) => method === "replay")?.hasPassed === false,
    };
  }

  /** Builds a member's data directory. A failure leaves nothing behind, as with `restoreSnapshot`. */
  async restoreDataDir(planned: PlannedRestore, options: DataDirOptions): Promise<RestoredPoint> {
    const { point } = await restoreMember(this.restoreSource(planned, options), {
      ...options,
      tls: { kind: "unknown" },
      revision:
        options.autoBump === true
          ? { kind: "provisional" }
          : { kind: "at-least", revision: options.newRevision },
    });
    return point;
  }

  restoreSource(
    { target, highestRevision }: PlannedRestore,
    options: ReplayOptions & Pick<DataDirOptions, "inspect">,
  ): RestoreSource<StoreContents & { readonly point: RestoredPoint }> {
    const { deps } = this.#source;
    const load = (directory: string) =>
      this.#withFallback(target, options, async (plan, excluded) => {
        // An earlier attempt may have left files.
        await deps.env.fs.remove(directory);
        await createPrivateDirectory(deps.env.fs, directory);
        const replayed = await this.#replay(plan, excluded, directory, options);
        const { store, point, index, comparedHashes } = replayed;
        try {
          const { security } = store;
          await store.finish();
          if (options.inspect !== undefined) {
            const { chunks } = await store.openSnapshot();
            await options.inspect({ chunks, comparedHashes, badObjects: [...excluded] });
          }
          const digest = createHash("sha256").update(`${point.timeline} ${index}`).digest();
          return { digest, revision: point.revision, highestRevision, security, point };
        } finally {
          await store.close();
        }
      });
    return { deps, name: this.url, load };
  }

  load({ target }: PlannedRestore, options: ReplayOptions): Promise<RestoredState> {
    const { deps } = this.#source;
    return this.#withFallback(target, options, async (plan, excluded) => {
      const directory = await createStoreDirectory(deps, options.workDirectory);
      try {
        const { store, point } = await this.#replay(plan, excluded, directory, options);
        return toRestoredState(store, point);
      } catch (error) {
        await deps.env.fs.remove(directory);
        throw error;
      }
    });
  }

  /** Replays the archive and records the outcome in it. If it is read-only, a warning says so. */
  async verify(options: VerifyOptions): Promise<TimelineVerification[]> {
    const { timeline: id, isLatestOnly, workDirectory } = options;
    const all = await this.#list();
    const branches = new Branches(all);
    const selected =
      id === undefined
        ? all.filter((timeline) => !isLatestOnly || branches.isCurrent(timeline))
        : [findTimeline(all, id)];
    const selectChains = (timeline: Timeline): Chain[] =>
      findChains(timeline).slice(isLatestOnly ? -1 : 0);
    const objects = selected
      .flatMap(selectChains)
      .flatMap(({ snapshot, logs }) => [snapshot, ...logs]);
    const onRead = countProgress(options, totalBytes(objects));
    const results: TimelineVerification[] = [];
    for (const listed of selected) {
      const corrupt = new Set<string>();
      const check = async (
        timeline: Timeline,
      ): Promise<[TimelineVerification, Chain | undefined]> => {
        const chains = selectChains(timeline);
        const parts = { timeline, chains, isLatestOnly, workDirectory, onRead, corrupt };
        return [await verifyTimeline(this.#source, parts), chains.at(-1)];
      };
      let [result, last] = await check(listed);
      if (result.problems.length > 0) {
        // The archiver may have pruned the oldest snapshot during the check.
        const relisted = await this.#catalog.timeline(listed.id);
        const isPruned = relisted.snapshots[0]?.name !== listed.snapshots[0]?.name;
        if (isPruned) [result, last] = await check(relisted);
      }
      const findings = { problems: result.problems, corrupt: [...corrupt] };
      // A timeline that only awaits its first snapshot is not damaged.
      if (last !== undefined || result.problems.length > 0) {
        await this.#record(listed, last, findings, options).catch((error: unknown) =>
          options.warn(`the result was not recorded: ${toError(error).message}`),
        );
      }
      if (last === undefined && (id !== undefined || branches.isCurrent(listed))) {
        result = { ...result, problems: [...result.problems, "there is no full snapshot"] };
      }
      results.push(result);
    }
    return results;
  }

  async planPrune(options: PruneOptions): Promise<PlannedPrune> {
    return planPrune(this.#source, await this.#list(), options);
  }

  close(): void {
    this.#source.store.close();
    this.#closed.resolve();
  }

  async #list(): Promise<Timeline[]> {
    const timelines = await this.#catalog.timelines();
    if (timelines.length > 0) return timelines;
    throw new ArchiveError(
      `${this.url} holds no backups; use the URL from the members' --backup-to`,
    );
  }

  /** After a missing or corrupt object, tries again without it. An older snapshot may lead to the same point. */
  async #withFallback<T>(
    target: RestoreTarget,
    { warn }: ArchiveProgress,
    restore: (plan: ReplayPlan, excluded: ReadonlySet<string>) => Promise<T>,
  ): Promise<T> {
    const excluded = new Set<string>();
    const causes: string[] = [];
    for (;;) {
      const listed = await this.#list();
      const timelines = listed.map((timeline) => withoutObjects(timeline, excluded));
      const plan = planRestore(timelines, target, causes[0]);
      try {
        const result = await restore(
          { ...plan, ...findLatestSettings(listed, plan, this.url) },
          excluded,
        );
        for (const cause of causes) warn(`${cause}; restored from other objects`);
        return result;
      } catch (error) {
        if (!(error instanceof BadObjectError) || excluded.has(error.objectName)) throw error;
        excluded.add(error.objectName);
        causes.push(error.message);
      }
    }
  }

  async #replay(
    plan: ReplayPlan,
    excluded: ReadonlySet<string>,
    directory: string,
    options: ReplayOptions & Pick<DataDirOptions, "inspect">,
  ): Promise<Replayed> {
    const { timeline, target, snapshot, after } = plan;
    const onRead = countProgress(options, totalBytes([snapshot, ...plan.logs]));
    // An object's time does not bound the entries after it, so only the requests' own times can end the replay.
    const clocks = target.timeMs === undefined ? undefined : new ClockCheck(plan, target.timeMs);
    const logs = clocks === undefined ? plan.logs : contiguousLogs(timeline.logs, snapshot.index);
    const lastIndex = clocks === undefined ? after.index : latest(after, logs).index;
    const placement = { directory, workDirectory: options.workDirectory, onRead };
    const store = await openArchivedSnapshot(this.#source, snapshot, placement);
    try {
      const initialSettings = JSON.stringify(store.backupSettings);
      const range = { logs, afterIndex: snapshot.index, lastIndex, clocks, excluded, onRead };
      const result = await replayLog(this.#source, store, {
        ...target,
        ...range,
        afterStamp: snapshot.stamp,
        comparesHashes: options.inspect !== undefined,
        timeline: timeline.id,
      });
      const skewMs = clocks?.measureSkewMs() ?? 0;
      if (skewMs > 0) {
        options.warn(
          `the members' clocks differed by ${formatDurationMs(skewMs)} at that time; ` +
            "check the result, or restore to a revision",
        );
      }
      store.recordSource(timeline.id);
      const hasNewerSettings =
        plan.precedesReplay &&
        store.backupSettings !== undefined &&
        JSON.stringify(store.backupSettings) !== initialSettings;
      if (!hasNewerSettings) store.recordBackupSettings(plan.settings);
      const { revision, keys, backupSettings } = store;
      const timeMs = result.timeMs || snapshot.timeMs;
      const point = {
        timeline: timeline.id,
        revision,
        timeMs,
        keys,
        replayedEntries: result.entries,
        backupSettings,
      };
      return { store, point, index: result.index, comparedHashes: result.comparedHashes };
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  async #record(
    timeline: Timeline,
    last: Chain | undefined,
    { problems, corrupt }: Required<Pick<Findings, "problems" | "corrupt">>,
    { isLatestOnly }: VerifyOptions,
  ): Promise<void> {
    const { store, deps } = this.#source;
    const chain = last === undefined ? [] : [last.snapshot, ...last.logs];
    const read = new Set((isLatestOnly ? chain : timeline.objects).map(({ name }) => name));
    // This record replaces the earlier findings, including those that were made during the verification.
    const known = (await this.#catalog.timeline(timeline.id)).corrupt;
    const verification = {
      timeMs: Math.floor(deps.env.clock.wallMs()),
      method: "replay",
      hasPassed: problems.length === 0,
      snapshotIndex: last?.snapshot.index ?? 0,
      lastIndex: last?.lastIndex ?? 0,
    } as const;
    await recordVerification(store, timeline, verification, {
      problems,
      corrupt: [...corrupt, ...[...known].filter((name) => !read.has(name))],
    });
  }
}
