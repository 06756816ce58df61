/** Tests contexts: saved endpoints, credentials and read-only protection. */
import assert from "node:assert/strict";
import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { startCluster } from "../client/connect.ts";
import { runInProcess } from "../golden/programs.ts";

interface Result {
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

const home = makeTempDir("contexts");
const file = join(home, ".config/kvorumctl/contexts.json");
const start = () => startCluster({ after }, { size: 1 });
const [cluster, other] = await Promise.all([start(), start()]);

async function run(line: string, env: Record<string, string> = { HOME: home }): Promise<Result> {
  const { exit, stdout, stderr } = await runInProcess({ args: line.split(" "), env });
  return { code: exit, stdout: stdout.toString(), stderr: stderr.toString() };
}

async function out(line: string, env?: Record<string, string>): Promise<string> {
  const { code, stdout, stderr } = await run(line, env);
  assert.deepEqual([code, stderr], [0, ""], line);
  return stdout;
}

async function runFailing(line: string, env?: Record<string, string>): Promise<string> {
  const { code, stdout, stderr } = await run(line, env);
  assert.notEqual(code, 0, line);
  assert.equal(stdout, "");
  return stderr;
}

test("commands use the current context unless they specify another cluster", async () => {
  const otherEndpoints = other.endpoints;
  await out(`put where one --endpoints=${cluster.endpoints}`);
  await out(`put where two --endpoints=${otherEndpoints}`);
  const endpointsEnv = { HOME: home, ETCDCTL_ENDPOINTS: otherEndpoints };
  await out(`context add one --endpoints=${cluster.endpoints}`, endpointsEnv);
  await out("context add two", endpointsEnv);
  const invalidError = await runFailing("context add three --endpoints=here:::");
  assert.match(invalidError, /^Error: invalid endpoint "here:::": expected host:port\n/);
  assert.match(await runFailing("context use three"), /^Error: context three does not exist/);
  await out("context use one");
  assert.equal(await out("get where --print-value-only"), "one\n");
  assert.equal(await out("get where --print-value-only --context=two"), "two\n");
  assert.equal(await out(`get where --print-value-only --endpoints=${otherEndpoints}`), "two\n");
  const contextEnv = { HOME: home, KVORUMCTL_CONTEXT: "two" };
  assert.equal(await out("get where --print-value-only", contextEnv), "two\n");
  assert.equal(await out("get where --print-value-only", endpointsEnv), "two\n");
  assert.match(
    await runFailing("get where --context=three"),
    /^Error: context three does not exist/,
  );
  assert.match(await out("context list"), /^\* one {2}\S+\n {2}two {2}\S+\n$/);
  assert.equal(await out("context remove one"), "context one removed; no context is in use\n");
});

test("a read-only context rejects every write that is not explicitly allowed", async () => {
  await out(`context add prod --read-only --endpoints=${cluster.endpoints}`);
  await out("context use prod");
  await out("put a 1 --allow-changes");
  const changes = [
    "put a 2",
    "del a",
    "undo a",
    "edit a",
    "mv a b",
    "lease grant 60",
    "lock x true",
    "compaction 2",
    "defrag",
    "user add ops --no-password",
    "member add m9 --peer-urls=http://127.0.0.1:1",
    `put a 2 --endpoints=${cluster.endpoints}`,
  ];
  for (const change of changes) {
    assert.match(await runFailing(change), /context prod is read-only.*--allow-changes/, change);
  }
  assert.equal(await out("get a --print-value-only"), "1\n");
  assert.equal(await out("undo a --dry-run"), "- a\n1 to delete\n");
  await out("endpoint status");
  await out("alarm list");
  await out("del a --allow-changes");
  await out("context use --none");
});

test("a saved password is never sent to another cluster, and can be replaced", async () => {
  const line = `context add secret --user=ops:old --endpoints=${cluster.endpoints}`;
  await out(line);
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.ok(!(await out("context show secret")).includes("old"));
  await out("context use secret");
  const debug = async (flags: string): Promise<string> => {
    const { stderr } = await run(`get a --debug --command-timeout=1s ${flags}`);
    return (stderr.match(/^ETCDCTL_(?:USER|PASSWORD)=.*$/gm) ?? []).join(" ");
  };
  assert.equal(await debug(""), "ETCDCTL_PASSWORD=*** ETCDCTL_USER=ops");
  assert.equal(await debug("--password="), "ETCDCTL_PASSWORD= ETCDCTL_USER=ops");
  assert.equal(await debug("--user=me:x"), "ETCDCTL_PASSWORD= ETCDCTL_USER=me:***");
  const elsewhere = `--endpoints=${other.endpoints}`;
  assert.equal(await debug(elsewhere), "ETCDCTL_PASSWORD= ETCDCTL_USER=");
});

test("a corrupt or world-readable contexts file gets a one-line error", async () => {
  chmodSync(file, 0o644);
  const permissionError = await runFailing("get a");
  assert.equal(
    permissionError,
    `Error: ${file}: the file contains a password and is accessible to other users; restrict its permissions: chmod 600 ${file}\n`,
  );
  chmodSync(file, 0o600);
  const original = readFileSync(file, "utf8");
  for (const [text, reason] of [
    [original.slice(0, -10), "JSON"],
    ["[]", "must be a JSON object"],
    ['{"contexts":{"a":{"endpoint":"b"}}}', 'context a has an unknown field "endpoint"'],
    ['{"contexts":{"a":{"endpoints":"b"}}}', '"endpoints" of context a must be a list of strings'],
    ['{"current":"b","contexts":{}}', 'unknown context "b"'],
  ] as const) {
    writeFileSync(file, text);
    const output = await runFailing("get a");
    assert.ok(output.startsWith(`Error: ${file}:`) && output.includes(reason), output);
    assert.equal(output.split("\n").length, 2);
  }
  writeFileSync(file, original);
});

test("there are no contexts if the home directory is missing or inaccessible", async () => {
  const endpointsFlag = `--endpoints=${cluster.endpoints}`;
  const dir = join(home, "file");
  writeFileSync(dir, "");
  mkdirSync(join(home, "empty"));
  for (const env of [{}, { HOME: "" }, { HOME: dir }, { HOME: join(home, "empty") }]) {
    await out(`get a ${endpointsFlag}`, env);
  }
  assert.match(
    await runFailing(`context add a ${endpointsFlag}`, {}),
    /^Error: cannot locate the contexts file/,
  );
  const elsewhere = { KVORUMCTL_CONTEXTS: join(home, "new/folder/c.json") };
  await out(`context add a ${endpointsFlag}`, elsewhere);
  await out("get a --context=a", elsewhere);
});
