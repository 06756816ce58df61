/** Tests the snapshot commands in shell pipelines. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { minimalEnv, runCommand, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";

describe("snapshots in pipelines", () => {
  const cwd = makeTempDir("snapshot-streams");
  const TMPDIR = join(cwd, "tmp");
  const sha256 = (bytes: Buffer): Buffer => createHash("sha256").update(bytes).digest();
  let cluster: Cluster;

  /** Runs a script in which `k` is kvorumctl. */
  async function shell(script: string, status = 0): Promise<RunResult> {
    const prelude = 'set -eo pipefail; ctl=("$@"); k() { "${ctl[@]}" "$@"; }';
    const ctl = [...launcher("kvorumctl"), `--endpoints=${cluster.endpoints}`];
    const options = { cwd, env: minimalEnv({ TMPDIR }), timeoutMs: 55_000 };
    const result = await runCommand(
      "bash",
      ["--norc", "-c", `${prelude}; ${script}`, "bash", ...ctl],
      options,
    );
    assert.equal(result.code, status, `${script}\n${result.stderr}`);
    assert.deepEqual(
      readdirSync(TMPDIR).filter((name) => name.endsWith(".tmp")),
      [],
    );
    return result;
  }

  before(async () => {
    mkdirSync(TMPDIR);
    cluster = await Cluster.start({ size: 1 });
    await cluster.clientOf(cluster.member(0)).put("key").value("PRECIOUS".repeat(150_000));
    await shell("k compaction 2 --physical; k snapshot save good.db; gzip <good.db >good.gz");
    // Use a private symlink, because a regression could overwrite /dev/stdout itself.
    await shell("ln -s /dev/fd/1 stdout; mkfifo fifo");
  });
  after(() => cluster.dispose());

  for (const script of [
    "k snapshot save - | cat >out",
    "k snapshot save - 2>&1 | cat >out",
    "k snapshot save stdout >out; test -L stdout",
    "cat fifo >out & k snapshot save fifo; wait $!; test -p fifo",
    "k snapshot save >(cat >out); wait $!",
    "touch out; ln out same; k snapshot save /dev/fd/3 3>same",
    "echo secret | k --user=root snapshot save - >out",
  ]) {
    test(`the output is exactly the snapshot: ${script}`, async () => {
      await shell(`rm -f out; ${script}`);
      const bytes = readFileSync(join(cwd, "out"));
      assert.deepEqual(sha256(bytes.subarray(0, -32)), bytes.subarray(-32));
    });
  }

  test("a save fails if its reader exits or stdout is a terminal", async () => {
    await shell("k snapshot save - | head -c1", 141);
    assert.match((await shell("k snapshot save >(head -c1)", 5)).stderr, /broken pipe/);
    const { stdout } = await kvorumctl(cluster.endpoints).run(["snapshot", "save", "-"], {
      cwd,
      pty: true,
    });
    assert.match(stdout, /cannot write a snapshot to a terminal/);
  });

  for (const command of [
    "export",
    "get key",
    "get key -o raw",
    "history key",
    "member list",
    "snapshot status good.db",
  ]) {
    test(`a write error on the output fails the command: ${command}`, async () => {
      const { stderr } = await shell(`k ${command} >/dev/full`, 6);
      assert.match(stderr, /^Error: write stdout: no space left on device\b.*\n$/);
    });
  }

  test("a partial write of the output fails the command", async () => {
    const { stderr } = await shell("trap '' XFSZ; ulimit -f 1024; k get key >out", 6);
    assert.match(stderr, /the output is incomplete/);
  });

  test("export writes through a symlink to stdout", async () => {
    await shell("k export -o stdout | cmp - <(k export); test -L stdout");
  });

  test("status, hashkv and diff read stdin, pipes and gzip", async () => {
    const plain = await shell("k snapshot status good.db; k hashkv good.db");
    assert.deepEqual(
      await shell("cat good.gz | k snapshot status -; k hashkv <(cat good.db)"),
      plain,
    );
    assert.equal((await shell("cat good.db | k diff /dev/stdin good.gz")).stdout, "");
  });

  test("restore reads a pipe, even without a temporary directory", async () => {
    await shell(
      "cat good.gz | TMPDIR=good.db k snapshot restore - --data-dir=piped; test -d piped/member/wal",
    );
  });

  test("status, restore and diff reject corrupt input", async () => {
    const good = readFileSync(join(cwd, "good.db"));
    const corruptAt = (offset: number): Buffer => Buffer.from(good).fill("X", offset, offset + 1);
    writeFileSync(join(cwd, "value.db"), corruptAt(good.indexOf("PRECIOUS")));
    // The digest is valid here, but the compaction revision lacks its separator.
    const database = corruptAt(good.indexOf("_", good.indexOf("finishedCompactRev"))).subarray(
      0,
      -32,
    );
    writeFileSync(join(cwd, "record.db"), Buffer.concat([database, sha256(database)]));
    for (const [producer, reason] of [
      ["cat value.db", /expected sha256/],
      ["cat record.db", /corrupt/],
      [`head -c ${good.length - 1} good.db`, /stdin: .* truncated/],
      ["head -c 1000 good.gz", /stdin is truncated or corrupt/],
      ["true", /stdin is empty/],
    ] as const) {
      assert.match((await shell(`${producer} | k snapshot status -`, 1)).stderr, reason);
      await shell(`${producer} | k snapshot restore - --data-dir=never`, 1);
    }
    await shell("test ! -e never");
    for (const files of ["good.db value.db", "value.db good.db", "value.db value.db"]) {
      assert.match((await shell(`k diff ${files}`, 1)).stderr, /^Error: value\.db is corrupt/);
    }
  });

  test("a database from etcd's data directory is accepted with warnings", async () => {
    await shell(
      "mkdir -p member/{snap,wal}; touch member/wal/0000000000000000-0000000000000000.wal",
    );
    writeFileSync(join(cwd, "member/snap/db"), readFileSync(join(cwd, "good.db")).subarray(0, -32));
    assert.match((await shell("k snapshot status member/snap/db")).stderr, /"warn".*no digest/);
    const { stderr } = await shell(
      "cd member/snap; k snapshot restore db --skip-hash-check --data-dir=../../new",
    );
    assert.match(stderr, /"warn".*writes may be missing.*member\/wal/);
  });
});
