import assert from "node:assert/strict";
import { test } from "node:test";
import type { Encryptor } from "../../../base/age/cipher.ts";
import { planRestore } from "../../../store/archive/restore-plan.ts";
import { findHoles, findSpans } from "../../../store/archive/spans.ts";
import { summarize } from "../../../store/archive/summary.ts";
import type { ObjectStore } from "../../../base/object-store/object-store.ts";
import { LogHash } from "../../../store/state/log-hash.ts";
import { saveSnapshot } from "../../../testing/sim/restore-operator.ts";
import { ARCHIVE_OUTAGE, NO_ARCHIVE_FAULTS } from "../../../testing/sim/sim-archive.ts";
import { type Flags, put, type SimCluster, SimWorld } from "../../../testing/sim/sim-cluster.ts";

const BACKUP = { backup: {} };
const DAY_MS = 86_400_000;
/** Real encryption runs on another thread, which simulated time does not wait for. */
const encryptor: Encryptor = {
  recipients: ["age1test"],
  encrypt: (data) => Promise.resolve(data),
  encryptStream: (chunks) => chunks,
};

async function write(cluster: SimCluster, count: number, value: string): Promise<void> {
  for (let done = 0; done < count; done++) await put(cluster.api, "a", value);
}

async function takeSnapshot(world: SimWorld, cluster: SimCluster): Promise<void> {
  await write(cluster, 1, "1");
  const { index } = await cluster.api.features.backup.service.requestSnapshot(
    cluster.api.getCaller,
  );
  await world.waitFor("the snapshot", () => cluster.status.progress!.snapshotIndex >= index);
  await world.clock.sleep(1_000);
}

/** Returns a function that starts the first member of a cluster on a copy of this one's disk. */
function saveDisk(cluster: SimCluster): (target: SimCluster, flags?: Flags) => Promise<void> {
  const image = cluster.machines[0]!.files.saveImage();
  return (target, flags = BACKUP) => {
    target.machines[0]!.crash();
    target.machines[0]!.files.loadImage(image);
    // The recorder would take the other history for a violation.
    Object.assign(target.record, { recordApplied: () => {}, recordLeader: () => {} });
    return target.restart(0, flags);
  };
}

for (const [name, backup, hasStamps] of [
  ["with stamps", {}, true],
  ["without stamps", {}, false],
  ["without stamps or a key", { encryptor }, false],
] as const) {
  test(`a reverted member that has passed the archive's end starts a new timeline, ${name}`, (t) =>
    SimWorld.run(async (world) => {
      const cluster = await world.startCluster({ backup });
      await cluster.whenArchived();
      await world.clock.sleep(3_000);
      const revert = saveDisk(cluster);

      // The archive advances past the saved disk.
      await cluster.restart(0, { backup });
      await write(cluster, 3, "old");
      await cluster.whenArchived();
      const { timeline } = cluster.status;

      // During an outage, the member returns to the saved disk and writes a longer history.
      world.archive.faults = ARCHIVE_OUTAGE;
      await world.clock.sleep(2_000);
      const written = world.archive.written.length;
      await revert(cluster, { backup });
      if (!hasStamps) t.mock.method(LogHash.prototype, "compare", () => "unknown");
      await write(cluster, 20, "new");

      // The new history goes to a new timeline, and the old one gets nothing.
      world.archive.faults = NO_ARCHIVE_FAULTS;
      await cluster.whenArchived();
      assert.ok(world.archive.written.slice(written).every(([name]) => !name.includes(timeline)));
      const plan = planRestore(await world.timelines(), {});
      assert.equal(plan.timeline.id, cluster.status.timeline);
      assert.equal(plan.after.revision, 21);
      assert.notEqual(plan.snapshot.stamp, undefined);
      assert.equal(cluster.status.divergedFrom, timeline);
    }));

  test(`an upload that was never reported keeps the timeline, ${name}`, (t) =>
    SimWorld.run(async (world) => {
      const cluster = await world.startCluster({ backup });
      await cluster.whenArchived();
      await world.clock.sleep(3_000);
      const { timeline } = cluster.status;

      // The member restarts between an upload and its report.
      await write(cluster, 1, "1");
      const written = world.archive.written.length;
      await world.waitFor("the upload", () => world.archive.written.length > written, 1);
      world.archive.faults = ARCHIVE_OUTAGE;
      await cluster.restart(0, { backup });
      if (!hasStamps) t.mock.method(LogHash.prototype, "compare", () => "unknown");
      assert.equal(cluster.status.progress!.restorableRevision, 1);

      // It finds its own upload in the archive.
      world.archive.faults = NO_ARCHIVE_FAULTS;
      await cluster.whenArchived();
      assert.equal(cluster.status.timeline, timeline);
      assert.equal(cluster.status.divergedFrom, "");
    }));
}

test("two copies that archive at once both leave the timeline, whose mixed end is not restorable", () =>
  SimWorld.run(async (world) => {
    const [original, copy] = [await world.startCluster(BACKUP), await world.startCluster({})];
    await write(original, 1, "1");
    await original.whenArchived();
    await world.clock.sleep(35_000);
    const { timeline } = original.status;

    // A copy of the disk starts, and both clusters write until they notice each other.
    await saveDisk(original)(copy);
    const hasLeft = (): boolean =>
      [original, copy].every(({ status }) => status.timeline !== timeline);
    for (let second = 0; second < 40 && !hasLeft(); second++) {
      await world.clock.sleep(1_000);
      await Promise.all([write(original, 1, "original"), write(copy, 1, "copy")]);
    }
    await Promise.all([original.whenArchived(), copy.whenArchived()]);

    // The shared timeline is restorable only up to the copy, and a restore must choose a successor.
    const timelines = await world.timelines();
    assert.equal(timelines.length, 3);
    assert.equal(findSpans(timelines[0]!).at(-1)!.end.revision, 2);
    assert.deepEqual(
      findHoles(timelines[0]!).map(({ cause }) => cause),
      ["unavailable"],
    );
    assert.throws(() => planRestore(timelines, {}), /choose one with --timeline/);
  }));

test("another URL of the same archive continues it, with the log that an outage left", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    const file = await saveSnapshot(cluster.api);
    for (const url of ["sim://archive?region=a", "sim://archive?region=b"]) {
      world.archive.faults = ARCHIVE_OUTAGE;
      await write(cluster, 3, "1");
      if (url.endsWith("b")) await cluster.restore(file);
      await cluster.restart(0, { ...BACKUP, store: { url } });
      world.archive.faults = NO_ARCHIVE_FAULTS;
      await cluster.whenArchived();
      assert.equal(cluster.status.progress!.url, url);
      assert.equal(cluster.status.progress!.gapsTotal, 0);
    }
    const spans = findSpans((await world.timelines())[0]!);
    assert.deepEqual(
      spans.map(({ start, end }) => ({ from: start.revision, to: end.revision })),
      [{ from: 1, to: 7 }],
    );
  }));

for (const [part, pattern] of [
  ["data", /\.db$/],
  ["manifest", /\.json$/],
  ["data and manifest", /./],
] as const) {
  test(`a snapshot's deleted ${part} is reported as the loss of what precedes the next one`, () =>
    SimWorld.run(async (world) => {
      const cluster = await world.startCluster(BACKUP);
      await cluster.whenArchived();
      await write(cluster, 3, "1");
      await world.clock.sleep(3_000);

      // The deletion is reported as a gap.
      const { objects } = world.archive;
      const deleted = [...objects].filter(
        ([name]) => name.includes("/snapshots/") && pattern.test(name),
      );
      for (const [name] of deleted) objects.delete(name);
      await world.waitFor("the gap", () => cluster.status.progress!.gapsTotal === 1);
      assert.equal(cluster.status.progress!.lastGap!.afterRevision, 0);

      // Only the next snapshot and what follows it are restorable.
      await cluster.whenArchived();
      await world.clock.sleep(5_000);
      assert.match(cluster.status.progress!.damage, /is missing, so nothing before revision 4 can/);
      const [{ isStartLost, problems, spans } = assert.fail()] = summarize(await world.timelines());
      assert.equal(isStartLost, true);
      assert.equal(problems.length, 1);
      assert.equal(spans[0]!.start.revision, 4);

      // Putting the objects back repairs the timeline.
      for (const [name, data] of deleted) objects.set(name, data);
      await world.waitFor("the repair", () => cluster.status.progress!.damage === "");
      assert.equal(findSpans((await world.timelines())[0]!)[0]!.start.revision, 1);
    }));
}

test("a deleted snapshot that an older chain covers is replaced, and is no gap", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    await takeSnapshot(world, cluster);
    const { name, index } = (await world.timelines())[0]!.snapshots[1]!;
    world.archive.objects.delete(name);
    await world.waitFor("a snapshot", () => cluster.status.progress!.snapshotIndex > index);
    assert.equal(cluster.status.progress!.gapsTotal, 0);
    assert.ok(cluster.status.progress!.damage.startsWith(`${name} is missing;`));
  }));

for (const retention of [
  { ageMs: 7 * DAY_MS, count: 0 },
  { ageMs: 0, count: 3 },
]) {
  test(`steps of the clock delete nothing under a limit by ${retention.count > 0 ? "count" : "age"}`, () =>
    SimWorld.run(async (world) => {
      let step = (_skewMs: number): void => {};
      const withSkew = (wallSkewMs: number): Flags => ({
        backup: { retention },
        deps: (clock) => {
          step = (skewMs) => void (clock.wallSkewMs = skewMs);
          step(wallSkewMs);
          return {};
        },
      });
      const cluster = await world.startCluster(withSkew(0));
      await cluster.whenArchived();
      for (let taken = 0; taken < 2; taken++) await takeSnapshot(world, cluster);

      // The clock jumps ahead at a restart, again while the member runs, and then back.
      await cluster.restart(0, withSkew(30 * DAY_MS));
      for (const days of [30, 60, 0]) {
        step(days * DAY_MS);
        await write(cluster, 1, "1");
        await world.clock.sleep(5_000);
      }
      const { snapshots } = (await world.timelines())[0]!;
      assert.equal(snapshots.length, 6);
      assert.equal(snapshots[0]!.revision, 1);
    }));
}

test("retention works for a member that restarts more often than its period", () =>
  SimWorld.run(async (world) => {
    const flags = { backup: { retention: { ageMs: 20_000, count: 0 } } };
    const cluster = await world.startCluster(flags);
    await cluster.whenArchived();
    for (let restarts = 0; restarts < 8; restarts++) {
      await takeSnapshot(world, cluster);
      await world.clock.sleep(4_000);
      await cluster.restart(0, flags);
    }
    await world.clock.sleep(2_000);
    const [oldest, next] = (await world.timelines())[0]!.snapshots;
    const periodStartMs = world.clock.wallMs() - 20_000;
    assert.ok(oldest!.revision > 1, "the first snapshot is deleted");
    assert.ok(oldest!.timeMs <= periodStartMs, "the whole period stays restorable");
    assert.notEqual(next, undefined);
  }));

test("merges read back only their result, and keep up with a second per request", () =>
  SimWorld.run(async (world) => {
    const inner = world.archive.connect("slow", world.clock);
    let gets = 0;
    const slowly = <T>(request: () => Promise<T>): Promise<T> =>
      world.clock.sleep(1_000).then(request);
    const store: Partial<ObjectStore> = {
      put: (name, data) => slowly(() => inner.put(name, data)),
      list: (directory) => slowly(() => inner.list(directory)),
      async *get(name) {
        gets++;
        await world.clock.sleep(1_000);
        yield* inner.get(name);
      },
    };
    const cluster = await world.startCluster({ ...BACKUP, store });
    await cluster.whenArchived();
    gets = 0;
    for (let second = 0; second < 100; second++) {
      await write(cluster, 1, "1");
      await world.clock.sleep(1_000);
    }
    assert.ok(gets < 20, `${gets} downloads`);
    assert.ok((await world.timelines())[0]!.logs.length < 45);
  }));

test("uploads wait for the interval", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({ backup: { uploadIntervalMs: 10_000 } });
    await cluster.whenArchived();
    await world.clock.sleep(1_000);
    const before = world.archive.written.length;
    for (let half = 0; half < 40; half++) {
      await write(cluster, 1, "1");
      await world.clock.sleep(500);
    }
    const logs = world.archive.written.slice(before).filter(([name]) => name.endsWith(".log"));
    assert.ok(logs.length >= 2 && logs.length <= 4, `${logs.length} uploads`);
  }));

test("a stopping member abandons the archive's hash instead of reading the whole store", (t) =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    const { leader } = cluster;
    const { store } = leader.core.state;
    const compute = store.hashByRevision.bind(store);
    let stopping: Promise<void> | undefined;
    const hash = t.mock.method(store, "hashByRevision", (...args: Parameters<typeof compute>) => {
      stopping ??= Promise.resolve().then(() => leader.stop());
      return compute(...args);
    });
    await write(cluster, 3, "1");
    await world.waitFor("the hash", () => stopping !== undefined);
    await stopping;
    await assert.rejects(hash.mock.calls[0]!.result!, { name: "AbortError" });
  }));
