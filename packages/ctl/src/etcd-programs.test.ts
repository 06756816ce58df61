import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "./run.ts";
import { MemoryIo } from "./testing/memory-io.ts";

async function runAs(line: string): Promise<{ code: number; stdout: string; stderr: string }> {
  const [program, ...args] = line.split(" ");
  const io = new MemoryIo(args);
  return { code: await run(io, program), stdout: io.stdout, stderr: io.stderr };
}

test("etcdctl and etcdutl print etcd's version, and any other name prints Kvorum's", async () => {
  for (const name of ["etcdctl", "etcdutl"]) {
    const { stdout } = await runAs(`${name} version`);
    assert.equal(stdout, `${name} version: 3.7.1\nAPI version: 3.7\n`);
  }
  assert.match((await runAs("k version")).stdout, /^kvorumctl version: /);
});

test("etcdutl has only etcdutl's commands and global flags", async () => {
  const { stdout } = await runAs("etcdutl --help");
  const commands = [...stdout.matchAll(/^ {2}([a-z]+) {2,}/gm)].map(([, name]) => name);
  assert.equal(commands.join(), "completion,defrag,hashkv,help,migrate,snapshot,version");
  assert.deepEqual(stdout.match(/(?<= --)[a-z-]+(?= (?:duration|string))/g), [
    "timeout",
    "write-out",
  ]);
  assert.doesNotMatch((await runAs("etcdutl help snapshot restore")).stdout, /--live|kvorumctl/);
});

for (const [line, code, message] of [
  ["defrag", 1, /^Error: required flag\(s\) "data-dir" not set\n$/],
  ["migrate --data-dir x --target-version 3.6", 4, /^Error: .*save a snapshot and restore it\n$/],
  ["snapshot restore x --live", 1, /^Error: unknown flag: --live\n/],
  ["hashkv x -w yaml --timeout 1s", 4, /^Error: unsupported output format\n$/],
  ["get a", 1, /^Error: unknown command "get" for "etcdutl"\n/],
] as const) {
  test(`etcdutl ${line} fails`, async () => {
    const result = await runAs(`etcdutl ${line}`);
    assert.match(result.stderr, message);
    assert.equal(result.code, code);
  });
}
