import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { readLastBackup } from "./last-backup.ts";

test("a save without space leaves no trace, and a stored one counts across a restart", async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.dispose());
  const [member, ctl] = [cluster.member(0), kvorumctl(cluster.endpoints)];
  const directory = makeTempDir("snapshots");
  const save = ["snapshot", "save", `${directory}/`, "--quiet"];
  const { code, stderr } = await ctl.run(save, { env: { KVORUM_MIN_FREE_BYTES: "1000TB" } });
  assert.match(stderr, /^Error: not enough space for \S+: \d+ MiB missing, [^\n]*\n$/);
  assert.deepEqual([code, readdirSync(directory), await readLastBackup(member)], [5, [], 0]);
  await ctl.out(...save);
  await member.kill();
  await member.start();
  assert.notEqual(await readLastBackup(member), 0);
});
