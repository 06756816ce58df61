import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { putOp } from "@kvorum/client";
import { connect, sharedCluster, startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import { runInBackground } from "./background.ts";
import { inProcess } from "./in-process.ts";

const getCluster = sharedCluster({ size: 1 });

test("a result of several batches is printed like the server's own", async (t) => {
  const cluster = await getCluster();
  const [{ out }, { kv }] = [inProcess(cluster.endpoints), connect(t, cluster)];
  const values = ['{"a":[1]}', '- "Key"\n"More" ]\n\n', "é", Buffer.of(0xff)];
  for (const [i, value] of values.entries()) {
    const large = putOp(`/f/a/${i}x`, "x".repeat(1_100_000));
    await kv.txn({ success: [putOp(`/f/a/${i}`, value), large, putOp(`/f/b/${i}`, value)] });
  }
  await out("put /f/a/last 1");
  for (const flags of [
    ...["simple", "json", "fields", "protobuf"].map((format) => `-w ${format}`),
    ...["json", "yaml", "raw", "template={{.key}}"].map((format) => `-o ${format}`),
    "--decode",
    "--decode -o json",
    "--keys-only -o table",
    "--count-only -w fields",
    "--limit 1 --print-value-only --hex",
    "--limit 7 -w json",
    "--rev 3 --keys-only -w json",
    "--min-mod-rev 4 --keys-only -o json",
    "--sort-by VALUE --keys-only",
    "--sort-by MODIFY --order DESCEND --limit 4 --keys-only",
  ]) {
    const expected = await out(`get --prefix /f/a/ ${flags}`);
    assert.ok((await out(`get --glob /f/[!b]/* ${flags}`)) === expected, flags);
  }
});

test("snapshots and the history are filtered and sorted alike", async () => {
  const { out } = inProcess((await getCluster()).endpoints);
  const file = join(makeTempDir("glob"), "s.db");
  await out("shell", `put /h/a/x 1\nput /h/b/x 2\nput /h/b/y 3\nsnapshot save ${file}`);
  const revision = Number(await out("del --prefix /h/ -o template={{.revision}}"));
  await out(`compaction ${revision}`);
  for (const source of [`--snapshot ${file}`, `--at ${revision - 1}`]) {
    const flags = `${source} --sort-by VERSION --order DESCEND -o raw`;
    assert.equal(await out(`get --glob /h/*/x ${flags}`), "12");
    assert.equal(await out(`get --prefix /h/ ${flags}`), "123");
    assert.equal(await out(`get --glob /h/*/y --limit 1 ${flags}`), "3");
    assert.equal(await out(`get --prefix /h/ --limit 1 --order DESCEND ${source} -o raw`), "3");
  }
});

test("watch prints and runs only matches, and resumes after a compaction", async (t) => {
  const { endpoints } = await getCluster();
  const { ctl, out } = inProcess(endpoints);
  const file = join(makeTempDir("glob"), "position");
  const put = async (key: string) => Number(await out(`put ${key} v -o template={{.revision}}`));
  const first = await put("/w/a/x");
  const watchUntil = async (revision: number, key: string): Promise<void> => {
    const args = ["--glob=/w/*/x", `--rev=${first}`, `--resume-file=${file}`, "--", "echo", "ran"];
    const watch = runInBackground(kvorumctl(endpoints), "watch", ...args);
    t.after(() => watch.interrupt());
    await waitFor(
      () =>
        existsSync(file) &&
        readFileSync(file, "utf8").includes(`:${revision}}`) &&
        watch.output().includes("ran"),
      "the position",
    );
    await watch.interrupt();
    assert.equal(watch.output(), `PUT\n${key}\nv\nran\n`);
  };
  await watchUntil(await put("/w/a/y"), "/w/a/x");
  await put("/w/b/x");
  const last = await put("/w/b/y");
  await out(`compaction ${last}`);
  await watchUntil(last, "/w/b/x");
  assert.match((await ctl(`watch --glob=/w/*/y --resume-file=${file}`)).stderr, /another --glob/);
});

test("a user who may read one prefix can use --glob, and a denied put --ttl leaves no lease", async (t) => {
  const { ctl, out } = inProcess((await startCluster(t, { size: 1 })).endpoints);
  await out(
    "shell",
    "put /a/x 1\nput /b/x 2\nuser add root:r\nuser add u:p\nrole add a\nrole grant-permission a read /a/ --prefix\nuser grant-role u a\nauth enable",
  );
  assert.equal(await out("get --user u:p --glob /a/*"), "/a/x\n1\n");
  assert.equal(await out("get --user u:p --glob /*/x --prefix /a/"), "/a/x\n1\n");
  assert.match((await ctl("get --user u:p --glob /*/x")).stderr, /permission denied/);
  assert.match((await ctl("put --user u:p /a/x 2 --ttl 1h")).stderr, /permission denied/);
  assert.equal(await out("lease list --user root:r"), "found 0 leases\n");
});
