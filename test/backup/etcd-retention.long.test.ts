/** Runs `snapshot save --keep` against etcd, whose IDs do not tell one history from another. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";

const tools = await goTools("etcd", "etcdutl");
const { skip } = tools;

async function setUp(t: TestContext) {
  const cluster = await Cluster.start({ size: 1, kind: "etcd" });
  t.after(() => cluster.dispose());
  const [member, ctl, directory] = [
    cluster.member(0),
    kvorumctl(cluster.endpoints),
    join(cluster.dir, "backups"),
  ];
  const write = async (...keys: string[]): Promise<void> => {
    const client = cluster.clientOf(member);
    for (const key of keys) await client.put(key).value("1");
    await client.kv.compact({
      revision: (await cluster.statusOf(member)).revision,
      physical: true,
    });
  };
  const save = async (...flags: string[]): Promise<{ file: string; kept?: string[] }> => {
    const { code, stdout, stderr } = await ctl.run([
      "snapshot",
      "save",
      directory,
      "--directory",
      "-ojson",
      ...flags,
    ]);
    assert.equal(code, 0, stderr);
    const result = JSON.parse(stdout);
    assert.equal(stderr.includes('"warn"'), result.kept !== undefined, stderr);
    return result;
  };
  const list = (): string[] => readdirSync(directory).map((name) => join(directory, name));
  return { member, ctl, write, save, list };
}

test("retention works on an empty, an idle and a compacted etcd, and across a switch", {
  skip,
}, async (t) => {
  const { member, ctl, write, save, list } = await setUp(t);
  await save();
  let previous = (await save()).file;
  const job = async (...flags: string[]): Promise<void> => {
    const { file, kept } = await save("--keep=2", ...flags);
    assert.deepEqual([list(), kept], [[previous, file], undefined]);
    previous = file;
  };
  await job();
  for (const flags of [["--compress"], ["--compress"], []]) {
    await write("a", "b");
    await job(...flags);
  }
  await job();
  await member.stop();
  member.command = launcher("kvorum");
  member.flags["adopt-etcd-data"] = "true";
  await member.start();
  await write("a", "b");
  for (let run = 0; run < 3; run++) await job("--compress");
  await member.stop();
  const stopped = `${member.dataDir}.db.gz`;
  await ctl.out("snapshot", "save", stopped, "--compress", `--data-dir=${member.dataDir}`);
  assert.equal(readFileSync(stopped).toString("hex", 0, 2), "1f8b");
  assert.match(await ctl.out("snapshot", "status", stopped), /^\w+, 9, 2, /);
});

test("the files of an emptied or restored etcd stay, and corrupt ones do not count", {
  skip,
}, async (t) => {
  const { member, write, save, list } = await setUp(t);
  await write("a", "b", "c", "d");
  const older = (await save("--keep=2")).file;
  await write("precious");
  await save("--keep=2", "--compress");
  const names = [
    "name",
    "data-dir",
    "initial-cluster",
    "initial-cluster-token",
    "initial-advertise-peer-urls",
  ];
  const restore = [
    "snapshot",
    "restore",
    older,
    ...names.map((name) => `--${name}=${member.flags[name]}`),
  ];
  for (const isRestored of [true, false]) {
    const lost = list();
    await member.kill();
    member.wipe();
    if (isRestored && tools.skip === false)
      assert.equal((await runCommand(tools.path.etcdutl, restore)).code, 0);
    await member.start();
    for (let run = 0; run < 3; run++) {
      await write("a", "b", "c", "d", ...Array<string>(isRestored ? 0 : 20).fill("new"));
      const { file, kept } = await save("--keep=1");
      assert.deepEqual([list(), kept], [[...lost, file], lost]);
    }
  }
  const before = list();
  const truncated = (await save("--keep=2", "--compress")).file;
  truncateSync(truncated, readFileSync(truncated).length - 9);
  const corrupt = (await save("--keep=2")).file;
  writeFileSync(corrupt, readFileSync(corrupt).fill(1, 2000, 2001));
  const { file } = await save("--keep=2");
  assert.deepEqual(list(), [...before, truncated, corrupt, file]);
});

test("a file with only leased keys does not lead to the deletion of a lost cluster's data", {
  skip,
}, async (t) => {
  const { member, ctl, write, save, list } = await setUp(t);
  await write("precious");
  const lease = (await ctl.out("lease", "grant", "31536000")).split(" ")[1]!;
  await ctl.out("put", "license", "1", `--lease=${lease}`);
  await save("--keep=9");
  await ctl.out("del", "precious");
  await write();
  await save("--keep=9");
  const lost = list();
  await member.kill();
  member.wipe();
  await member.start();
  for (let entry = 0; entry < 3; entry++) await ctl.out("lease", "grant", "60");
  // No key from the lost cluster's revisions remains to contradict its files.
  await write(...Array<string>(20).fill("scratch"));
  await ctl.out("del", "scratch");
  await write("new");
  const { file } = await save("--keep=1");
  assert.deepEqual(list(), [...lost, file]);
});
