/**
 * Compares a survivor's log with the backup archive, which holds only committed entries. Those that the survivor lacks
 * can be appended to its log, where they yield the revisions that clients have seen.
 */
import { ArchiveError } from "../../../store/archive/archive-error.ts";
import { Branches } from "../../../store/archive/branches.ts";
import { Catalog, type Timeline } from "../../../store/archive/catalog.ts";
import { logDirectory, type LogObject } from "../../../store/archive/layout.ts";
import type { Position } from "../../../store/state/checkpoint-position.ts";
import { FrameDecoder } from "../../../store/archive/log-frame.ts";
import { LogObjects } from "../../../store/archive/log-objects.ts";
import { readLog } from "../../../store/archive/log-reader.ts";
import { contiguousLogs, latest } from "../../../store/archive/spans.ts";
import { stayAlive } from "../../../base/env/stay-alive.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { toArchivedEntry } from "../../../store/archive/archived-entries.ts";
import type { RecoveredEntries } from "../force-new-cluster.ts";
import { peekRequestKind } from "../../../store/state/raft-request.ts";
import { formatId } from "../../../store/membership/member.ts";
import { EMPTY_BYTES } from "../../../consensus/raft/messages.ts";
import type { ArchiveSource } from "../../backup/restore/replay.ts";
import type { Survivor } from "./survivor.ts";

export interface ArchiveComparison {
  /**
   * - `none`: the survivor knows of no archive. `skipped`: none was read. `unreachable`: it cannot be listed.
   * - `current`: the survivor lacks none of its writes. `recoverable`: the missing writes can be appended.
   * - `ahead`: they cannot. `diverged`: the two hold different committed entries.
   */
  readonly state:
    | "none"
    | "skipped"
    | "unreachable"
    | "current"
    | "recoverable"
    | "ahead"
    | "diverged";
  readonly url?: string;
  /** The timeline with the newest data, and its last revision. */
  readonly timeline?: string;
  readonly revision?: number;
  /** Exact if `recoverable`. If `ahead`, the number of revisions beyond the survivor's applied one. */
  readonly missingWrites?: number;
  readonly reason?: string;
  /** True if restoring the timeline needs an identity. */
  readonly encrypted?: boolean;
  /** The cluster's timelines on other branches, as after reverted disks or a rehearsal. They were not compared. */
  readonly otherTimelines?: readonly string[];
}

export interface ArchivedWrites {
  readonly comparison: ArchiveComparison;
  /** Set if `recoverable`. */
  readonly recovered?: RecoveredEntries;
}

/** The entries are held in memory, here and when the member starts. */
const RECOVERED_BYTES_MAX = 256 * 1024 * 1024;
/** The number of committed entries that are compared. Each has a unique request ID, so two histories never rejoin. */
const OVERLAP_ENTRIES = 1000;
const ORIGIN: Position = { index: 0, revision: 0, timeMs: 0 };

/** Never rejects. */
export async function compareWithArchive(
  source: ArchiveSource,
  survivor: Survivor,
): Promise<ArchivedWrites> {
  // A backoff between retries is a timer, which would not keep the process alive.
  return stayAlive(compare(source, survivor));
}

async function compare(source: ArchiveSource, survivor: Survivor): Promise<ArchivedWrites> {
  const { url } = source.store;
  let all: Timeline[];
  let related: Timeline[];
  try {
    all = await new Catalog(source.store).timelines();
    related = findTimelines(all, survivor);
  } catch (error) {
    return { comparison: { state: "unreachable", url, reason: toError(error).message } };
  }
  const timeline = related.at(-1)!;
  const { successor, others } = findOtherBranches(all, timeline, survivor);
  if (successor !== undefined) {
    const reason = `the cluster went on in timeline ${successor.id}`;
    const { revision } = endOf(successor);
    const found = { url, timeline: successor.id, revision, ...describeEncryption(successor) };
    return { comparison: { state: "diverged", ...found, reason } };
  }
  const { revision } = endOf(timeline);
  const found = {
    url,
    timeline: timeline.id,
    revision,
    ...describeEncryption(timeline),
    ...(others.length > 0 && { otherTimelines: others }),
  };
  try {
    if (related.length > 1 || survivor.archive.timeline === "") {
      throw new ArchiveError(`timeline ${timeline.id} began after the survivor's log ends`);
    }
    const recovered = await readMissing(source, timeline, survivor);
    if ("divergedIndex" in recovered) {
      const reason = `entry ${recovered.divergedIndex} differs`;
      return { comparison: { state: "diverged", ...found, reason } };
    }
    const missingWrites = recovered.entries.filter(isWrite).length;
    if (missingWrites > 0 && survivor.dropped !== undefined) {
      const reason = "they are among the dropped entries";
      return { comparison: { state: "ahead", ...found, missingWrites, reason } };
    }
    return missingWrites === 0
      ? { comparison: { state: "current", ...found, missingWrites } }
      : { comparison: { state: "recoverable", ...found, missingWrites }, recovered };
  } catch (error) {
    // The names of the objects still tell the revision.
    const isCovered = related.length === 1 && endOf(timeline).index <= committedIndex(survivor);
    const missingWrites = isCovered ? 0 : Math.max(0, revision - survivor.revision);
    const state = missingWrites === 0 ? "current" : "ahead";
    return { comparison: { state, ...found, missingWrites, reason: toError(error).message } };
  }
}

/** A successor started after the survivor's timeline had ended, whatever revision it has reached. */
function findOtherBranches(
  all: readonly Timeline[],
  timeline: Timeline,
  survivor: Survivor,
): { readonly successor: Timeline | undefined; readonly others: readonly string[] } {
  const branches = new Branches(all);
  const own = branches.of(timeline.id);
  const others = branches.all.filter(
    (branch) =>
      branch !== own &&
      branch.head.manifest?.clusterId === formatId(survivor.clusterId) &&
      startIndexOf(branch.head) < Infinity,
  );
  const successor = others.findLast((branch) => own && branches.predecessors(branch).includes(own));
  return { successor: successor?.head, others: others.map(({ head }) => head.id) };
}

function describeEncryption({ snapshots }: Timeline): Pick<ArchiveComparison, "encrypted"> {
  return snapshots.some(({ recipients }) => recipients.length > 0) ? { encrypted: true } : {};
}

function endOf({ snapshots, logs }: Timeline): Position {
  return latest(ORIGIN, [...snapshots, ...logs]);
}

/** The last entry before the oldest one that the timeline still holds. */
function startIndexOf({ snapshots, logs }: Timeline): number {
  return Math.min(snapshots[0]?.index ?? Infinity, (logs[0]?.first ?? Infinity) - 1);
}

/** The entry that started the timeline was committed, or the archive would not have it. */
function committedIndex({ log, archive }: Survivor): number {
  return Math.max(log.initialState().hardState.commit, archive.startIndex);
}

/** Returns the survivor's timeline, followed by those in which its cluster went on. Throws if there is none. */
function findTimelines(all: readonly Timeline[], survivor: Survivor): Timeline[] {
  const clusterId = formatId(survivor.clusterId);
  const own = all.filter(({ manifest }) => manifest?.clusterId === clusterId);
  const { timeline: id } = survivor.archive;
  let current = id === "" ? own.at(-1) : all.find((timeline) => timeline.id === id);
  if (current === undefined) throw new ArchiveError("it holds no backups of this cluster");
  const related = [current];
  for (;;) {
    const previous: Timeline = current;
    // A copy that was rescued for a rehearsal has the same parent, but the original went on beyond its start.
    current = own.findLast(
      (next) =>
        !related.includes(next) &&
        startIndexOf(next) < Infinity &&
        (next.manifest?.replaces === previous.id ||
          (next.manifest?.parent === previous.id &&
            startIndexOf(next) >= endOf(previous).index &&
            endOf(next).revision > endOf(previous).revision)),
    );
    if (current === undefined) return related;
    // The survivor has the live restore that started it, but has not applied it.
    const isLogged = startIndexOf(current) <= committedIndex(survivor);
    if (isLogged && current.manifest?.replaces === previous.id) related.length = 0;
    related.push(current);
  }
}

/** The archiver's reports are stored in part, and must not be applied again. */
function withoutReport(data: Uint8Array | undefined): Uint8Array {
  return data === undefined || peekRequestKind(data) === "backup" ? EMPTY_BYTES : data;
}

function isWrite(data: Uint8Array): boolean {
  return data.length > 0 && peekRequestKind(data) !== "leaseCheckpoint";
}

/** Returns the entries from the first one that the survivor lacks. Throws if the archive cannot supply them all. */
async function readMissing(
  source: ArchiveSource,
  timeline: Timeline,
  survivor: Survivor,
): Promise<RecoveredEntries | { readonly divergedIndex: number }> {
  const { log } = survivor;
  const committed = committedIndex(survivor);
  const lastIndex = endOf(timeline).index;
  const shared = Math.min(committed, lastIndex);
  const reaches = (logs: readonly LogObject[]): boolean => latest(ORIGIN, logs).index >= lastIndex;
  const needed = contiguousLogs(timeline.logs, shared);
  if (lastIndex > committed && !reaches(needed)) {
    throw new ArchiveError("its log does not continue the survivor's without a gap");
  }
  const oldest = Math.max(shared - OVERLAP_ENTRIES, log.firstIndex() - 1);
  const start = (timeline.logs.find(({ index }) => index > oldest)?.first ?? 0) - 1;
  const afterIndex =
    [start, shared]
      .map((index) => Math.max(index, oldest))
      .find((index) => reaches(contiguousLogs(timeline.logs, index))) ?? lastIndex;
  const entries: Uint8Array[] = [];
  let [first, bytes] = [log.lastIndex() + 1, 0];
  for await (const [index, data] of readEntries(source, timeline, afterIndex, lastIndex)) {
    if (index < first) {
      const own = withoutReport(toArchivedEntry(log.entries(index, index + 1, Infinity)[0]!)?.data);
      if (Buffer.compare(own, data) === 0) continue;
      if (index <= committed) return { divergedIndex: index };
      // A later leader overwrote the rest of the survivor's log.
      first = index;
    }
    if (data.length > 0 && peekRequestKind(data) === undefined) {
      throw new ArchiveError("its log was written by a later release; upgrade kvorumctl");
    }
    bytes += data.length;
    if (bytes > RECOVERED_BYTES_MAX) {
      throw new ArchiveError(`they exceed ${RECOVERED_BYTES_MAX / 1024 ** 2} MiB`);
    }
    entries.push(data);
  }
  return { first, entries };
}

/** Yields every index of the range. The entries that the archive omits are empty. */
async function* readEntries(
  { deps, store, decryptor }: ArchiveSource,
  { id, logs }: Timeline,
  afterIndex: number,
  lastIndex: number,
): AsyncGenerator<readonly [index: number, data: Uint8Array]> {
  const frames = readLog({
    timeline: id,
    objects: new LogObjects(store, logDirectory(id), deps.env.clock),
    decoder: new FrameDecoder(decryptor),
    logs: contiguousLogs(logs, afterIndex),
    afterIndex,
    lastIndex,
    excluded: new Set(),
    onRead: () => undefined,
  });
  let index = afterIndex;
  for await (const frame of frames) {
    const byIndex = new Map(frame.entries.map((entry) => [entry.index, entry.data]));
    while (index < Math.min(frame.index, lastIndex)) {
      yield [++index, withoutReport(byIndex.get(index))];
    }
  }
}
