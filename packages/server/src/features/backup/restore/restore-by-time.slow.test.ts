import assert from "node:assert/strict";
import { test } from "node:test";
import { DAY_MS, START_MS } from "../../../store/archive/testing/test-archive.ts";
import { ArchivedCluster, TestReader } from "./testing/archived-cluster.ts";

interface Skews {
  readonly proposer: number;
  readonly archiver: number;
}

interface Moment {
  readonly timeMs: number;
  readonly revision: number;
}

/** Writes three phases, an hour apart, of which the second has wrong clocks. Resolves to a true moment within each. */
async function writePhases(cluster: ArchivedCluster, skews: Skews): Promise<Moment[]> {
  const moments: Moment[] = [];
  const none = { proposer: 0, archiver: 0 };
  for (const { proposer, archiver } of [none, skews, none]) {
    cluster.archive.nowMs += 3_600_000;
    cluster.archiverSkewMs = archiver;
    for (let object = 0; object < 4; object++) {
      for (let put = 0; put < 2; put++) {
        cluster.put("k", "v", { skewMs: proposer });
        if (object !== 2 || put !== 0) continue;
        moments.push({ timeMs: cluster.archive.nowMs, revision: cluster.position.revision });
      }
      cluster.report();
      await cluster.upload();
    }
  }
  return moments;
}

/** Each phase is "exact", "warned" or silently "wrong". A time is ambiguous if a clock has passed it twice. */
for (const [clock, proposer, archiver, expected] of [
  ["no clock is wrong", 0, 0, "exact exact exact"],
  ["a proposer is a day ahead", DAY_MS, 0, "exact warned exact"],
  ["a proposer is a day behind", -DAY_MS, 0, "(exact|warned) warned exact"],
  ["the archiver is a day ahead", 0, DAY_MS, "exact warned warned"],
  ["the archiver is a day behind", 0, -DAY_MS, "warned warned exact"],
  ["the only member is a day ahead", DAY_MS, DAY_MS, "exact warned warned"],
  ["the only member is a day behind", -DAY_MS, -DAY_MS, "warned warned exact"],
] as const) {
  test(`a restore by time is exact or warns if ${clock}`, async () => {
    const cluster = await ArchivedCluster.start();
    const moments = await writePhases(cluster, { proposer, archiver });
    const reader = new TestReader(cluster.archive);
    const restoreAll = async (): Promise<string> => {
      const outcomes: string[] = [];
      for (const { timeMs, revision } of moments) {
        const restored = await reader.restore({ timeMs });
        const isWarned = /clocks differed by 2\dh.*restore to a revision/.test(
          restored.warnings.join(),
        );
        outcomes.push(isWarned ? "warned" : restored.revision === revision ? "exact" : "wrong");
      }
      return outcomes.join(" ");
    };
    assert.match(await restoreAll(), new RegExp(expected));
    await cluster.writer.logs.merge(await cluster.writer.logs.list());
    assert.match(await restoreAll(), new RegExp(expected));
    const { revision, warnings } = await reader.restore({ revision: moments[1]!.revision });
    assert.deepEqual({ revision, warnings }, { revision: moments[1]!.revision, warnings: [] });
  });
}

test("a restore by time warns if its snapshot is from a clock that was behind", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.archive.nowMs += 2 * DAY_MS;
  const [{ timeMs } = { timeMs: 0 }] = await cluster.fill(3);
  await cluster.snapshot({ ...cluster.position, timeMs: timeMs - DAY_MS });
  await cluster.fill(1);
  const { warnings } = await new TestReader(cluster.archive).restore({ timeMs });
  assert.match(warnings.join(), /clocks differed by 24h/);
});

test("a restore by time includes acknowledged writes that a lagging archiver had not applied yet", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.put("k", "2");
  const early = cluster.takeBatch();
  for (const value of ["3", "4", "5"]) cluster.put("k", value);
  await cluster.writer.log({ ...early, timeMs: cluster.archive.nowMs });
  await cluster.upload();
  const restored = await new TestReader(cluster.archive).restore({ timeMs: START_MS + 3500 });
  assert.deepEqual([restored.pairs, restored.warnings], [["k=4"], []]);
});

test("a restore to a time at which the cluster was stopped has its last state", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(1);
  cluster.put("k", "archived after the restart");
  cluster.archive.nowMs += DAY_MS;
  await cluster.fill(2);
  const restored = await new TestReader(cluster.archive).restore({ timeMs: START_MS + 60_000 });
  assert.deepEqual([restored.pairs, restored.warnings], [["k=archived after the restart"], []]);
});

test("reports in an idle period before the target cause no clock warning", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.put("k", "old");
  await cluster.upload();
  for (let report = 0; report < 2; report++) {
    cluster.archive.nowMs += 30_000;
    cluster.report();
    await cluster.upload();
  }
  const timeMs = cluster.archive.nowMs + 5_000;
  cluster.archive.nowMs += 20_000;
  cluster.put("k", "new");
  await cluster.upload();
  const { pairs, warnings } = await new TestReader(cluster.archive).restore({ timeMs });
  assert.deepEqual([pairs, warnings], [["k=old"], []]);
});
