import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "./run.ts";
import { MemoryIo } from "./testing/memory-io.ts";

interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

async function runCtl(line: string, env: NodeJS.ProcessEnv = {}, input = ""): Promise<Outcome> {
  const io = new MemoryIo(
    line.split(" ").filter((word) => word !== ""),
    input,
    env,
  );
  const code = await run(io);
  return { code, stdout: io.stdout, stderr: io.stderr };
}

test("help lists the commands in groups", async () => {
  const { code, stdout, stderr } = await runCtl("");
  assert.equal(code, 0);
  assert.equal(stderr, "");
  assert.match(stdout, /^Read and write keys/);
  assert.match(stdout, /Key-value commands\n(?: {2}.*\n)* {2}compaction +Discard/);
  assert.doesNotMatch(stdout, /^ +--endpoints/m);
});

const failures: readonly (readonly [string, number, string])[] = [
  ["put", 128, "Error: put command needs 1 argument and input from stdin or 2 arguments\n"],
  [
    "lease revoke zz",
    128,
    'Error: bad lease ID arg (strconv.ParseInt: parsing "zz": invalid syntax), expecting ID in Hex\n',
  ],
  ["get a --order=up", 4, "Error: bad sort order up\n"],
  ["get a -w yaml", 4, "Error: unsupported output format\n"],
  ["get a --endpoints=", 2, "Error: etcdclient: no available endpoints\n"],
  ["get a --cert=", 128, "Error: empty string is passed to --cert option\n"],
  ["make-mirror", 128, "Error: make-mirror takes one destination argument\n"],
  [
    "make-mirror a --dest-cert=/nonexistent",
    128,
    "Error: KeyFile and CertFile must both be present[key: , cert: /nonexistent]\n",
  ],
  [
    "config bogus",
    1,
    `Error: unknown command "bogus" for "kvorumctl config"\nRun 'kvorumctl config --help' for usage.\n`,
  ],
  ["check perf --load=huge", 4, "Error: unknown load option huge\n"],
  ["check perf --load=constructor", 4, "Error: unknown load option constructor\n"],
  ["check datascale --load=XL", 4, "Error: unknown load option XL\n"],
  ["hashkv /nonexistent", 1, "Error: stat /nonexistent: no such file or directory\n"],
];

test("a first guess is answered with what to type", async () => {
  for (const [line, expected] of [
    ["set a 1", /this\?\n\tput\n\n/],
    ["rm a", /\tdel\n/],
    ["restore backup.db", /\tsnapshot restore\n/],
    ["cluster-health", /\tstatus\n/],
    ["member delete m2", /\tremove\n/],
    ["user remove alice", /\tdelete\n/],
    ["lease create 60", /\tgrant\n/],
    ["get --all", /mean --prefix\?/],
    ["del -r a", /mean --prefix\?/],
    ["put k -5", /^Error: unknown shorthand flag: '5' in -5\n.* write -- before it/],
    ["watch", /^Error: bad number of arguments\nHint: .*--prefix/],
    ["member add m2", /^Error: member peer urls not provided\nHint: .*--peer-urls.* invite --name/],
  ] as const) {
    const { code, stderr } = await runCtl(line);
    assert.notEqual(code, 0, line);
    assert.match(stderr, expected);
  }
});

test("under etcdctl's name, a script gets no hint", async () => {
  const io = new MemoryIo(["watch"], "", {});
  assert.equal(await run(io, "etcdctl"), 128);
  assert.equal(io.stderr, "Error: bad number of arguments\n");
});

for (const [line, code, stderr] of failures) {
  test(`${line}: exit ${code}`, async () => {
    assert.deepEqual(await runCtl(line), { code, stdout: "", stderr });
  });
}

test("invalid arguments are reported before a conflict between a flag and the environment", async () => {
  const env = { ETCDCTL_HEX: "true" };
  assert.equal((await runCtl("get --hex", env)).code, 128);
  const { code, stderr } = await runCtl("get a --hex", env);
  assert.equal(code, 1);
  const line = JSON.parse(stderr) as Record<string, string>;
  assert.equal(line["level"], "fatal");
  assert.equal(line["environment-variable"], "ETCDCTL_HEX");
});

test("every shell has a completion script", async () => {
  assert.match((await runCtl("completion bash")).stdout, /complete .* kvorumctl$/m);
  assert.match((await runCtl("completion zsh")).stdout, /^#compdef kvorumctl$/m);
  assert.match((await runCtl("completion fish")).stdout, /^complete -c kvorumctl -a /m);
  assert.match((await runCtl("completion powershell")).stdout, /^Register-ArgumentCompleter /m);
  assert.deepEqual((await runCtl("__complete -- mem")).stdout, "member\n");
});
