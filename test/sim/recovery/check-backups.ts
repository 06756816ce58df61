/** Restores from a copy of the archive, and compares the results with the trace. */
import type { KeyValue } from "@kvorum/proto";
import { ArchiveError } from "../../../packages/server/src/store/archive/archive-error.ts";
import { MemoryFileSystem } from "../../../packages/server/src/base/env/testing/memory-file-system.ts";
import { silentLog } from "../../../packages/server/src/base/env/testing/silent-log.ts";
import { ArchiveReader } from "../../../packages/server/src/features/backup/restore/archive-reader.ts";
import { createRestoreDeps } from "../../../packages/server/src/member/snapshot-restore/testing/restore-host.ts";
import { MemoryEngines } from "../../../packages/server/src/store/storage/testing/memory-engine.ts";
import { ALL_KEYS } from "../../../packages/server/src/testing/sim/reference-model.ts";
import { SimArchive } from "../../../packages/server/src/testing/sim/sim-archive.ts";
import { SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import type { RestorablePoint } from "./archives.ts";
import { toState } from "./trace.ts";
import type { World } from "./world.ts";

const REPLAY = { workDirectory: "/", advance: () => {}, warn: () => {} };
const CHECK_MS = 3_600_000;
const APPLY_MS_MAX = 10_000;

/**
 * The cluster's time stands still during this check, unless the archive is ahead of all members. `current` is
 * production's timeline, if the archive has caught up with it.
 */
export async function checkBackups(world: World, current?: string): Promise<void> {
  const time = new SimTime();
  await time.run(world.time.nowMs);
  const clock = time.createClock();
  const { prng: random, archives } = world;
  const fs = new MemoryFileSystem({ clock });
  const deps = createRestoreDeps({ clock, fs, random, log: silentLog }, new MemoryEngines(fs));
  const withReader = async (
    url: string,
    check: (reader: ArchiveReader) => Promise<void>,
  ): Promise<void> => {
    const copy = new SimArchive({ time, prng: random, objects: archives.find(url).objects });
    const reader = new ArchiveReader({
      deps,
      store: copy.connect("checker", clock),
      decryptor: undefined,
    });
    await time.settle(check(reader), CHECK_MS).finally(() => reader.close());
  };
  const { points } = archives;
  const latest = points.at(-1)!;
  // The oldest point is the first that pruning would take.
  const earlier = current === undefined ? [] : [points[0]!, world.pick(points)!];
  for (const point of new Set([...earlier, latest])) {
    await withReader(point.url, (reader) => checkPoint(world, reader, point, "reported"));
  }
  const isApplied = ({ revision }: RestorablePoint): boolean =>
    world.trace.statesAt(revision).length > 0;
  const unapplied: RestorablePoint[] = [];
  await withReader(latest.url, async (reader) => {
    const ends = (await reader.timelines()).flatMap(({ id, spans }) =>
      spans.map(({ end }) => ({
        ...latest,
        timeline: id,
        revision: end.revision,
        state: undefined,
      })),
    );
    const end = world.pick(ends.slice(-3));
    if (end !== undefined && isApplied(end)) await checkPoint(world, reader, end, "listed");
    else if (end !== undefined) unapplied.push(end);
    await checkDefaultTimeline(world, reader, current);
  });
  // The archiver uploads committed entries, which no member may have applied yet.
  for (const end of unapplied) {
    await world.time.run(world.time.nowMs + APPLY_MS_MAX, () => isApplied(end));
    await withReader(latest.url, (reader) => checkPoint(world, reader, end, "listed"));
  }
}

async function checkPoint(
  world: World,
  reader: ArchiveReader,
  { timeline, revision, state }: RestorablePoint,
  source: "reported" | "listed",
): Promise<void> {
  const point = `the ${source} revision ${revision} of timeline ${timeline}`;
  const kvs: KeyValue[] = [];
  try {
    const restored = await reader.load(await reader.plan({ timeline, revision }), REPLAY);
    for await (const page of restored.range(ALL_KEYS.key, ALL_KEYS.rangeEnd)) kvs.push(...page);
    await restored[Symbol.asyncDispose]();
  } catch (error) {
    return world.fail(`${point} cannot be restored: ${String(error)}`, error);
  }
  world.count("checked restore");
  const { text } = toState(revision, kvs);
  const candidates = state === undefined ? world.trace.statesAt(revision) : [state];
  if (candidates.some((candidate) => candidate.text === text)) return;
  world.fail(`${point} restores as [${text}], not [${candidates[0]?.text}]`);
}

/** Without `--timeline`, a restore must use production's timeline or refuse. */
async function checkDefaultTimeline(
  world: World,
  reader: ArchiveReader,
  current?: string,
): Promise<void> {
  const plan = await reader.plan({}).catch((error: unknown) => {
    if (!(error instanceof ArchiveError)) throw error;
  });
  if (plan === undefined) return;
  world.count("checked default timeline");
  const { timeline } = plan;
  if (world.archives.trials.has(timeline)) {
    world.fail(`a restore chooses timeline ${timeline}, of a trial copy`);
  }
  if (timeline !== (current ?? timeline)) {
    world.fail(`a restore chooses timeline ${timeline}, but production writes ${current}`);
  }
}
