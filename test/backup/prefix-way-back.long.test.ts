/** Pastes the command with which a prefix restore and its siblings say that they can be reverted. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { allKeys, prefixRange } from "@kvorum/client";
import { connect, startCluster } from "../client/connect.ts";
import { jsonLines } from "../ctl/bulk-cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { follow, paste } from "../harness/paste.ts";
import { startCommand } from "../harness/run-command.ts";
import type { ServerKind } from "../harness/server-kind.ts";

/** Each is the prefix's bytes in Latin-1. */
const PREFIXES = ["/app/", "", "-x", "it's a $HOME \\ \"*!", "tab\tline\n", "\xc3\xa9\xff"];
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

async function start(t: TestContext, kind: ServerKind) {
  const cluster = await startCluster(t, { size: 1, kind });
  const client = connect(t, cluster);
  const file = join(cluster.dir, "saved.db");
  /** A null value deletes the key. */
  const write = async (prefix: string, values: Record<string, string | null>): Promise<void> => {
    for (const [name, value] of Object.entries(values)) {
      const key = Buffer.from(prefix + name, "latin1");
      await (value === null ? client.kv.deleteRange({ key }) : client.kv.put({ key, value }));
    }
  };
  const read = async (): Promise<Map<string, string>> => {
    const { kvs } = await client.kv.range(allKeys());
    return new Map(kvs.map(({ key, value }) => [latin1(key), latin1(value)]));
  };
  const restore = async (prefix: string, flags = "") => {
    const bytes = Buffer.from(prefix, "latin1").toString("hex").replaceAll(/../g, String.raw`\x$&`);
    const result = await paste(
      `kvorumctl --endpoints ${cluster.endpoints} snapshot restore ${file} --live --prefix=$'${bytes}' ${flags}`,
    );
    assert.equal(result.code, 0, result.stderr);
    return result;
  };
  return { cluster, client, ctl: kvorumctl(cluster.endpoints), file, write, read, restore };
}

for (const kind of ["kvorum", "etcd"] as const) {
  const { skip } = kind === "etcd" ? await goTools("etcd") : { skip: false };

  test(`${kind}: the way back reverts a prefix restore, and keeps later writes`, {
    skip,
  }, async (t) => {
    const { ctl, file, write, read, restore } = await start(t, kind);
    for (const prefix of PREFIXES) await write(prefix, { a: "old", b: "old", c: "old", d: "old" });
    await ctl.out("snapshot", "save", file);
    for (const prefix of PREFIXES) {
      await write(prefix, { a: "new", b: null, c: "new", d: "new", e: "new" });
      const expected = await read();
      const { stderr } = await restore(prefix);
      assert.equal(stderr.includes("Warning: the prefix is empty"), prefix === "");
      assert.equal((await read()).get(`${prefix}a`), "old");
      await write(prefix, { c: "later", d: null, f: "later" });
      expected.set(`${prefix}c`, "later").set(`${prefix}f`, "later").delete(`${prefix}d`);
      assert.match((await follow(stderr, "undo")).stdout, /3 newer kept/);
      assert.deepEqual(await read(), expected, stderr);
    }
  });
}

test("a prefix that the backup lacks causes a warning, and the way back survives a compaction", async (t) => {
  const { client, ctl, file, write, read, restore } = await start(t, "kvorum");
  await ctl.out("snapshot", "save", file);
  await write("/new/", { a: "1", b: "2" });
  const expected = await read();
  const warning =
    /Warning: the backup has no key under \/new\/, so restoring it only deletes 2 keys/;
  assert.match((await restore("/new/", "--dry-run")).stderr, warning);
  assert.match((await restore("", "--dry-run")).stderr, /Warning: the prefix is empty/);
  const { stdout, stderr } = await restore("/new/", "-w json");
  assert.match(stderr, warning);
  const { revision, undoCommand } = JSON.parse(stdout) as { revision: number; undoCommand: string };
  assert.doesNotMatch((await restore("/new/")).stderr, /undo/);
  await client.kv.compact({ revision, physical: true });
  await follow(undoCommand, "undo");
  assert.deepEqual(await read(), expected);
});

for (const fault of ["SIGINT", "a conflict", "a crash of the member"]) {
  test(`the way back reverts a restore that ${fault} has stopped`, async (t) => {
    const { cluster, client, ctl, file, write, read } = await start(t, "kvorum");
    await ctl.out("snapshot", "save", file);
    const entries = Array.from({ length: 40_000 }, (_, i) => [`/many/${i}`, "new"] as const);
    await ctl.run(["import", "-"], { input: jsonLines(entries) });
    const expected = await read();
    const watcher = client.watch(prefixRange("/many/"));
    const [program, ...args] = [...ctl.command, `--endpoints=${ctl.endpoints}`];
    const child = startCommand(program, [
      ...args,
      "snapshot",
      "restore",
      file,
      "--live",
      "--prefix=/many/",
    ]);
    child.stdout!.resume();
    const [stderr, closed] = [child.stderr!.toArray(), once(child, "close")];
    for await (const { events } of watcher) if (events.length > 0) break;
    child.kill("SIGSTOP");
    if (fault === "SIGINT") child.kill("SIGINT");
    else if (fault === "a conflict") await write("/many/", { 9999: "new" });
    else await cluster.member(0).kill();
    child.kill("SIGCONT");
    assert.notEqual((await closed)[0], 0);
    await cluster.startAll();
    await follow((await stderr).join(""), "undo");
    assert.deepEqual(await read(), expected);
  });
}

test("undo, apply and import report their own way back", async (t) => {
  const { ctl, write, read } = await start(t, "kvorum");
  await write("/app/", { a: "1", b: "2" });
  const expected = await read();
  const input = jsonLines([["/app/a", "changed"]], "/app/");
  for (const line of [
    "undo --prefix /app/ --to 1",
    "apply - --prune --prefix /app/",
    "import - --force",
  ]) {
    const { stdout, stderr } = await ctl.run([...line.split(" "), "-w", "json"], { input });
    assert.equal(stderr, "");
    assert.notDeepEqual(await read(), expected);
    await follow((JSON.parse(stdout) as { undoCommand: string }).undoCommand, "undo");
    assert.deepEqual(await read(), expected, line);
  }
});
