import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { caseCount } from "../../testing/cases.ts";
import type { Timeline } from "./catalog.ts";
import { startName } from "./layout.ts";
import { planRestore } from "./restore-plan.ts";
import {
  executePruning,
  planRetention,
  type Pruning,
  type RetentionPolicy,
  UPLOAD_AGE_MS_MAX,
} from "./retention.ts";
import { publishSnapshot } from "./snapshot-objects.ts";
import { findHoles, findSpans } from "./spans.ts";
import { describeDamage } from "./summary.ts";
import { archiveOf, at, DAY_MS, type TestArchive } from "./testing/test-archive.ts";

const STRICTEST = { ageMs: 1, count: 1 };
const LATER_MS = at(1000).timeMs;

/** Plans as an archiver that has been running until `nowMs`. */
function plan(head: Timeline, policy: RetentionPolicy, nowMs: number): Pruning {
  return planRetention({ timelines: [head], head, end: { timeMs: nowMs } }, policy, nowMs)[0]!;
}

/** Resolves to the remaining spans of each timeline. */
async function prune(
  archive: TestArchive,
  policy: RetentionPolicy,
  nowMs = LATER_MS,
): Promise<string[]> {
  for (const timeline of await archive.timelines()) {
    await executePruning(archive.store, plan(timeline, policy, nowMs));
  }
  return (await archive.timelines()).map((timeline) =>
    findSpans(timeline)
      .map(({ start, end }) => `${start.index}-${end.index}`)
      .join(" "),
  );
}

function restorableIndexes(timeline: Timeline): number[] {
  return findSpans(timeline).flatMap(({ start, end }) =>
    Array.from({ length: end.index - start.index + 1 }, (_, offset) => start.index + offset),
  );
}

/** Plays an archiver. "late" is a gap whose first entry was uploaded after all. A chain is a verification's range. */
function toHistory(steps: readonly string[]) {
  const words = ["s1"];
  const chains: { last?: number[]; replayed?: number[] } = {};
  let [index, snapshot] = [1, 1];
  for (const step of steps) {
    if (step === "log") words.push(`${index + 1}-${(index += 2)}`);
    if (step === "snapshot") words.push(`${index + 1}-${(index += 2)} s${(snapshot = index - 1)}`);
    if (step === "gap") words.push(`g${index + 1} s${(snapshot = index += 3)}`);
    if (step === "late") words.push(`g${index + 1} ${index + 1} s${(snapshot = index += 3)}`);
    if (step !== "checksums" && step !== "replay") continue;
    words.push(`${step === "replay" ? "r" : "v"}${snapshot}-${index}`);
    chains.last = [snapshot, index];
    if (step === "replay") chains.replayed = chains.last;
  }
  return { script: words.join(" "), chains: Object.values(chains), lastIndex: index };
}

test("any policy keeps the last verified chains and every point within its age limit, even if interrupted", async () => {
  const step = fc.constantFrom("log", "snapshot", "snapshot", "gap", "late", "checksums", "replay");
  const inputs = fc.record({
    steps: fc.array(step, { minLength: 4, maxLength: 12 }),
    seconds: fc.nat(20),
    count: fc.constantFrom(0, 0, 1, 2),
    deletions: fc.nat(8),
  });
  const property = fc.property(inputs, async ({ steps, seconds, count, deletions }) => {
    const { script, chains, lastIndex } = toHistory(steps);
    const { archive, writer } = await archiveOf(script);
    const before = await writer.load();
    const isRecent = (index: number): boolean =>
      count === 0 && (seconds === 0 || index >= lastIndex - seconds);
    const needed = restorableIndexes(before).filter(
      (index) =>
        index === lastIndex ||
        isRecent(index) ||
        chains.some(([first, last]) => first! <= index && index <= last!),
    );
    const planFor = (timeline: Timeline) =>
      plan(timeline, { ageMs: 1000 * seconds, count }, at(lastIndex).timeMs);
    const check = async (): Promise<Timeline> => {
      const timeline = await writer.load();
      for (const index of needed) planRestore([timeline], { timeMs: at(index).timeMs });
      assert.deepEqual(timeline.problems, []);
      assert.ok(findHoles(timeline).every(({ cause }) => cause !== "missing"));
      return timeline;
    };
    const whole = planFor(before);
    const stages = [whole.stages.flat().slice(0, deletions)];
    await executePruning(archive.store, { ...whole, stages });
    const resumed = planFor(await check());
    await executePruning(archive.store, resumed);
    const after = await check();
    assert.deepEqual(findSpans(after), findSpans(resumed.remaining!));
    assert.deepEqual(findHoles(after), findHoles(resumed.remaining!));
    assert.deepEqual(planFor(after).stages.flat(), []);
  });
  await fc.assert(property, { seed: 1, numRuns: caseCount(15, 400) });
});

test("the start of the retention period can be restored by time after pruning", async () => {
  const { archive } = await archiveOf("s1 2-10 s10 11-20 s20 21-30 v20-30");
  assert.deepEqual(await prune(archive, { ageMs: 15_000, count: 0 }, at(30).timeMs), ["10-30"]);
  assert.equal(
    planRestore(await archive.timelines(), { timeMs: at(15).timeMs }).snapshot.index,
    10,
  );
  assert.deepEqual(await prune(archive, { ageMs: 0, count: 1 }), ["20-30"]);
  assert.equal((await archive.names()).length, 6);
});

test("an unverified snapshot never displaces a verified one", async () => {
  const { archive, writer } = await archiveOf("s1 2-10 s10 11-20 s20");
  assert.deepEqual(await prune(archive, STRICTEST), ["1-20"]);
  await writer.write("v10-20");
  assert.deepEqual(await prune(archive, STRICTEST), ["10-20"]);
});

test("a snapshot whose latest verification failed does not displace older ones", async () => {
  const { archive, writer } = await archiveOf("s1 2-10 s10 11-20 v10-20");
  await writer.verification(10, 20, { method: "replay", hasPassed: false, timeMs: at(21).timeMs });
  assert.deepEqual(await prune(archive, STRICTEST), ["1-20"]);
  await writer.verification(10, 20, { method: "replay", timeMs: at(22).timeMs });
  assert.deepEqual(await prune(archive, STRICTEST), ["10-20"]);
});

test("the last replayed chain is kept, and the hole after it is recorded as pruned", async () => {
  const { archive, writer } = await archiveOf("s1 2-5 r1-5 6-10 s10 11-20 s20 v20");
  assert.deepEqual(await prune(archive, STRICTEST), ["1-5 20-20"]);
  const timelines = await archive.timelines();
  assert.throws(() => planRestore(timelines, { revision: 112 }), /revision 112 has been pruned;/);
  await writer.write("r20");
  assert.deepEqual(await prune(archive, STRICTEST), ["20-20"]);
  assert.deepEqual(
    (await writer.load()).gaps.map(({ name }) => name),
    [startName(writer.id, 20)],
  );
});

test("a former archiver's upload that arrives after pruning leaves a pruned hole, and hides no other", async () => {
  const { archive, writer } = await archiveOf("s1 2-5 r1-5 6-20 s20 21-25 26-30 s30 v20-30");
  const causes = async (): Promise<string[]> =>
    findHoles(await writer.load()).map(({ after, cause }) => `${after.index} ${cause}`);
  const deleteLog = async (first: number): Promise<void> =>
    archive.store.delete([(await writer.load()).logs.find((log) => log.first === first)!.name]);
  assert.deepEqual(await prune(archive, STRICTEST), ["1-5 20-30"]);
  await writer.write("9-10 s10");
  assert.deepEqual(await causes(), ["5 pruned", "10 pruned"]);
  assert.equal(describeDamage(await writer.load()), undefined);
  // A longer retention keeps the late snapshot, and still knows what was pruned after it.
  assert.deepEqual(await prune(archive, { ageMs: 0, count: 9 }), ["1-5 10-10 20-30"]);
  assert.deepEqual(await causes(), ["5 pruned", "10 pruned"]);
  await deleteLog(2);
  await deleteLog(26);
  assert.deepEqual(await causes(), ["1 missing", "10 pruned", "25 missing"]);
});

test("a snapshot from a clock that was far behind does not expire the ones before it", async () => {
  const { archive, writer } = await archiveOf("s1 2-10 s10 11-20 21-30 s30 v30");
  await writer.snapshot({ ...at(20), timeMs: at(20).timeMs - 30 * DAY_MS });
  assert.deepEqual(await prune(archive, { ageMs: 7 * DAY_MS, count: 0 }), ["1-30"]);
});

test("a snapshot from a clock that was far ahead does not stop pruning", async () => {
  const { archive, writer } = await archiveOf("2-10 s10 11-20 s20 v20");
  await writer.snapshot({ ...at(1), timeMs: at(1).timeMs + 365 * DAY_MS });
  assert.deepEqual(await prune(archive, { ageMs: 1000, count: 0 }), ["20-20"]);
});

test("an upload in progress survives pruning, and an abandoned one does not", async () => {
  const { archive, writer } = await archiveOf("s1 2-10 s10 11-20 v10-20");
  const [running, abandoned] = [await writer.upload(at(15)), await writer.upload(at(16))];
  await prune(archive, STRICTEST);
  await publishSnapshot(archive.store, running);
  assert.ok((await archive.names()).includes(abandoned.name));
  const laterMs = LATER_MS + UPLOAD_AGE_MS_MAX;
  await prune(archive, STRICTEST, laterMs);
  assert.ok((await archive.names()).includes(abandoned.name), "the clock alone deletes nothing");
  await writer.write("s20");
  await prune(archive, STRICTEST, laterMs);
  const { snapshots, problems } = await writer.load();
  assert.deepEqual([snapshots.map(({ index }) => index), problems], [[10, 15, 20], []]);
  assert.ok(!(await archive.names()).includes(abandoned.name));
});

test("a snapshot that only a step of the clock caused does not count toward the limit", async () => {
  const { archive, writer } = await archiveOf("s1 2-10 s10 11-30");
  for (const index of [20, 30]) await writer.snapshot({ ...at(index), isEarly: true });
  await writer.write("v30");
  assert.deepEqual(await prune(archive, { ageMs: 0, count: 2 }), ["1-30"]);
  assert.deepEqual(await prune(archive, { ageMs: 0, count: 1 }), ["10-30"]);
});

test("the remains of a lost snapshot stay until it would have expired", async () => {
  const { archive, writer } = await archiveOf("s1 v1 2-10 s10 11-20 v10-20");
  await archive.store.delete([(await writer.load()).snapshots[0]!.manifestName]);
  const names = await archive.names();
  await prune(archive, { ageMs: 7 * DAY_MS, count: 0 }, LATER_MS + 2 * DAY_MS);
  assert.deepEqual(await archive.names(), names);
  assert.equal((await writer.load()).problems.length, 1);
  assert.deepEqual(await prune(archive, { ageMs: 0, count: 1 }), ["10-20"]);
  assert.deepEqual((await writer.load()).problems, []);
});

test("a corrupt snapshot does not count toward a limit", async () => {
  const timeline = await (await archiveOf("s1 2-10 s10 11-20 s20 v20")).writer.load();
  const corrupt = new Set([timeline.snapshots[1]!.name]);
  const { stages } = plan({ ...timeline, corrupt }, { ageMs: 0, count: 2 }, LATER_MS);
  assert.deepEqual(stages.flat(), []);
});
