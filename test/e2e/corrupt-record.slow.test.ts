/** Tests a real member after flipping a bit in one record of its storage engine. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { corruptValue } from "../harness/corrupt-value.ts";
import type { Member } from "../harness/member.ts";
import type { RunResult } from "../harness/run-command.ts";
import { engineFlags } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const CORRUPT_KEY_ERROR = 'kvorum: corrupt on this member: key "lost" at revision';

async function startCluster(t: TestContext, size: number): Promise<{ cluster: Cluster; ctl: Ctl }> {
  const cluster = await Cluster.start({ size, kind: "kvorum" });
  t.after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  // The first block of values also holds records that a member needs to start. This value fills that block.
  await ctl.out("put", "filler", ".".repeat(5000));
  return { cluster, ctl };
}

/** Long enough that each value fills an engine block. */
const valueOf = (key: string): string => `the value of ${key}`.padEnd(2500, ".");

/** Corrupts the value on the member's disk and restarts the member. */
async function corrupt(ctl: Ctl, member: Member, value: string): Promise<void> {
  await ctl.withEndpoints(member.endpoint).out("defrag");
  await member.stop();
  corruptValue(member, value);
  await member.start();
}

function stderrOfFailure({ code, stdout, stderr }: RunResult): string {
  assert.notEqual(code, 0, stdout);
  return stderr;
}

test("a single member serves and backs up everything except a corrupt record, even after compactions", async (t) => {
  const { cluster, ctl } = await startCluster(t, 1);
  const member = cluster.member(0);
  await ctl.out("put", "lost", "an older value");
  for (const key of ["lost", "before", "behind"]) await ctl.out("put", key, valueOf(key));
  await corrupt(ctl, member, "the value of lost");

  assert.match(
    stderrOfFailure(await ctl.run(["get", "lost"])),
    /DataLoss.*key "lost" at revision 4/,
  );
  assert.equal(
    await ctl.out("get", "b", "--prefix", "--print-value-only"),
    `${valueOf("before")}\n${valueOf("behind")}\n`,
  );
  assert.ok(member.hasLogged("a stored record is corrupt"));
  assert.match(await ctl.out("endpoint", "status"), /damaged records: 1/);
  const status = await ctl.run(["status"]);
  assert.equal(status.code, 7, status.stderr);
  assert.match(status.stdout, /m0: 1 record is corrupt on its disk/);
  const swap = 'val("lost") = "x"\n\nput before new\n\n\n';
  assert.ok(stderrOfFailure(await ctl.run(["txn"], { input: swap })).includes(CORRUPT_KEY_ERROR));

  // The compaction hits the corrupt record now, and again after each restart.
  await ctl.out("compact", "6", "--physical");
  await member.stop();
  await member.start();
  assert.ok(stderrOfFailure(await ctl.run(["get", "lost"])).includes(CORRUPT_KEY_ERROR));

  const file = join(cluster.dir, "backup.db");
  const failed = stderrOfFailure(await ctl.run(["snapshot", "save", file]));
  assert.ok(failed.includes(CORRUPT_KEY_ERROR) && failed.includes("--skip-corrupt"), failed);
  assert.ok(!existsSync(file));
  const saved = await ctl.run(["snapshot", "save", file, "--skip-corrupt"]);
  assert.equal(saved.code, 0, saved.stderr);
  assert.match(saved.stderr, /Skipped corrupt records: key "lost" at revision 4\n/);
  await member.stop();
  member.wipe();
  await ctl.out(
    "snapshot",
    "restore",
    file,
    ...engineFlags(),
    `--data-dir=${member.dataDir}`,
    `--name=${member.name}`,
    `--initial-cluster=${member.name}=${member.peerUrl}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
  );
  await member.start();
  assert.equal(
    await ctl.out("get", "", "--prefix", "--keys-only"),
    "before\n\nbehind\n\nfiller\n\n",
  );
});

test("overwriting the key and compacting removes the corruption", async (t) => {
  const { cluster, ctl } = await startCluster(t, 1);
  for (const key of ["lost", "other"]) await ctl.out("put", key, valueOf(key));
  await corrupt(ctl, cluster.member(0), "the value of lost");
  assert.ok(stderrOfFailure(await ctl.run(["endpoint", "hashkv"])).includes(CORRUPT_KEY_ERROR));
  await ctl.out("put", "lost", "found");
  assert.equal(await ctl.out("get", "lost", "--print-value-only"), "found\n");
  assert.ok(
    stderrOfFailure(await ctl.run(["snapshot", "save", join(cluster.dir, "a.db")])).includes(
      CORRUPT_KEY_ERROR,
    ),
  );
  await ctl.out("compact", "5", "--physical");
  await ctl.out("endpoint", "hashkv");
  await ctl.out("snapshot", "save", join(cluster.dir, "b.db"));
  assert.doesNotMatch(await ctl.out("endpoint", "status"), /damaged/);
  assert.match(await ctl.out("status"), /All is well/);
});

test("a member stops rather than apply an entry differently from the others, and can rejoin", async (t) => {
  const { cluster, ctl } = await startCluster(t, 3);
  const [corrupted, ...others] = cluster.members as [Member, Member, Member];
  const healthyCtl = ctl.withEndpoints(others.map(({ endpoint }) => endpoint).join(","));
  for (const key of ["lost", "other"]) await ctl.out("put", key, valueOf(key));
  await corrupt(ctl, corrupted, "the value of lost");
  // The member rejects a request that it could not apply, so the request has no effect.
  const swap = `val("lost") = "${valueOf("lost")}"\n\nput other swapped\n\n\n`;
  assert.ok(
    stderrOfFailure(
      await ctl.withEndpoints(corrupted.endpoint).run(["txn"], { input: swap }),
    ).includes(CORRUPT_KEY_ERROR),
  );
  assert.equal(
    await ctl.withEndpoints(corrupted.endpoint).out("get", "other", "--print-value-only"),
    `${valueOf("other")}\n`,
  );

  const done = await healthyCtl.run(["txn"], { input: swap });
  assert.equal(done.code, 0, done.stderr);
  assert.deepEqual(await corrupted.exited(), { code: 1, signal: undefined });
  assert.ok(corrupted.hasLogged('corrupt on this member only: key \\"lost\\" at revision 3'));
  assert.ok(corrupted.hasLogged("rejoin it"));
  assert.equal(await healthyCtl.out("get", "other", "--print-value-only"), "swapped\n");

  const { members } = await healthyCtl.json<{ members: { name: string; ID: bigint }[] }>(
    "member",
    "list",
  );
  assert.equal(members.length, 3);
  const list = await healthyCtl.out("member", "list");
  const id = list
    .split("\n")
    .find((line) => line.includes(corrupted.name))!
    .split(",")[0]!;
  await healthyCtl.out("member", "remove", id);
  // A member can be added only after the others have been connected for a few seconds.
  const add = ["member", "add", corrupted.name, `--peer-urls=${corrupted.peerUrl}`];
  await waitFor(async () => (await healthyCtl.run(add)).code === 0, "the member to be added");
  corrupted.wipe();
  corrupted.flags["initial-cluster-state"] = "existing";
  await corrupted.start();
  const rejoinedCtl = ctl.withEndpoints(corrupted.endpoint);
  await waitFor(
    async () =>
      (await rejoinedCtl.out("get", "lost", "--print-value-only")) === `${valueOf("lost")}\n`,
    "the rejoined member to serve the value",
  );
});
