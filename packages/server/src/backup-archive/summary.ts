/** Describes timelines by what can be restored from them, and tells which ones are current. */
import type { Timeline } from "./catalog.ts";
import type { Position, Verification } from "./layout.ts";
import { findHoles, findSpans, type Hole } from "./spans.ts";

export interface TimelineSummary {
  readonly id: string;
  /** These four are empty if the timeline's manifest is lost. */
  readonly lineage: string;
  readonly parent: string;
  readonly clusterId: string;
  readonly members: readonly string[];
  /** False if a later timeline took over. Several are current if a restored cluster ran beside the original. */
  readonly isCurrent: boolean;
  readonly isEncrypted: boolean;
  readonly bytes: number;
  /** Every revision and time from `start` to `end` can be restored. */
  readonly spans: readonly {
    readonly start: Position;
    readonly end: Position;
    readonly snapshots: number;
  }[];
  readonly holes: readonly Hole[];
  /** The newest verification by either method, and the newest by replay. */
  readonly lastVerification: Verification | undefined;
  readonly lastReplay: Verification | undefined;
  /** The corruption that is visible without downloading data. */
  readonly problems: readonly string[];
}

/** The time of the newest object. */
export function endMs({ manifest, snapshots, logs }: Timeline): number {
  const times = [manifest?.startMs, snapshots.at(-1)?.timeMs, logs.at(-1)?.timeMs];
  return Math.max(...times.map((timeMs) => timeMs ?? 0));
}

/** True unless a live restore ended the timeline, or another one of its lineage started after it had stopped. */
export function isCurrent(timeline: Timeline, all: readonly Timeline[]): boolean {
  const lineage = timeline.manifest?.lineage;
  return !all.some(({ id, manifest }) => {
    if (id === timeline.id || manifest === undefined) return false;
    const isLater = manifest.lineage === lineage && manifest.startMs > endMs(timeline);
    return isLater || manifest.replaces === timeline.id;
  });
}

/** A later check of the same chain supersedes the archiver's finding, and so does pruning it. */
function findReportedCorruption({ snapshots, verifications }: Timeline): string[] {
  return snapshots.flatMap(({ index, revision }) => {
    const last = verifications.findLast(({ snapshotIndex }) => snapshotIndex === index);
    if (last?.method !== "checksums" || last.hasPassed) return [];
    return [`an object from revision ${revision} on is corrupt; "backup verify" names it`];
  });
}

export function summarize(timelines: readonly Timeline[]): TimelineSummary[] {
  return timelines.map((timeline) => {
    const { id, manifest, snapshots, objects, verifications, problems } = timeline;
    const { lineage = "", parent = "", clusterId = "", members = [] } = manifest ?? {};
    const spans = findSpans(timeline).map(({ start, end, snapshots: covered }) => ({
      start,
      end,
      snapshots: covered.length,
    }));
    return {
      id,
      lineage,
      parent,
      clusterId,
      members,
      isCurrent: isCurrent(timeline, timelines),
      isEncrypted: snapshots.some(({ recipients }) => recipients.length > 0),
      bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0),
      spans,
      holes: findHoles(timeline),
      lastVerification: verifications.at(-1),
      lastReplay: verifications.findLast(({ method }) => method === "replay"),
      problems: [...problems.map(({ message }) => message), ...findReportedCorruption(timeline)],
    };
  });
}
