import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Application } from "./application.ts";
import { findSkipReason, type MixedCluster, withCluster } from "./mixed-cluster.ts";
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

for (const version of ["3.5", "3.6", "3.7"] as const) {
  test(
    `members go back to etcd ${version} in place under writes, and are converted again`,
    { skip: await findSkipReason(version) },
    () => withCluster({ version, isSecure: true }, rollBackAndForth),
  );
}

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
