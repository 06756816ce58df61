/** Checks what members store since 0.4.0 through an upgrade and a rollback: traffic rules, the audit log and the log hash. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Client, createClient, prefixRange } from "@kvorum/client";
import { Auth, Limit_Mode } from "@kvorum/proto";
import * as current from "@kvorum/server/offline";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";

const GUARDED = "guarded/";

async function writeRules({ kv, traffic }: Client): Promise<void> {
  for (const name of ["a", "b"]) await kv.put({ key: GUARDED + name });
  const prefix = Buffer.from(GUARDED);
  await traffic.protectionSet({ prefix, keysMax: 1 });
  await traffic.limitSet({
    target: { user: "batch" },
    requestsPerSecond: 7,
    bytesPerSecond: 9_000,
  });
  await traffic.limitSet({ target: { prefix }, requestsPerSecond: 5, mode: Limit_Mode.REPORT });
}

async function readRules({ kv, traffic }: Client): Promise<unknown> {
  await assert.rejects(kv.deleteRange(prefixRange(GUARDED)), /protected/);
  const limits = (await traffic.limitList()).limits.map(({ limit }) => limit);
  assert.equal(limits.length, 2);
  return { limits, protections: (await traffic.protectionList()).protections };
}

/** A rescue that is only planned reads the stored hash, and changes nothing. */
async function readLogHash({ openRescue }: typeof current, { dataDir }: Member) {
  const rescue = await openRescue([{ dataDir, walDir: join(dataDir, "member/wal") }]);
  return rescue.recoverable.survivors[0];
}

/** Every run must have appended its record, with all the fields that the release wrote. */
function checkAuditLog(path: string, runs: number): void {
  const lines = readFileSync(path, "utf8").trimEnd().split("\n");
  const records = lines
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter(({ action }) => action === "role.add");
  assert.equal(records.length, runs);
  for (const [run, record] of records.entries()) {
    const { time, seq, address } = record;
    assert.deepEqual(record, {
      ...record,
      ...records[0],
      time,
      seq,
      address,
      target: { role: `run-${run}` },
    });
  }
}

/** `dir` is the release's checkout. */
export async function checkRulesAndLogs(
  dir: string,
  to: readonly string[],
  rollsBack: boolean,
): Promise<void> {
  const from = launcher("kvorum", join(dir, "bin"));
  const offline = pathToFileURL(join(dir, "dist/offline.js"));
  const released = (await import(offline.href)) as typeof current;
  const cluster = await Cluster.create({ size: 1, command: from });
  const member = cluster.member(0);
  const auditLog = (member.flags["audit-log"] = join(cluster.dir, "audit.log"));
  const client = createClient({ endpoints: [member.endpoint], commandTimeoutMs: 15_000 });
  const commands = rollsBack ? [from, to, from] : [from, to];
  let rules: unknown;
  let stamp: string | undefined;
  try {
    for (const [run, command] of commands.entries()) {
      member.command = command;
      await member.start();
      if (run === 0) await writeRules(client);
      const found = await readRules(client);
      assert.deepEqual(found, (rules ??= found));
      await client.call(Auth.roleAdd, { name: `run-${run}` });
      await member.stop();
      const hash = await readLogHash(command === from ? released : current, member);
      if (run > 0) assert.equal(hash.compareStamp(stamp), "same", "the log hash was not continued");
      stamp = hash.stamp;
    }
    checkAuditLog(auditLog, commands.length);
  } finally {
    client.close();
    await cluster.dispose();
  }
}
