/** Tests what health checks, `status` and backups make of a stalled disk and of files that vanish under a member. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Cluster, type ClusterOptions } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { STALLED_DISK_COMMAND } from "../harness/stalled-disk.ts";
import { waitFor } from "../harness/wait-for.ts";

const skip = serverKind() === "etcd" && "etcd has other files";

async function start(t: TestContext, options: ClusterOptions): Promise<Cluster> {
  const cluster = await Cluster.start(options);
  t.after(() => cluster.dispose());
  return cluster;
}

async function httpStatus({ endpoint }: Member, path: string): Promise<number> {
  const response = await fetch(`http://${endpoint.replace("http://", "")}${path}`);
  await response.text();
  return response.status;
}

async function assertUnhealthy(member: Member, reason: RegExp): Promise<void> {
  const paths = ["/health", "/readyz", "/livez"];
  const codes = await Promise.all(paths.map((path) => httpStatus(member, path)));
  assert.deepEqual(codes, [503, 503, 200]);
  const ctl = kvorumctl(member.endpoint);
  const status = await ctl.run(["status", "-w", "json"]);
  assert.equal(status.code, 7);
  assert.match(status.stdout, reason);
  const health = await ctl.run(["endpoint", "health"]);
  assert.equal(health.code, 1);
  assert.match(health.stdout + health.stderr, reason);
}

for (const size of [1, 3]) {
  test(`an idle member of ${size} is unhealthy while its disk is stalled`, { skip }, async (t) => {
    const cluster = await start(t, { size, command: STALLED_DISK_COMMAND });
    const leader = await cluster.leader();
    const member = cluster.members.find((other) => other !== leader) ?? leader;
    const sign = `${member.dataDir}.hangs`;
    writeFileSync(sign, "");
    await assertUnhealthy(member, /disk stall/).finally(() => rmSync(sign));
    await waitFor(async () => (await httpStatus(member, "/health")) === 200, "a healthy member");
  });
}

function findFile(dataDir: string, suffix: string): string | undefined {
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  const name = names.find((path) => path.endsWith(suffix));
  return name && join(dataDir, name);
}

const DAMAGE: Readonly<Record<string, (dataDir: string) => void>> = {
  "a deleted blob file": (dataDir) => rmSync(findFile(dataDir, ".blob")!),
  "a deleted WAL segment": (dataDir) => rmSync(findFile(dataDir, ".wal")!),
  "a truncated WAL segment": (dataDir) => truncateSync(findFile(dataDir, ".wal")!, 4096),
  "a deleted data directory": (dataDir) => rmSync(dataDir, { recursive: true }),
  "a data directory that was replaced by a copy": (dataDir) => {
    renameSync(dataDir, `${dataDir}.old`);
    cpSync(`${dataDir}.old`, dataDir, { recursive: true });
  },
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(`${name} is reported, and a snapshot saves the data`, { skip }, async (t) => {
    const cluster = await start(t, { size: 1 });
    const member = cluster.member(0);
    const ctl = kvorumctl(member.endpoint);
    await cluster.clientOf(member).put("key").value(randomBytes(200_000));
    const save = async (file: string): Promise<unknown> => {
      const path = join(cluster.dir, file);
      const saved = await ctl.run(["snapshot", "save", path]);
      assert.equal(saved.code, 0, saved.stderr);
      return JSON.parse((await ctl.run(["snapshot", "status", path, "-w", "json"])).stdout);
    };
    const before = await save("before.db");
    damage(member.dataDir);
    await assertUnhealthy(member, /deleted or truncated/);
    assert.deepEqual(await save("after.db"), before);
  });
}
