/**
 * Usage: `pnpm test small-member [--minutes 30] [--limit-mib 256] [--data-mb 50]`
 *
 * A member under a memory limit leads its cluster and serves all of kube-apiserver's requests, with snapshots and
 * continuous backup. Without a cgroup, the member is not limited, but must still stay below the limit.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { deploy, type Deployment } from "./deployment.ts";
import { type ConfigMap, findKubeApiserver, KubeApiserver } from "./kube-apiserver.ts";
import { MemoryCgroup } from "./memory-cgroup.ts";
import { measureResources } from "./resources.ts";

const MIB = 1024 * 1024;
const OBJECT_BYTES = 10_000;
const UPDATE_INTERVAL_MS = 50;
const SAMPLE_INTERVAL_MS = 100;
const SNAPSHOT_INTERVAL_MS = 60_000;
const COMPACTION_INTERVAL_MS = 60_000;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "30" },
    "limit-mib": { type: "string", default: "256" },
    "data-mb": { type: "string", default: "50" },
  },
});
const limitBytes = Number(values["limit-mib"]) * MIB;
const objects = Math.ceil((Number(values["data-mb"]) * 1e6) / OBJECT_BYTES);

const log = (line: string): void =>
  console.log(`${Math.round(performance.now() / 1000)} s: ${line}`);
const mebibytes = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;

function tryCreateCgroup(): MemoryCgroup | undefined {
  try {
    return new MemoryCgroup(limitBytes);
  } catch (error) {
    log(`running without a cgroup: ${(error as Error).message}`);
    return undefined;
  }
}

/** Creates the objects as fast as possible, then updates them in turn at a fixed rate. */
async function write(kubernetes: KubeApiserver, isRunning: () => boolean): Promise<void> {
  const versions = new Map<string, ConfigMap["metadata"]>();
  for (let count = 0; isRunning(); count++) {
    const name = `small-${count % objects}`;
    const data = { payload: randomBytes(OBJECT_BYTES / 2).toString("hex") };
    const pacing = count < objects ? undefined : pause(UPDATE_INTERVAL_MS);
    const stored = await kubernetes.store({ metadata: versions.get(name) ?? { name }, data });
    assert.ok(stored.data.payload === data.payload, `${name} has lost a write`);
    versions.set(name, { name, resourceVersion: stored.metadata.resourceVersion });
    kubernetes.updates++;
    await pacing;
  }
}

async function serve(deployment: Deployment, kubernetes: KubeApiserver): Promise<void> {
  const { cluster, endpoints, root } = deployment;
  const ctl = deployment.ctl.withEndpoints(endpoints[0]!);
  const endMs = performance.now() + Number(values.minutes) * 60_000;
  const isRunning = (): boolean => performance.now() < endMs;
  let [peak, current] = [0, 0];
  const sample = async (): Promise<void> => {
    for (; isRunning(); await pause(SAMPLE_INTERVAL_MS)) {
      current = measureResources(cluster.member(0)).memoryBytes;
      peak = Math.max(peak, current);
    }
  };
  const saveSnapshots = async (): Promise<void> => {
    while (isRunning()) {
      await pause(Math.min(SNAPSHOT_INTERVAL_MS, endMs - performance.now()));
      const save = ["snapshot", "save", join(cluster.dir, "snapshot.db"), "--command-timeout=10m"];
      const { code, stderr } = await ctl.run(save, { timeoutMs: 600_000 });
      assert.equal(code, 0, stderr);
      const listed = Object.keys(await kubernetes.list()).length;
      log(
        `${kubernetes.updates} writes, ${listed} objects; memory ${mebibytes(current)}, peak ${mebibytes(peak)}`,
      );
    }
  };
  await Promise.all([write(kubernetes, isRunning), sample(), saveSnapshots()]);
  const { revision } = (await root.kv.range({ key: "x" })).header!;
  assert.equal((await waitUntilArchived(root, revision)).gapsTotal, 0, "the backup has a gap");
  assert.ok(await kubernetes.isReady(), "kube-apiserver is not ready");
  assert.ok(peak < limitBytes, `the member reached ${mebibytes(peak)}`);
}

async function run(program: string, cgroup: MemoryCgroup | undefined): Promise<void> {
  const flags = { "backup-to": directoryLocation().url, "backup-snapshot-interval": "5m" };
  const deployment = await deploy(flags, {
    prepare: (cluster) => {
      const member = cluster.member(0);
      member.flags["leader-priority"] = "1";
      if (cgroup !== undefined) member.command = cgroup.wrap(member.command);
    },
  });
  const { app, cluster, endpoints, root } = deployment;
  const kubernetes = new KubeApiserver({ ...deployment, endpoints: endpoints.slice(0, 1) });
  try {
    await kubernetes.start(program, COMPACTION_INTERVAL_MS);
    await serve(deployment, kubernetes);
  } catch (error) {
    log(cluster.logs(25));
    throw error;
  } finally {
    kubernetes.stop();
    for (const client of [app, root]) client.close();
    await cluster.dispose();
  }
}

const program = await findKubeApiserver();
assert.ok(program, "kube-apiserver not found: install micromamba, or set KUBE_APISERVER");
const cgroup = tryCreateCgroup();
try {
  await run(program, cgroup);
} finally {
  cgroup?.remove();
}
console.log("1 passed, 0 failed");
