/** The copy of the data directory that `kubeadm upgrade` takes, and the ways in which it is put back. */
import assert from "node:assert/strict";
import { mkdirSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";
import { revert, runKvorum } from "./revert.ts";

async function copy(from: string, to: string): Promise<void> {
  const { code, stderr } = await runCommand("cp", ["-r", from, to]);
  assert.equal(code, 0, stderr);
}

/** As with kubeadm, the copy fails if the running member deletes a file meanwhile, and is then repeated. */
function backUp({ dataDir }: Member): Promise<string> {
  return waitFor(async () => {
    const backup = join(makeTempDir("kubeadm"), "kubeadm-backup-etcd-2026-01-02-03-04-05");
    mkdirSync(backup, { mode: 0o700 });
    await copy(dataDir, backup);
    return backup;
  }, "a copy of the data directory");
}

test(
  "a member starts after kubeadm's rollback, and names the remedy if an outdated copy is put in its place",
  { skip: await findSkipReason("3.7") },
  () =>
    withCluster({ flags: { "election-timeout": "5000" } }, async (mixed) => {
      const leader = await mixed.leader();
      const member = mixed.members.find((other) => other !== leader)!;
      const directory = join(member.dataDir, "member");
      const inBackup = (backup: string): string => join(backup, basename(member.dataDir), "member");
      const write = async (): Promise<void> => {
        await mixed.ctl(leader).out("put", "key", "value");
        await mixed.checkHashes();
      };
      /** Runs `check` on the stopped member's files with a copy over them, or in their place. */
      const withCopy = async (backup: string, isMerged: boolean, check: () => Promise<void>) => {
        const aside = join(makeTempDir("aside"), "member");
        renameSync(directory, aside);
        if (isMerged) await copy(aside, member.dataDir);
        await copy(inBackup(backup), member.dataDir);
        await check();
        renameSync(directory, `${aside}.used`);
        renameSync(aside, directory);
      };
      const refuses =
        (remedy: RegExp, ...flags: string[]) =>
        async (): Promise<void> => {
          const { code, stderr } = await runKvorum(member, ...flags);
          assert.equal(code, 1);
          assert.match(stderr, remedy);
        };

      const ofEtcd = await backUp(member);
      await mixed.adopt(member);
      await write();
      const ofKvorum = await backUp(member);
      await write();
      // kubeadm's rollback does not stop the member, and nests the copy in its directory.
      for (const backup of [ofEtcd, ofKvorum]) await copy(backup, member.dataDir);
      await member.kill();
      await member.start();
      assert.ok(member.hasLogged("ignoring an outdated copy of the data that kubeadm has left"));
      await write();
      await member.stop();

      const OUTDATED = /has lost data that it had acknowledged.*kvorumctl member remove/;
      const MIXED = /older copy had been written over the directory.*kvorumctl member remove/;
      await withCopy(ofEtcd, true, refuses(MIXED));
      await withCopy(ofEtcd, true, refuses(MIXED, "--revert-to-etcd"));
      await withCopy(ofEtcd, false, refuses(OUTDATED));
      await withCopy(ofKvorum, true, refuses(OUTDATED));
      await withCopy(ofKvorum, false, refuses(OUTDATED));

      // kubeadm puts etcd's image back, which leaves an empty database.
      const etcd = await runCommand(mixed.etcd[0]!, member.argv.slice(member.command.length));
      assert.match(etcd.stderr, /failed to open WAL/);
      assert.notEqual(etcd.code, 0);
      await revert(mixed, member);
      await write();
      await member.stop();
      await withCopy(ofKvorum, true, refuses(MIXED));
    }),
);
