import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Auth } from "@kvorum/proto";
import type { Member } from "../harness/member.ts";
import { Application } from "./application.ts";
import { findSkipReason, type MixedCluster, withCluster } from "./mixed-cluster.ts";
import { findRelease, Unavailable } from "./past/releases.ts";
import { waitForState } from "./past/take-over.ts";
import { revert, revertDirectory, runKvorum } from "./revert.ts";

async function rollBackAndForth(mixed: MixedCluster): Promise<void> {
  const { members } = mixed;
  const application = await Application.start(mixed.deployment!);
  const check = async (): Promise<void> => {
    await application.waitForWrites();
    await mixed.checkHashes();
  };
  const adoptAll = async (): Promise<void> => {
    for (const [position, member] of members.entries()) {
      await mixed.moveLeader(members[(position + 1) % members.length]!);
      await mixed.adopt(member);
      await check();
    }
  };
  try {
    await adoptAll();
    for (const [position, member] of members.entries()) {
      const id = await mixed.idOf(member);
      assert.match(await revertDirectory(member, "--dry-run"), /^Plan: .* back to etcd 3\.\d/);
      // A killed member leaves entries that only its log holds.
      await (position === 1 ? member.kill() : member.stop());
      await revert(mixed, member);
      assert.equal(await mixed.idOf(member), id);
      await check();
      await mixed.moveLeader(member);
    }
    await members[0]!.kill();
    await members[0]!.start();
    await check();
    await adoptAll();
    await application.verify();
  } finally {
    application.kill();
  }
}

for (const [version, hasAuth] of [
  ["3.5.15", false],
  ["3.6.8", false],
  ["3.6", true],
  ["3.7", true],
] as const) {
  test(
    `members go back to etcd ${version} in place under writes, and are converted again`,
    { skip: await findSkipReason(version) },
    () => withCluster({ version, isSecure: true, hasAuth }, rollBackAndForth),
  );
}

/** One member is behind, and the others are killed, so that their logs hold entries that their stores lack. */
async function goBackTogether(mixed: MixedCluster): Promise<void> {
  const [first, second, behind] = mixed.members as [Member, Member, Member];
  await mixed.client(first).call(Auth.userAdd, { name: "ann", password: "of ann" });
  await mixed.adoptTogether(mixed.members);
  await mixed.moveLeader(first);
  await behind.stop();
  const client = mixed.client(first);
  const { ID } = await client.lease.grant({ TTL: 3600 });
  const { header } = await client.kv.put({ key: "/app/leased", lease: ID });
  await client.kv.compact({ revision: header!.revision });
  await client.call(Auth.roleAdd, { name: "new" });
  await client.call(Auth.userGrantRole, { user: "ann", role: "new" });
  await client.kv.put({ key: "/app/last" });
  const before = await waitForState(mixed, first);
  await Promise.all([first.kill(), second.kill()]);
  await revert(mixed, ...mixed.members);
  mixed.closeClients();
  for (const member of mixed.members) {
    assert.deepEqual(await waitForState(mixed, member), before, member.name);
    await mixed.client(member).call(Auth.authenticate, { name: "ann", password: "of ann" });
  }
  await mixed.client(behind).lease.revoke(ID);
  assert.equal((await mixed.client(first).kv.range({ key: "/app/leased" })).count, 0);
  await mixed.checkHashes();
  await mixed.adoptTogether(mixed.members);
  assert.equal(await mixed.waitUntilHealthy(), "converted");
}

const etcd34 = await findRelease(4).catch((error: unknown) => {
  if (error instanceof Unavailable) return error;
  throw error;
});

test("all go back to etcd 3.4 together", { skip: etcd34 instanceof Error && etcd34.message }, () =>
  withCluster(
    { command: etcd34 instanceof Error ? [] : [etcd34.server], isSecure: true },
    goBackTogether,
  ),
);

for (const version of ["3.5.15", "3.6.8"] as const) {
  test(
    `all go back to etcd ${version} with auth together`,
    { skip: await findSkipReason(version) },
    () => withCluster({ version, isSecure: true }, goBackTogether),
  );
}

test("a member that never ran etcd goes back too", { skip: await findSkipReason("3.5") }, () =>
  withCluster({ version: "3.5" }, async (mixed) => {
    const member = mixed.members[0]!;
    await mixed.replace(member, "kvorum");
    await mixed.ctl().out("put", "key", "value");
    await mixed.checkHashes();
    await member.stop();
    await revert(mixed, member);
    await mixed.moveLeader(member);
    await mixed.checkHashes();
  }),
);

for (const engine of ["leveldb", "rocksdb"]) {
  test(
    `a single member on ${engine} with a separate WAL directory goes back until it is finalized`,
    { skip: await findSkipReason("3.7") },
    () =>
      withCluster(
        {
          size: 1,
          prepare: async ({ members: [member] }) =>
            void (member!.flags["wal-dir"] = `${member!.dataDir}-wal`),
        },
        async (mixed) => {
          const member = mixed.members[0]!;
          const refusal = async (...flags: string[]): Promise<string> => {
            const { code, stderr } = await runKvorum(member, "--revert-to-etcd", ...flags);
            assert.equal(code, 1);
            return stderr;
          };
          const adopt = async (): Promise<void> => {
            await member.stop();
            member.env["ETCD_STORAGE_ENGINE"] = engine;
            await mixed.adopt(member);
            delete member.env["ETCD_STORAGE_ENGINE"];
          };
          assert.match(await revertDirectory(member), /already holds the data of etcd/);
          await mixed.waitUntilHealthy();
          await adopt();
          await mixed.ctl().out("put", "key", "from kvorum");
          assert.match(await refusal(), /in use by another process: stop the member first/);
          await member.kill();
          assert.match(await refusal("--wal-dir=/nonexistent"), /correct --wal-dir/);
          await revertDirectory(member, "--dry-run");
          await revertDirectory(member);
          const list = (directory: string): string[] =>
            readdirSync(directory, { recursive: true, encoding: "utf8" })
              .map(
                (name) => `${name} ${(statSync(join(directory, name)).mode & 0o777).toString(8)}`,
              )
              .map((line) => line.replace(/\w{16}-\w{16}/, "N"))
              .sort();
          assert.deepEqual(
            [list(join(member.dataDir, "member")), list(member.flags["wal-dir"]!)],
            [["snap 700", "snap/N.snap 600", "snap/db 600"], ["N.wal 600"]],
          );
          mixed.setKind(member, "etcd");
          await member.start();
          assert.match(await mixed.ctl().out("get", "key"), /from kvorum/);
          await adopt();
          await mixed.ctl().out("migrate", "finalize", "--yes");
          assert.match(await refusal("--dry-run"), /is finalized.*snapshot save/);
          await member.kill();
          assert.match(await refusal(), /finalize/);
          await member.start();
          await member.stop();
          assert.match(await refusal(), /is finalized.*snapshot save/);
        },
      ),
  );
}

test("a shadow member does not become etcd", { skip: await findSkipReason("3.7") }, () =>
  withCluster({ size: 1 }, async (mixed) => {
    const shadow = await mixed.startShadow();
    await shadow.stop();
    delete shadow.flags["shadow"];
    const { code, stderr } = await runKvorum(shadow, "--revert-to-etcd");
    assert.equal(code, 1);
    assert.match(stderr, /shadow member.*migrate remove-shadow/);
  }),
);
