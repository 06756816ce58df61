/** Failures, consent and the lock in `cluster roll`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { OPTIONS, ROLL, setUp, WAIT } from "./roll-setup.ts";

const LOCK_ID = "6b76726d726f6c6c";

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

longTest("a roll fails if a member that was done restarts again", OPTIONS, async (t) => {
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
