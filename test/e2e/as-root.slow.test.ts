/** Root runs the daemon and offline commands on the data directory of another user. */
// @repeat rocksdb
import assert from "node:assert/strict";
import { chownSync, lstatSync, mkdirSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { engineFlags } from "../harness/server-kind.ts";

const skip = process.getuid?.() !== 0 && "only root can change file ownership";
const OWNER = 4242;

function createOwned(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chownSync(path, OWNER, OWNER);
}

function assertOwned(...directories: string[]): void {
  const paths = directories.flatMap((directory) =>
    ["", ...readdirSync(directory, { recursive: true, encoding: "utf8" })].map(
      (name) => `${directory}/${name}`,
    ),
  );
  assert.deepEqual(
    paths.filter((path) => lstatSync(path).uid !== OWNER),
    [],
  );
}

test("every file stays its owner's, also when the daemon is killed", { skip }, async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.dispose());
  const member = cluster.member(0);
  const [{ dataDir }, { dir }] = [member, cluster];
  const ctl = kvorumctl(member.endpoint);
  createOwned(dataDir);
  member.flags["wal-dir"] = `${dir}/wal`;
  await member.start();
  await ctl.out("put", "a", "1");
  await ctl.out("snapshot", "save", `${dir}/saved.db`);
  assert.notEqual((await ctl.run(["defrag", `--data-dir=${dataDir}`])).code, 0, "the lock is held");
  await member.kill();
  assertOwned(dataDir, `${dir}/wal`);

  await ctl.out("defrag", `--data-dir=${dataDir}`);
  assertOwned(dataDir);
  member.flags["force-new-cluster"] = "true";
  await member.start();
  await member.stop();
  assertOwned(dataDir, `${dir}/wal`);

  createOwned(`${dir}/restored`);
  const targets = [`--data-dir=${dir}/restored`, `--wal-dir=${dir}/restored-wal`];
  await ctl.out("snapshot", "restore", `${dir}/saved.db`, ...targets, ...engineFlags());
  assertOwned(`${dir}/restored`, `${dir}/restored-wal`);
});
