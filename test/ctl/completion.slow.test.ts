/**
 * Tests the completion requests that shells send: candidates come from the live cluster, and nothing is
 * printed if it is unreachable.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { connect, startCluster } from "../client/connect.ts";
import { runInProcess } from "../golden/programs.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";

const KEYS = [
  "/app/db/host",
  "/app/db/port",
  "/app/name",
  "/app/a:b/c",
  "/app/two cells",
  "/b",
  "c",
];
const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);
for (const key of [...KEYS, "/app/bytes\n"]) await ctl.out("put", key, "x");
// Loading the client's sources can take longer than a completion waits.
await runInProcess({ args: ["get", "c"], env: { ETCDCTL_ENDPOINTS: ctl.endpoints } });

/** Returns the completion candidates for the last word. */
async function complete(...words: string[]): Promise<string[]> {
  const env = { ETCDCTL_ENDPOINTS: ctl.endpoints };
  const result = await runInProcess({ args: ["__complete", "--", ...words], env });
  assert.deepEqual([result.exit, result.stderr.toString()], [0, ""]);
  return result.stdout
    .toString()
    .split("\n")
    .filter((line) => line !== "");
}

test("keys are completed one path segment at a time", async () => {
  assert.deepEqual(await complete("get", ""), ["/app/", "/b", "c"]);
  assert.deepEqual(await complete("get", "/a"), ["/app/"]);
  const children = ["/app/a:b/", "/app/db/", "/app/name", "/app/two cells"];
  assert.deepEqual(await complete("get", "/app/"), children);
  assert.deepEqual(await complete("history", "--prefix", "/app/db/h"), ["/app/db/host"]);
  assert.deepEqual(await complete("put", "/app/name", ""), []);
});

test("the typed text is left unchanged if too many keys match", async () => {
  const keys = Array.from({ length: 120 }, (_, i) => `/many/a${String(i).padStart(3, "0")}`);
  const file = keys.map((key) => `${JSON.stringify({ key, value: "" })}\n`).join("");
  const result = await ctl.run(["import", "-"], { input: file });
  assert.equal(result.code, 0);
  const candidates = await complete("get", "/many/");
  assert.equal(candidates[0], "/many/");
  assert.ok(candidates.length < keys.length);
});

test("members, users, roles and settings are completed", async () => {
  assert.deepEqual(await complete("member", "update", ""), [cluster.member(0).name]);
  await ctl.out("user", "add", "ops", "--no-password");
  await ctl.out("role", "add", "writer");
  assert.deepEqual(await complete("user", "grant-role", "o"), ["ops"]);
  assert.deepEqual(await complete("user", "grant-role", "ops", ""), ["writer"]);
  assert.deepEqual(await complete("config", "set", "quo"), ["quota-backend-bytes"]);
});

test("leases are completed as lease list prints them", async (t) => {
  await connect(t, cluster).lease.grant({ TTL: 600, ID: 0x5fn });
  assert.deepEqual(await complete("lease", "revoke", "00"), ["000000000000005f"]);
  await ctl.out("lease", "revoke", "000000000000005f");
});

test("an unresponsive cluster yields no candidates and no errors", async () => {
  const [port] = await freePorts(1);
  assert.deepEqual(await complete(`--endpoints=127.0.0.1:${port}`, "get", "/"), []);
  assert.deepEqual(await complete("--cacert=/nonexistent", "get", "/"), []);
});

test("names with control characters are omitted", async () => {
  await ctl.out("role", "add", "w\u001b]0;title\u0007\nforged");
  assert.deepEqual(await complete("role", "get", "w"), ["writer"]);
});
