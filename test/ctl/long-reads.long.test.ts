/** Reads that take longer than the default timeout, and members that fail while a shell runs. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { Scene } from "../failover/scene.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import { startCommand } from "../harness/run-command.ts";

test("a read over a thin link outlasts the default timeout, but not an explicit one", async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  const member = cluster.member(0);
  const shape = { roundTripMs: 100, bitsPerSecond: 1_000_000 };
  const relay = await startLinkRelay({ host: "127.0.0.1", port: member.clientPort }, shape);
  t.after(() => Promise.all([relay.close(), cluster.dispose()]));
  const value = "x".repeat(1_000_000);
  await cluster.clientOf(member).put("a").value(value);
  const ctl = kvorumctl(`127.0.0.1:${relay.port}`);
  assert.ok((await ctl.out("get", "a")) === `a\n${value}\n`);
  assert.equal((await ctl.run(["get", "a", "--command-timeout=5s"])).code, 1);
});

test("a script saves a snapshot at 300 ms and 30 Mbit/s, with a member cut off and an expired token", async (t) => {
  const scene = await Scene.start(t, "JWT");
  const { admin, cluster, network } = scene;
  for (let i = 0; i < 25; i++) await admin.kv.put({ key: `k${i}`, value: randomBytes(1_000_000) });
  const leader = await scene.leaderOf(cluster.members);
  const cutOff = cluster.members.find((member) => member !== leader)!;
  network.isolate(cutOff, await scene.idOf(cutOff));
  const { header } = await admin.kv.put({ key: "a", value: "1" }, { endpoint: leader.endpoint });
  const shape = { roundTripMs: 300, bitsPerSecond: 30_000_000 };
  const relays = await Promise.all(
    [...new Set([cutOff, ...cluster.members])].map(({ clientPort: port }) =>
      startLinkRelay({ host: "127.0.0.1", port }, shape),
    ),
  );
  t.after(() => Promise.all(relays.map((relay) => relay.close())));
  const ctl = scene.ctl(cutOff).withEndpoints(relays.map(({ port }) => `127.0.0.1:${port}`).join());
  const file = join(cluster.dir, "a.db");
  // Each transfer outlasts the token that it began with.
  const input = `${`snapshot save ${file} --require-quorum -q\n`.repeat(2)}put a 2\n`;
  const { code, stdout, stderr } = await ctl.run(["shell"], { input, timeoutMs: 120_000 });
  assert.deepEqual([code, stdout], [0, "OK\n"], stderr);
  assert.equal(
    (await ctl.json<{ revision: number }>("snapshot", "status", file)).revision,
    header!.revision,
  );
});

test("a shell with mTLS and auth moves on when its member freezes", async (t) => {
  const scene = await Scene.start(t, "certificate");
  const member = await scene.leaderOf(scene.cluster.members);
  const { command, endpoints } = scene.ctl(member);
  const shell = startCommand(command[0]!, [
    ...command.slice(1),
    `--endpoints=${endpoints}`,
    "--command-timeout=30s",
    "shell",
  ]);
  const ask = async (line: string): Promise<string> => {
    shell.stdin!.write(`${line}\n`);
    return String(await Promise.race([once(shell.stdout!, "data"), once(shell.stderr!, "data")]));
  };
  assert.equal(await ask("put a 1"), "OK\n");
  member.pause();
  assert.equal(await ask("get a"), "a\n1\n");
  assert.equal(await ask("put a 2"), "OK\n");
  member.resume();
  shell.stdin!.end();
  assert.deepEqual(await once(shell, "exit"), [0, null]);
});
