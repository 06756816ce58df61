/**
 * Upgrades a cluster of the last release under resends and late copies, and then draws evictions and live restores
 * together with failures of members. `SEED=7` draws another order.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import type { Client } from "@kvorum/client";
import { connect } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { launcher, testEngine } from "../harness/server-kind.ts";
import { waitForMore } from "../harness/wait-for.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { LAST_RELEASE } from "../upgrade/releases.ts";
import { ChangeLog, readRevision } from "./change-log.ts";
import { findViolations } from "./find-violations.ts";
import { checkWithPorcupine, skip } from "./porcupine.ts";
import {
  FAULTS,
  finish,
  injectFault,
  makeProgress,
  type Scene,
  SEED,
  shuffle,
  startScene,
} from "./scene.ts";
import { nowMicros, type Operation } from "./workload.ts";

/** The result table takes 1/32 of this, which is about 2,000 rejections. */
const QUOTA_BYTES = 4 * 2 ** 20;
const REJECTIONS = 2_400;
const CONCURRENCY = 100;
const COPIES = 24;
const CYCLES = 2;

interface Run extends Scene {
  readonly direct: Client;
  /** A snapshot that has only the keys of rounds that have ended. */
  readonly file: string;
  /** A restore ends a watch, so there is one more log than restores. */
  readonly logs: ChangeLog[];
  readonly restores: { call: number; return: number; revision: number }[];
}

async function restart(run: Run, member: Member, command: readonly string[]): Promise<void> {
  await (run.prng.chance(0.5) ? member.kill() : member.stop());
  member.command = command;
  await member.start();
  await makeProgress(run);
}

function injectRandomFault(run: Run): Promise<void> {
  return injectFault(run, shuffle(run.prng, Object.keys(FAULTS))[0]!);
}

/** Each step calls `sendCopies` when the IDs of the preceding writes must have become invalid. */
const STEPS: Record<string, (run: Run, sendCopies: () => Promise<void>) => Promise<void>> = {
  async eviction({ direct }, sendCopies) {
    // A rejection has a record, but no revision.
    const reject = () => direct.kv.put({ key: "rejected", lease: 1n });
    for (let count = 0; count < REJECTIONS; count += CONCURRENCY) {
      await Promise.allSettled(Array.from({ length: CONCURRENCY }, reject));
    }
    await sendCopies();
  },

  async restore({ cluster, proxy, direct, file, logs, restores }, sendCopies) {
    const flags = ["--live", "--yes", "--no-save-previous", "--write-out=json"];
    await logs.at(-1)!.readUntil(await readRevision(direct));
    await proxy.restore(async () => {
      const call = nowMicros();
      const output = await kvorumctl(cluster.endpoints).out("snapshot", "restore", file, ...flags);
      const { newRevision: revision } = JSON.parse(output) as { newRevision: number };
      restores.push({ call, return: nowMicros(), revision });
      logs.push(new ChangeLog(direct, revision + 1));
    });
    await sendCopies();
  },
};

/** Represents each restore to Porcupine as a deletion of the keys that were in use while it ran. */
function toDeletions({ restores, workload: { history } }: Run): Operation[] {
  return restores.flatMap((restore) => {
    const before = new Set(
      history.filter(({ call }) => call < restore.return).map(({ key }) => key),
    );
    const after = new Set(
      history.filter((each) => each.return > restore.call).map(({ key }) => key),
    );
    const deletion = { ...restore, isDelete: true, value: "", expected: "", previous: "" };
    return [...before]
      .filter((key) => after.has(key))
      .map((key): Operation => ({ ...deletion, key, outcome: "unknown" }));
  });
}

async function check(run: Run): Promise<void> {
  const { t, direct, logs, restores, proxy, workload } = run;
  await logs.at(-1)!.readUntil(await readRevision(direct));
  // A restore can end a watch before that has delivered the last changes.
  const isMissed = ({ revision }: Operation): boolean =>
    restores.some(
      (restore, number) =>
        logs[number]!.changes.at(-1)!.revision < revision && revision < restore.revision,
    );
  const watched = workload.history.filter((operation) => !isMissed(operation));
  t.diagnostic(`the watches missed ${workload.history.length - watched.length} requests`);
  const changes = logs.flatMap((log) => log.changes);
  assert.deepEqual([...findViolations(watched, changes), ...proxy.violations], []);
  assert.equal(await checkWithPorcupine([...workload.history, ...toDeletions(run)]), "Ok");
  for (const name of [
    ...Object.keys(STEPS).map((step) => `${step}: expired`),
    "late copy: ok",
    "resend",
  ]) {
    assert.ok(name in proxy.counts, `the run did not cover "${name}"`);
  }
}

test(`writes apply once across evictions and restores, seed ${SEED}`, {
  skip,
}, async (t) => {
  const build = await releasedBuild(LAST_RELEASE);
  if (build.skip !== false) return t.skip(build.skip);
  const flags = { "quota-backend-bytes": String(QUOTA_BYTES) };
  const scene = await startScene(t, {
    command: build.command,
    flags: { ...flags, "storage-engine": testEngine() ?? "leveldb" },
  });
  const { cluster, proxy, prng, workload } = scene;
  const direct = connect(t, cluster);
  const file = join(cluster.dir, "snapshot.db");
  const run: Run = {
    ...scene,
    direct,
    file,
    logs: [new ChangeLog(direct)],
    restores: [],
  };
  await kvorumctl(cluster.member(0).endpoint).out("snapshot", "save", file);
  workload.round++;
  for (const member of shuffle(prng, cluster.members))
    await restart(run, member, launcher("kvorum"));
  const waitForIds = () =>
    waitForMore(() => proxy.counts["first attempt"] ?? 0, COPIES, "writes with IDs");
  for (let cycle = 0; cycle < CYCLES; cycle++) {
    for (const [name, step] of shuffle(prng, Object.entries(STEPS))) {
      await waitForIds();
      t.diagnostic(`round ${++workload.round}: ${name}`);
      const writes = proxy.listLatest(COPIES);
      await step(run, () => proxy.sendCopies(name, writes));
      await injectRandomFault(run);
    }
  }
  await waitForIds();
  await finish(run);
  await check(run);
});
