/** Older releases of etcd: the gate on auth and alarms, and the stopped route. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { putOp, txnOp } from "@kvorum/client";
import { AlarmRequest_AlarmAction, AlarmType, Auth } from "@kvorum/proto";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, type MixedCluster, withCluster } from "./mixed-cluster.ts";
import { findRelease, Unavailable } from "./past/releases.ts";
import { dryRun, waitForState } from "./past/take-over.ts";

type Three = [Member, Member, Member];

const version = "3.5.15";
const skip = await findSkipReason(version);
const etcd34 = await findRelease(4).catch((error: unknown) => {
  if (error instanceof Unavailable) return error;
  throw error;
});

async function waitForFailure(mixed: MixedCluster, command: string, text: RegExp): Promise<void> {
  const fail = async (): Promise<boolean> => {
    const { code, stdout } = await mixed.ctl().run(command.split(" "));
    assert.match(stdout.replaceAll(/\s+/g, " "), text);
    return code !== 0;
  };
  await waitFor(fail, `${command} to fail`, mixed.wait);
}

/** One member stops early, and so lacks a user and keys that the others have. */
async function takeStoppedRoute(mixed: MixedCluster, clusterVersion: string): Promise<void> {
  const [first, second, early] = mixed.members as Three;
  await mixed.moveLeader(first);
  const check = await mixed
    .ctl()
    .json<{ route: string; downtimeSeconds: number }>("migrate", "check");
  assert.deepEqual([check.route, check.downtimeSeconds], ["stopped", 10]);
  assert.match((await dryRun(mixed, early)).output, /FAILED.*--adopt-all-at-once/);
  const { code, output } = await dryRun(mixed, early, "--adopt-all-at-once");
  assert.equal(code, 0, output);

  const etcd = mixed.client(first);
  await etcd.call(Auth.userAdd, { name: "ann", password: "of ann" });
  await etcd.kv.put({ key: "/app/a", lease: (await etcd.lease.grant({ TTL: 3600 })).ID });
  await mixed.beginAdoption(early);
  await early.waitForLog("waiting for etcd to stop");
  await etcd.call(Auth.userAdd, { name: "bob", password: "of bob" });
  const { header } = await etcd.kv.put({ key: "/app/b" });
  await etcd.kv.compact({ revision: header!.revision });
  const { ID } = await etcd.lease.grant({ TTL: 3600 });
  await etcd.kv.put({ key: "/app/c", lease: ID });
  await etcd.lease.grant({ TTL: 3600 });
  const before = await waitForState(mixed, first);
  assert.ok(existsSync(join(early.dataDir, "member/snap/db")), "it has not waited");

  await second.kill();
  await mixed.adoptTogether([first, second]);
  assert.equal(await mixed.waitUntilHealthy(), "converted");
  for (const member of mixed.members) {
    assert.deepEqual(await waitForState(mixed, member), before, member.name);
    assert.equal(await mixed.clusterVersion(member), clusterVersion);
    for (const name of ["ann", "bob"]) {
      await mixed.client(member).call(Auth.authenticate, { name, password: `of ${name}` });
    }
  }
  const client = mixed.client(early);
  await client.lease.revoke(ID);
  assert.equal((await client.kv.range({ key: "/app/c" })).count, 0);
  const changePassword = () => client.call(Auth.userChangePassword, { name: "ann", password: "b" });
  if (clusterVersion === "3.4.0") await assert.rejects(changePassword(), /migrate finalize/);
  await mixed.ctl().out("migrate", "finalize", "--yes");
  await changePassword();
  await waitFor(async () => (await mixed.clusterVersion(early)) === "3.7.0", "version 3.7");
  await mixed.checkHashes();
}

test("etcd 3.4 converts with a stop", { skip: etcd34 instanceof Error && etcd34.message }, () =>
  withCluster(
    { command: etcd34 instanceof Error ? [] : [etcd34.server], isSecure: true },
    (mixed) => takeStoppedRoute(mixed, "3.4.0"),
  ),
);

test("an early 3.5 with auth converts with a stop", { skip }, () =>
  withCluster({ version, isSecure: true }, (mixed) => takeStoppedRoute(mixed, "3.5.0")),
);

test("with auth, an early release gets a shadow member, but no voter", { skip }, () =>
  withCluster({ version, isSecure: true }, async (mixed) => {
    const reason =
      /while auth is enabled, so Kvorum cannot vote beside it: upgrade etcd to 3\.5\.30/;
    const { certFile, keyFile } = mixed.deployment!.rootFiles;
    const shadow = await mixed.startShadow({
      "shadow-cert-file": certFile,
      "shadow-key-file": keyFile,
    });
    assert.equal(await mixed.waitUntilHealthy(), "shadow");
    assert.match((await mixed.ctl(shadow).run(["migrate", "promote"])).stderr, reason);
    const member = mixed.members[0]!;
    await assert.rejects(mixed.adopt(member), reason);
    mixed.setKind(member, "etcd");
    await member.start();
    await mixed.checkHashes();
  }),
);

for (const remedy of ["convert", "upgrade"] as const) {
  test(
    `a member that was converted while its peers were down ignores them until they ${remedy}`,
    { skip: skip || (await findSkipReason("3.5")) },
    () =>
      withCluster({ version, isSecure: true }, async (mixed) => {
        const [kvorum, ...others] = mixed.members as Three;
        await Promise.all(mixed.members.map((member) => member.stop()));
        mixed.setKind(kvorum, "kvorum");
        kvorum.spawn();
        await kvorum.waitForLog("converted etcd's data directory");
        await Promise.all(others.map((member) => member.start()));
        mixed.closeClients();
        await mixed.client(others[0]).kv.put({ key: "/app/a" });
        await kvorum.waitForLog("ignoring a peer");
        const advice = /exchanges no Raft messages.*together.*--adopt-all-at-once.*3\.5\.30/;
        for (const command of ["status", "migrate status"]) {
          await waitForFailure(mixed, command, advice);
        }
        assert.ok(
          !kvorum.log.some((line) => line.includes("ready to serve") && line.includes(".ts:")),
          "it has served",
        );
        if (remedy === "convert") await mixed.adoptTogether(others);
        else {
          mixed.etcd = [(await findRelease(5)).server];
          for (const member of others) {
            await member.stop();
            mixed.setKind(member, "etcd");
            await member.start();
          }
        }
        assert.equal(await mixed.waitUntilHealthy(), remedy === "convert" ? "converted" : "mixed");
        await mixed.checkHashes();
      }),
  );
}

test("auth or an alarm that appears later is reported, and costs no quorum", { skip }, () =>
  withCluster({ version, isSecure: true, hasAuth: false }, async (mixed) => {
    const [kvorum, etcd, spare] = mixed.members as Three;
    await mixed.adopt(kvorum);
    assert.equal(await mixed.waitUntilHealthy(), "mixed");
    await assert.rejects(mixed.client(kvorum).call(Auth.authEnable, {}), /runs etcd 3\.5\.15/);

    await mixed.client(etcd).call(Auth.authEnable, {});
    await waitForFailure(mixed, "migrate status", /while auth is enabled.*auth disable/);
    await Promise.all([spare.stop(), kvorum.stop()]);
    await kvorum.start();
    mixed.closeClients();
    await mixed.client(kvorum).kv.put({ key: "/app/a" });
    await spare.start();
    await mixed.ctl(kvorum).out("auth", "disable");
    await mixed.waitUntilHealthy();

    const alarm = { alarm: AlarmType.NOSPACE, memberID: await mixed.idOf(etcd) };
    await mixed
      .client(etcd)
      .maintenance.alarm({ ...alarm, action: AlarmRequest_AlarmAction.ACTIVATE });
    await waitForFailure(mixed, "migrate status", /while an alarm is active.*alarm disarm/);
    const nested = {
      success: [txnOp({ compare: [], success: [putOp("/app/b", "")], failure: [] })],
    };
    await assert.rejects(mixed.client(kvorum).kv.txn(nested), /database space exceeded/);
    await mixed.ctl(kvorum).out("alarm", "disarm");
    await mixed.waitUntilHealthy();
    await mixed.checkHashes();
  }),
);
