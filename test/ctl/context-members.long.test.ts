/** Contexts that have learned their members, when addresses are reused, after a restore, and with etcd. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { ContextRunner } from "./context-runner.ts";
import { startRecordingRelay } from "./recording-relay.ts";

const LONG_TIMEOUT = "--command-timeout=20s";

async function start(t: TestContext, size: number, kind: ServerKind = "kvorum"): Promise<Cluster> {
  const cluster = await Cluster.start({ size, kind, flags: { "bcrypt-cost": "4" } });
  t.after(() => cluster.dispose());
  return cluster;
}

async function learn(cluster: Cluster, flags = ""): Promise<ContextRunner> {
  const ctl = new ContextRunner();
  await ctl.use("own", `--endpoints=${cluster.member(0).endpoint}${flags}`);
  for (const value of [1, 2]) await ctl.out(`put a ${value}`);
  return ctl;
}

async function succeeds(ctl: ContextRunner, line: string): Promise<string> {
  const { code, stdout, stderr } = await ctl.run(`${line} ${LONG_TIMEOUT}`);
  assert.equal(code, 0, `${line}: ${stderr}`);
  return stdout + stderr;
}

for (const kind of ["kvorum", "etcd"] as const) {
  const skip = kind === "etcd" && (await goTools("etcd")).skip;

  test(`${kind}: another cluster at a member's address gets no write or password`, {
    skip,
  }, async (t) => {
    const [cluster, foreign] = await Promise.all([start(t, 3, kind), start(t, 1, kind)]);
    const [plain, login] = [await learn(cluster), await learn(cluster, " --user=root:s3cret")];
    const { clientPort, endpoint } = cluster.member(0);
    await cluster.member(0).stop();
    const relay = await startRecordingRelay(t, foreign.member(0).clientPort, clientPort);
    for (const ctl of [plain, login]) {
      assert.match(await succeeds(ctl, "put a 3"), /belongs to cluster/);
      assert.match(await succeeds(ctl, "get a"), /^a\n3\n/);
      await succeeds(ctl, `snapshot save ${makeTempDir("snapshots")}/`);
      const status = await ctl.run(`status ${LONG_TIMEOUT}`);
      assert.ok(status.stdout.includes(cluster.member(2).name), JSON.stringify(status));
      await ctl.assertRejects("defrag", /belongs to cluster/);
      for (const line of ctl === plain
        ? ["user add root:s3cret", "user grant-role root root", "auth enable"]
        : []) {
        await new ContextRunner().out(`${line} --endpoints=${cluster.member(1).endpoint}`);
      }
    }
    await login.assertRejects(`get a --endpoints=${endpoint}`, /belongs to cluster/);
    assert.notEqual(relay.received(), "");
    assert.doesNotMatch(relay.received(), /s3cret/);
    assert.equal((await foreign.statusOf(foreign.member(0))).revision, 1);
    await plain.out(`context add own --endpoints=${endpoint}`);
    assert.equal(await plain.out("get a"), "");
  });

  test(`${kind}: a context follows its cluster to a new ID, with one warning`, {
    skip,
  }, async (t) => {
    const cluster = await start(t, 3, kind);
    const runners = [await learn(cluster), await learn(cluster, " --user=root:s3cret")];
    for (const members of [cluster.members, [cluster.member(0)]]) {
      await Promise.all(cluster.members.map((member) => member.kill()));
      for (const member of members) {
        member.wipe();
        member.flags["initial-cluster-token"] = `restored-${members.length}`;
        member.flags["initial-cluster"] = members
          .map(({ name, peerUrl }) => `${name}=${peerUrl}`)
          .join();
      }
      await Promise.all(members.map((member) => member.start()));
      for (const ctl of runners) {
        assert.match(
          await succeeds(ctl, "put a 3"),
          /^OK\nWarning: the cluster ID has changed.*\n$/,
        );
        await ctl.out("put a 4");
      }
    }
  });
}

test("a context whose record cannot be written uses the state directory, or works without", async (t) => {
  const cluster = await start(t, 3);
  const ctl = await learn(cluster);
  const directory = dirname(ctl.file);
  // Permissions would not stop root.
  const record = join(
    directory,
    readdirSync(directory).find((name) => name.includes(".members-"))!,
  );
  rmSync(record);
  mkdirSync(record);
  await ctl.out("put a 3", { HOME: "" });
  const env = { XDG_STATE_HOME: makeTempDir("state") };
  await ctl.out("put a 4", env);
  await cluster.member(0).stop();
  await ctl.out(`put a 5 ${LONG_TIMEOUT}`, env);
});
