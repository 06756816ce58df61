/** `cluster roll` with mTLS and auth, while a Go client writes, watches and holds a lock. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Ctl } from "../harness/ctl.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { startRestartService } from "../harness/restart-service.ts";
import { launcher } from "../harness/server-kind.ts";
import { Application } from "../migration/application.ts";
import { findSkipReason, type MixedCluster, withCluster } from "../migration/mixed-cluster.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { LAST_RELEASE } from "../upgrade/releases.ts";

const OPTIONS = { timeout: 900_000 };
const { skip } = await goTools("application");
const released = await releasedBuild(LAST_RELEASE);

/** Rolls the cluster through one endpoint. `change` runs while a member is stopped. */
async function roll(mixed: MixedCluster, ctl: Ctl, change: (member: Member) => void) {
  const order: Member[] = [];
  const service = await startRestartService(async (name) => {
    const member = mixed.members.find((candidate) => candidate.name === name)!;
    assert.equal(mixed.running.length, 3);
    assert.notEqual(await mixed.leader(), member, "the leader was stopped");
    order.push(member);
    await member.stop();
    change(member);
    member.spawn();
  });
  const { code, stdout, stderr } = await ctl.run(
    ["cluster", "roll", "--settle=1s", ...service.command],
    { env: { XDG_STATE_HOME: makeTempDir("state") }, timeoutMs: OPTIONS.timeout },
  );
  service.close();
  assert.deepEqual([code, service.errors], [0, []], stdout + stderr);
  assert.deepEqual([order.length, new Set(order).size], [3, 3]);
  assert.equal(stderr.match(/moved the leadership/g)?.length, 1, stderr);
  await mixed.checkHashes();
}

/** The callers are root's certificate, and a password whose token no restart preserves. */
async function withApplication(
  mixed: MixedCluster,
  work: (byCertificate: Ctl, byPassword: Ctl) => Promise<void>,
): Promise<void> {
  const ctl = mixed.ctl(mixed.members[0]!);
  await ctl.out("user", "add", "admin:secret");
  await ctl.out("user", "grant-role", "admin", "root");
  const application = await Application.start(mixed.deployment!);
  try {
    await work(ctl, new Ctl(ctl.name, [...ctl.command, "--user=admin:secret"], ctl.endpoints));
    await application.waitForWrites();
    await application.verify();
  } finally {
    application.kill();
  }
}

test("a roll upgrades and restarts a cluster", { ...OPTIONS, skip: skip || released.skip }, () => {
  assert.ok(released.skip === false, "no released build");
  return withCluster({ command: released.command, isSecure: true }, (mixed) =>
    withApplication(mixed, async (byCertificate, byPassword) => {
      // The released command would otherwise count as etcd's.
      mixed.etcd = [];
      await roll(mixed, byPassword, (member) => (member.command = launcher("kvorum")));
      const status = await byCertificate.out("status");
      assert.ok(!status.includes(`kvorum ${LAST_RELEASE.version}`), status);
      await roll(mixed, byCertificate, () => undefined);
    }),
  );
});

test(
  "a roll restarts etcd and takes it over",
  { ...OPTIONS, skip: skip || (await findSkipReason("3.7")) },
  () =>
    withCluster({ isSecure: true }, (mixed) =>
      withApplication(mixed, async (byCertificate, byPassword) => {
        await roll(mixed, byCertificate, () => undefined);
        await roll(mixed, byPassword, (member) => mixed.setKind(member, "kvorum"));
        assert.match(await byCertificate.out("migrate", "finalize", "--yes"), /is finalized/);
      }),
    ),
);
