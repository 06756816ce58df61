/** Failures, interruptions and downtime in `cluster roll`. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { startRestartService } from "../harness/restart-service.ts";
import { waitFor } from "../harness/wait-for.ts";
import { runInBackground } from "./background.ts";

const OPTIONS = { timeout: 600_000 };
const WAIT = { timeoutMs: 120_000 };
const ROLL = ["cluster", "roll", "--settle=0"];
const LOCK_ID = "6b76726d726f6c6c";

async function setUp(t: TestContext, size: number) {
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.dispose());
  await cluster.startAll();
  const { name, command, endpoints } = kvorumctl(cluster.members.map((m) => m.endpoint).join());
  const ctl = new Ctl(
    name,
    ["env", `XDG_STATE_HOME=${makeTempDir("state")}`, ...command],
    endpoints,
  );
  const restarted: string[] = [];
  const hooks = {
    endpoints,
    beforeStop: (_member: Member): unknown => undefined,
    afterStop: (_member: Member): unknown => undefined,
  };
  const service = await startRestartService(async (wanted) => {
    const member = cluster.members.find((candidate) => candidate.name === wanted)!;
    await hooks.beforeStop(member);
    if (member.running) await member.stop();
    restarted.push(wanted);
    await hooks.afterStop(member);
    member.spawn();
  });
  t.after(service.close);
  const roll = (...flags: string[]) =>
    new Ctl(name, ctl.command, hooks.endpoints).run([...ROLL, ...flags, ...service.command], WAIT);
  return { cluster, ctl, restarted, hooks, roll };
}

test("a roll stops at a failure, and resumes with the member that is down", OPTIONS, async (t) => {
  const { ctl, restarted, hooks, roll } = await setUp(t, 3);
  hooks.afterStop = () => assert.notEqual(restarted.length, 2);
  const failed = await roll();
  const [first, second] = restarted;
  assert.deepEqual([failed.code, restarted.length], [1, 2]);
  assert.match(failed.stdout, new RegExp(`^Done: ${first}. Failed: ${second}. Not done: m\\d`));
  assert.match(failed.stdout, /tolerates no failure/);
  assert.equal((await ctl.run(["member", "ok-to-stop", first!])).code, 7);
  await ctl.out("member", "ok-to-stop", second!, "--wait");
  const resumed = await roll();
  assert.equal(resumed.code, 0, resumed.stderr);
  assert.deepEqual([restarted[2], restarted.length, new Set(restarted).size], [second, 4, 3]);
  // The same command is a new roll once the previous one has ended.
  assert.equal((await roll("--all-at-once", "--allow-downtime")).code, 0);
  assert.equal(restarted.length, 7);
  assert.match(await ctl.out("lease", "list"), /found 0 leases/);
});

test("a roll fails if a member that was done restarts again", OPTIONS, async (t) => {
  const { cluster, ctl, restarted, hooks, roll } = await setUp(t, 3);
  const local = await ctl.run([...ROLL, "--", "false"]);
  assert.match(local.stderr, /the command is the same for m0 and m1/);
  hooks.afterStop = async () => {
    if (restarted.length !== 3) return;
    const first = cluster.members.find(({ name }) => name === restarted[0])!;
    await first.kill();
    first.spawn();
  };
  const { code, stderr } = await roll();
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`Error: ${restarted[0]} has restarted again`));
});

test("a roll stops once its lock is lost", OPTIONS, async (t) => {
  const { cluster, restarted, hooks, roll } = await setUp(t, 3);
  hooks.afterStop = () => {
    const { endpoint } = cluster.members.find(({ running }) => running)!;
    return kvorumctl(endpoint).out("lease", "revoke", LOCK_ID, "--command-timeout=60s");
  };
  const { code, stderr } = await roll();
  assert.deepEqual([code, restarted.length], [1, 1]);
  assert.match(stderr, /lock has expired or was revoked/);
});

test("one member needs consent, and a command that restarts nothing fails", OPTIONS, async (t) => {
  const { ctl, restarted, roll } = await setUp(t, 1);
  assert.match((await roll()).stderr, /pass --allow-downtime/);
  assert.deepEqual(restarted, []);
  const idle = await ctl.run([...ROLL, "--allow-downtime", "--timeout=2s", "--", "true"], WAIT);
  assert.equal(idle.code, 1);
  assert.match(idle.stderr, /Error: .*m0 (did not restart|.*has not restarted)/);
  const { code, stderr } = await roll("--allow-downtime");
  assert.deepEqual([code, restarted], [0, ["m0"]], stderr);
  assert.doesNotMatch(stderr, /Warning/);
  const confirmed = await roll("-y");
  assert.deepEqual([confirmed.code, restarted], [0, ["m0", "m0"]], confirmed.stderr);
});

for (const signal of ["SIGTERM", "SIGKILL"] as const) {
  test(
    `rolls do not overlap, and ${signal} ends the command and frees the lock`,
    OPTIONS,
    async (t) => {
      const { ctl, restarted, roll } = await setUp(t, 1);
      const file = join(makeTempDir("signal"), "received");
      const script = `trap 'echo TERM >"$0"; exit' TERM; echo started; sleep 600 & wait`;
      const holder = runInBackground(
        ctl,
        ...ROLL,
        "--allow-downtime",
        "--",
        "sh",
        "-c",
        script,
        file,
      );
      await waitFor(() => holder.output().includes("started"), "the command", WAIT);
      assert.match((await roll("--allow-downtime")).stderr, /another roll is running/);
      assert.equal(await holder.interrupt(signal), signal === "SIGTERM" ? 5 : null);
      await waitFor(() => readFileSync(file, "utf8") === "TERM\n", "the signal", WAIT);
      const { code, stderr } = await roll("--allow-downtime");
      assert.deepEqual([code, restarted], [0, ["m0"]], stderr);
    },
  );
}

test(
  "a roll resumes, with a password, although its only endpoint is the failed member",
  OPTIONS,
  async (t) => {
    const { cluster, ctl, restarted, hooks, roll } = await setUp(t, 3);
    await ctl.out("user", "add", "root:secret");
    await ctl.out("auth", "enable");
    hooks.endpoints = cluster.members[0]!.endpoint;
    hooks.afterStop = ({ name }) => assert.notEqual(name, "m0");
    assert.match((await roll("--user=root:secret")).stdout, /Failed: m0/);
    hooks.afterStop = () => undefined;
    const { code, stderr } = await roll("--user=root:secret");
    assert.deepEqual([code, restarted.toSorted()], [0, ["m0", "m0", "m1", "m2"]], stderr);
  },
);

for (const size of [1, 2]) {
  test(
    `a roll resumes although its failure has left a cluster of ${size} without a leader`,
    OPTIONS,
    async (t) => {
      const { restarted, hooks, roll } = await setUp(t, size);
      hooks.afterStop = () => assert.notEqual(restarted.length, 1);
      assert.equal((await roll("--allow-downtime")).code, 1);
      const { code, stderr } = await roll("--allow-downtime");
      assert.deepEqual([code, restarted.length], [0, size + 1], stderr);
    },
  );
}

test(
  "during a roll, ok-to-stop agrees only for the member whose turn it is, and for a hook",
  OPTIONS,
  async (t) => {
    const { ctl, hooks, roll } = await setUp(t, 3);
    const ask = async (...args: string[]) =>
      (await ctl.run(["member", "ok-to-stop", ...args])).code;
    const codes: unknown[] = [];
    hooks.beforeStop = async ({ name }) => {
      const other = name === "m0" ? "m1" : "m0";
      codes.push(await ask(name), await ask(other), await ask(other, "--quorum-only"));
      throw new Error("the roll ends here");
    };
    await roll();
    assert.deepEqual([...codes, await ask("m0"), await ask("m1")], [0, 7, 0, 0, 0]);
  },
);
