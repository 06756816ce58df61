/** Compares the snapshot file commands with etcdutl's on the same files. */
import assert from "node:assert/strict";
import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";

const cwd = makeTempDir("ctl-offline");
const DIGEST_BYTES = 32;
const formats = ["simple", "json", "fields", "table", "protobuf", "yaml"];

/** Command lines, without the binary name. */
const lines = [
  ...formats.map((format) => `snapshot status good.db -w ${format}`),
  "snapshot status",
  "snapshot status a b",
  "snapshot status missing.db",
  "snapshot restore",
  "snapshot restore missing.db --data-dir {new}",
  "snapshot restore good.db --data-dir full",
  "snapshot restore good.db --data-dir {new} --wal-dir full",
  "snapshot restore good.db --data-dir {new} --bump-revision 5",
  "snapshot restore good.db --data-dir {new} --mark-compacted",
  "snapshot restore nohash.db --data-dir {new}",
  "snapshot restore badhash.db --data-dir {new}",
  "snapshot restore good.db --data-dir {new} --initial-cluster=other=http://127.0.0.1:1",
  "snapshot restore good.db --data-dir {new} --initial-cluster=nonsense",
  "snapshot restore good.db --data-dir {new} --initial-advertise-peer-urls=http://127.0.0.1:1",
];

/** Keeps only the error lines of stderr, because the two tools format their logs differently. */
function normalizeResult({ code, stdout, stderr }: RunResult): unknown {
  const error = stderr.split("\n").filter((line) => line.startsWith("Error: "));
  const text = error
    .join("\n")
    .replaceAll(/\[\d+(?: \d+)+\]/g, "[DIGEST]")
    .replace(/ \(resolved urls: .*\)$/, "");
  // The two tools word file errors differently.
  const isFileError = text.includes("missing.db");
  return { code, stdout, error: isFileError ? text.split(":")[0] : text };
}

test("snapshot status and restore agree with etcdutl", async (t) => {
  const tools = await goTools("etcdutl");
  if (tools.skip !== false) return t.skip(tools.skip);
  const cluster = await startCluster(t, { size: 1 });
  const ctl = kvorumctl(cluster.endpoints);
  await ctl.out("put", "foo", "bar");
  await ctl.out("snapshot", "save", join(cwd, "good.db"));
  const good = readFileSync(join(cwd, "good.db"));
  const withoutDigest = good.subarray(0, good.length - DIGEST_BYTES);
  writeFileSync(join(cwd, "nohash.db"), withoutDigest);
  writeFileSync(
    join(cwd, "badhash.db"),
    Buffer.concat([withoutDigest, Buffer.alloc(DIGEST_BYTES)]),
  );
  mkdirSync(join(cwd, "full", "something"), { recursive: true });
  const [node = "", program = ""] = launcher("kvorumctl");
  for (const [i, line] of lines.entries()) {
    const words = (side: string): string[] => line.replace("{new}", `${side}${i}`).split(" ");
    const theirs = await runCommand(tools.path.etcdutl, words("theirs"), { cwd });
    const ours = await runCommand(node, [program, ...words("ours")], { cwd });
    await t.test(line, () => assert.deepEqual(normalizeResult(ours), normalizeResult(theirs)));
  }
  return undefined;
});

test("the data directory of a stopped member can be defragmented", async (t) => {
  const cluster = await startCluster(t, { size: 1, kind: "kvorum" });
  const [member] = cluster.members;
  assert.ok(member !== undefined);
  const [node = "", program = ""] = launcher("kvorumctl");
  const run = (args: string[], input = ""): Promise<RunResult> =>
    runCommand(node, [program, `--endpoints=${cluster.endpoints}`, ...args], { input });
  const defrag = ["defrag", `--data-dir=${member.dataDir}`];

  await run(["put", "kept", "1"]);
  for (let i = 0; i < 5; i++) await run(["put", "big"], `${i}`.repeat(1_000_000));
  await run(["del", "big"]);
  await run(["compaction", "8", "--physical"]);
  const inUse = await run(defrag);
  assert.deepEqual([inUse.code, inUse.stdout], [1, ""]);
  assert.match(inUse.stderr, /^Error: Failed to defragment etcd data\[.*in use by another process/);

  await member.stop();
  const done = await run(defrag);
  assert.deepEqual([done.code, done.stdout], [0, ""]);
  assert.match(
    done.stderr,
    /"finished defragmenting directory".*"size-before":"\S+ MB","size":"\S+ kB"/,
  );
  await member.start();
  assert.equal((await run(["get", "kept", "--print-value-only"])).stdout, "1\n");

  const missingDir = await run(["defrag", "--data-dir=/nowhere"]);
  assert.deepEqual([missingDir.code, missingDir.stdout], [1, ""]);
  assert.match(missingDir.stderr, /\/nowhere is not a member's data directory\)\n$/);
});

const skipUnlessRoot = process.getuid?.() !== 0 && "requires root";

test("files that root writes into another user's data directory are owned by that user", {
  skip: skipUnlessRoot,
}, async (t) => {
  const SERVICE_UID = 12_345;
  const dir = makeTempDir("offline-owner");
  const cluster = await startCluster(t, { size: 1, kind: "kvorum" });
  const [node = "", program = ""] = launcher("kvorumctl");
  const run = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await runCommand(node, [program, ...args], { cwd: dir });
    assert.equal(code, 0, stderr);
  };
  const owners = (directory: string): Set<number> => {
    const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
    return new Set(names.map((name) => lstatSync(join(directory, name)).uid));
  };
  chmodSync(dir, 0o755);
  const [existing, created] = [join(dir, "existing"), join(dir, "home", "created")];
  for (const directory of [existing, join(dir, "home")]) {
    mkdirSync(directory, { mode: 0o700 });
    chownSync(directory, SERVICE_UID, SERVICE_UID);
  }
  // Only root can read the backup.
  await run(`--endpoints=${cluster.endpoints}`, "snapshot", "save", "backup.db");
  for (const directory of [existing, created]) {
    const walDir = `${basename(directory)}.wal`;
    const dirFlags = [`--data-dir=${directory}`, `--wal-dir=${walDir}`];
    await run("snapshot", "restore", "backup.db", ...dirFlags);
    assert.deepEqual(owners(directory), new Set([SERVICE_UID]));
    assert.deepEqual(owners(join(dir, walDir)), new Set([SERVICE_UID]));
    assert.equal(lstatSync(join(dir, walDir)).uid, SERVICE_UID);
    await run("defrag", `--data-dir=${directory}`);
    assert.deepEqual(owners(directory), new Set([SERVICE_UID]));
  }
});
