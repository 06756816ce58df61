/** `cluster roll` resumes after a signal, or after a failure that has left it without an endpoint or a leader. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { waitFor } from "../harness/wait-for.ts";
import { runInBackground } from "./background.ts";
import { OPTIONS, ROLL, setUp, WAIT } from "./roll-setup.ts";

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
