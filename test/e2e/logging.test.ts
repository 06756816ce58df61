/** Tests a real member's logging: formats, rotation, and an unwritable log file. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";

const MEBIBYTE = 1024 * 1024;
const READY = "ready to serve client requests";
const fullDeviceSkip = existsSync("/dev/full") ? false : "this system has no /dev/full";

async function startMember(flags: Readonly<Record<string, string>>): Promise<Member> {
  return (await startCluster(flags)).member(0);
}

async function startCluster(flags: Readonly<Record<string, string>>): Promise<Cluster> {
  const cluster = await Cluster.start({ size: 1, flags });
  after(() => cluster.dispose());
  return cluster;
}

test("a full log file is rotated and compressed", async () => {
  const dir = makeTempDir("logs");
  const path = join(dir, "member.log");
  const old = `${"x".repeat(MEBIBYTE - 1)}\n`;
  writeFileSync(path, old);
  const member = await startMember({
    "log-outputs": `${path},stderr`,
    "enable-log-rotation": "true",
    "log-rotation-config-json": '{"maxsize": 1, "compress": true}',
  });
  const names = await waitFor(() => {
    const found = readdirSync(dir).sort();
    return found.length === 2 && found[0]?.endsWith(".gz") ? found : undefined;
  }, "the compressed log file");
  assert.match(names[0]!, /^member-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz$/);
  assert.equal(String(gunzipSync(readFileSync(join(dir, names[0]!)))), old);
  await member.stop();
  const lines = readFileSync(path, "utf8").trimEnd().split("\n");
  assert.deepEqual(lines, member.log, "the log file and stderr differ");
  assert.ok(lines.some((line) => line.includes(READY)));
});

test("a member that cannot write its log file reports it, logs to stderr and keeps serving", {
  skip: fullDeviceSkip,
}, async () => {
  const member = await startMember({ "log-outputs": "/dev/full", "log-format": "console" });
  assert.equal((await fetch(`${member.clientUrl}/health`)).status, 200);
  assert.match(member.log[0]!, /\twarn\t.*failed to write to the log file.*ENOSPC/);
  assert.match(member.log[1]!, /\tinfo\t\S+\tRunning: \t\{"args": \["kvorum", /);
  assert.equal(member.log.filter((line) => line.includes("failed to write")).length, 1);
});

test("slow requests are logged with their parameters, but without values", async () => {
  const cluster = await startCluster({ "warning-unary-request-duration": "1ns" });
  const member = cluster.member(0);
  await cluster.clientOf(member).put("a-key").value("secret");
  await member.waitForLog("request stats");
  const text = member.log.find((line) => line.includes("request stats"))!;
  const line = JSON.parse(text) as Readonly<Record<string, unknown>>;
  assert.equal(line["level"], "warn");
  assert.equal(line["response type"], "/etcdserverpb.KV/Put");
  assert.equal(line["request content"], 'key:"a-key" value_size:6');
});
