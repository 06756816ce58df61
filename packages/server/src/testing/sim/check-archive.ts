/** Compares the archive of a run with the committed log and the reference model. */
import { isDeepStrictEqual } from "node:util";
import { type BackupStatus, type KeyValue, RangeRequest } from "@kvorum/proto";
import { Catalog, type Timeline } from "../../store/archive/catalog.ts";
import { parseGapName, parseLogName } from "../../store/archive/layout.ts";
import { FrameDecoder, type LogBatch } from "../../store/archive/log-frame.ts";
import type { RestoreTarget } from "../../store/archive/restore-plan.ts";
import { findHoles, findSpans } from "../../store/archive/spans.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import type { Prng } from "../../base/lib/testing/prng.ts";
import { toArchivedEntry } from "../../store/archive/archived-entries.ts";
import { ArchiveReader } from "../../features/backup/restore/archive-reader.ts";
import { createRestoreDeps } from "../../member/snapshot-restore/testing/restore-host.ts";
import { MemoryEngines } from "../../store/storage/testing/memory-engine.ts";
import { formatKv } from "./checkers.ts";
import { type CommittedEntry, Violation } from "./commit-record.ts";
import { ALL_KEYS, type ReferenceModel } from "./reference-model.ts";
import { SimArchive } from "./sim-archive.ts";
import { SimTime } from "./sim-clock.ts";

export interface ArchiveCheck {
  readonly archive: SimArchive;
  readonly entries: readonly CommittedEntry[];
  readonly model: ReferenceModel;
  readonly prng: Prng;
  /** The status once the archiver had caught up; undefined if no member was left that could be the archiver. */
  readonly status: BackupStatus | undefined;
  readonly mayHaveGap: boolean;
}

const REPLAY = { workDirectory: "/", advance: () => {}, warn: () => {} };
const CHECK_MS = 3_600_000;

/** The cluster's time stands still during this check, because it runs on a clock of its own. */
export async function checkArchive(check: ArchiveCheck): Promise<void> {
  await checkWrittenObjects(check);
  const time = new SimTime();
  const clock = time.createClock();
  const { prng: random, archive } = check;
  const store = new SimArchive({ time, prng: random, objects: archive.objects }).connect(
    "checker",
    clock,
  );
  const fs = new MemoryFileSystem({ clock });
  const deps = createRestoreDeps({ clock, fs, random, log: silentLog }, new MemoryEngines(fs));
  const reader = new ArchiveReader({ deps, store, decryptor: undefined });
  const run = async (): Promise<void> => {
    const timelines = await new Catalog(store).timelines();
    for (const timeline of timelines) await checkRandomRevision(check, reader, timeline);
    if (check.status === undefined) return;
    checkGaps(check, check.status, timelines);
    for (const timeline of timelines) checkEndedTimeline(check, timeline, timelines);
    const revision = await checkRestore(check, reader, {});
    if (revision < check.status.progress!.restorableRevision) {
      throw new Violation(`the archive ends at revision ${revision}, before the reported one`);
    }
    const problems = (await reader.verify({ ...REPLAY, isLatestOnly: false })).flatMap(
      (verification) => verification.problems,
    );
    if (problems.length > 0) throw new Violation(`verification fails: ${problems.join("; ")}`);
  };
  await time.settle(run(), CHECK_MS).finally(() => reader.close());
}

/** All log objects match the committed log, so those that overlap also agree with one another. */
async function checkWrittenObjects(check: ArchiveCheck): Promise<void> {
  for (const [name, data] of check.archive.written) {
    if (parseLogName(name, data.length) === undefined) continue;
    for await (const frame of new FrameDecoder().decode(name, data)) checkFrame(check, name, frame);
  }
}

function checkFrame({ entries, model }: ArchiveCheck, name: string, frame: LogBatch): void {
  const { first, index, revision } = frame;
  const expected = entries
    .filter(({ entry }) => first <= entry.index && entry.index <= index)
    .flatMap(({ entry }) => toArchivedEntry(entry) ?? []);
  const format = (all: LogBatch["entries"]): string[] =>
    all.map((entry) => `${entry.index} ${Buffer.from(entry.data).toString("latin1")}`);
  const lastIndex = entries.at(-1)!.entry.index;
  if (index > lastIndex || !isDeepStrictEqual(format(frame.entries), format(expected))) {
    throw new Violation(`${name} differs from the committed entries ${first} to ${index}`);
  }
  if (model.restores.some((restore) => first <= restore.index && restore.index < index)) {
    throw new Violation(`${name} continues across a live restore`);
  }
  const restore = model.restores.find((candidate) => candidate.index === index);
  const actual = restore?.previousRevision ?? model.revisionAfter(index) ?? revision;
  if (revision !== actual) {
    throw new Violation(`${name} has revision ${revision} at entry ${index}, not ${actual}`);
  }
}

function checkGaps(
  { archive, mayHaveGap, model }: ArchiveCheck,
  { progress }: BackupStatus,
  timelines: readonly Timeline[],
): void {
  const { gapsTotal, lastGap } = progress!;
  const isRecorded = archive.written.some(([name]) => parseGapName(name)?.cause === "unavailable");
  const isFromRestores =
    gapsTotal <= model.restores.length && lastGap?.reason.includes("live restore") === true;
  if (gapsTotal > 0 && !isFromRestores && !(isRecorded && mayHaveGap)) {
    throw new Violation(`a gap after revision ${lastGap?.afterRevision}: ${lastGap?.reason}`);
  }
  for (const { cause, after } of timelines.flatMap(findHoles)) {
    if (cause === "missing" || (cause === "unavailable" && gapsTotal === 0)) {
      throw new Violation(`an unreported hole (${cause}) after entry ${after.index}`);
    }
  }
}

/** A timeline that a live restore ended must reach the last write before it, unless a gap explains why not. */
function checkEndedTimeline(
  { model }: ArchiveCheck,
  timeline: Timeline,
  all: readonly Timeline[],
): void {
  const successor = all.find(({ manifest }) => manifest?.replaces === timeline.id);
  const restore = model.restores.find(({ timelineId }) => timelineId === successor?.id);
  const end = findSpans(timeline).at(-1)?.end;
  if (restore === undefined || end === undefined || end.index === restore.index) return;
  if (end.index < restore.index && findHoles(timeline).at(-1)?.after.index === end.index) return;
  throw new Violation(
    `timeline ${timeline.id} ends at entry ${end.index}, but was replaced at ${restore.index}`,
  );
}

async function checkRandomRevision(
  check: ArchiveCheck,
  reader: ArchiveReader,
  timeline: Timeline,
): Promise<void> {
  for (const { start, end } of findSpans(timeline)) {
    const revision = start.revision + check.prng.nextInt(end.revision - start.revision + 1);
    const restored = await checkRestore(check, reader, { timeline: timeline.id, revision });
    if (restored !== revision) throw new Violation(`restored ${restored} instead of ${revision}`);
  }
}

/** Resolves to the restored revision. */
async function checkRestore(
  { model }: ArchiveCheck,
  reader: ArchiveReader,
  target: RestoreTarget,
): Promise<number> {
  const state = await reader.load(await reader.plan(target), REPLAY);
  const { revision } = state.point;
  const found: KeyValue[] = [];
  try {
    for await (const page of state.range(ALL_KEYS.key, ALL_KEYS.rangeEnd)) found.push(...page);
  } finally {
    await state[Symbol.asyncDispose]();
  }
  const actual = found.map(formatKv).join(" ");
  const expected = model.range(RangeRequest.create({ ...ALL_KEYS, revision }));
  if (actual === expected.map(formatKv).join(" ")) return revision;
  throw new Violation(`the archive restores revision ${revision} as [${actual}]`);
}
