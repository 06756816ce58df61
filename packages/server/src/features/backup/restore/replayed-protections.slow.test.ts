import assert from "node:assert/strict";
import { test } from "node:test";
import { DeleteRangeRequest, LeaseGrantRequest, PutRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../../store/auth/caller.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../../base/env/testing/silent-log.ts";
import { MemoryEngines } from "../../../store/storage/testing/memory-engine.ts";
import { closeAfterTest } from "../../../testing/close-after-test.ts";
import { saveSnapshot } from "../../../testing/sim/restore-operator.ts";
import { put, type SimCluster, SimWorld } from "../../../testing/sim/sim-cluster.ts";
import { protectionName, protectionSetting } from "../../../store/state/traffic-rules.ts";
import { createRestoreDeps } from "../../../member/snapshot-restore/testing/restore-host.ts";
import { ArchiveReader } from "./archive-reader.ts";

const prefix = Buffer.from("/a/");
const ALL_KEYS = Uint8Array.of(0);
const DELETE_PREFIX = DeleteRangeRequest.create({ key: prefix, rangeEnd: Buffer.from("/a0") });
const LEASE = { ID: 7n };
const REPLAY = { workDirectory: "/", advance: () => {}, warn: assert.fail };

async function startCluster(world: SimWorld): Promise<SimCluster> {
  const cluster = await world.startCluster({ backup: {} });
  await cluster.api.leaseGrant(LeaseGrantRequest.create({ ...LEASE, TTL: 3600 }));
  for (const key of ["/a/1", "/a/2"]) {
    await cluster.api.put(PutRequest.create({ key: Buffer.from(key), lease: LEASE.ID }));
  }
  await cluster.whenArchived();
  return cluster;
}

async function setProtected(cluster: SimCluster, isProtected: boolean): Promise<void> {
  const change = isProtected
    ? { set: [protectionSetting({ prefix, keysMax: 1 })], unset: [] }
    : { set: [], unset: [protectionName(prefix)] };
  await cluster.machines[0]!.member!.core.proposals.submit("settingsChange", change, ANONYMOUS);
}

async function failToDelete({ api }: SimCluster): Promise<void> {
  await assert.rejects(async () => api.deleteRange(DELETE_PREFIX), /protected prefix/);
  await assert.rejects(async () => api.leaseRevoke(LEASE), /protected prefix/);
}

/** Returns the keys of the latest state. The last write makes the replay pass all earlier entries. */
async function replay(
  world: SimWorld,
  cluster: SimCluster,
  snapshotRevisionMin = 0,
): Promise<string[]> {
  await put(cluster.api, "last", "");
  await cluster.whenArchived();
  const { clock, prng: random } = world;
  const fs = new MemoryFileSystem({ clock });
  const deps = createRestoreDeps({ clock, fs, random, log: silentLog }, new MemoryEngines(fs));
  const store = world.archive.connect("reader", clock);
  const reader = new ArchiveReader({ deps, store, decryptor: undefined });
  closeAfterTest(() => reader.close());
  const plan = await reader.plan({});
  assert.equal(plan.timeline, cluster.status.timeline);
  assert.ok(plan.snapshot.revision >= snapshotRevisionMin);
  assert.ok(plan.snapshot.revision < cluster.api.currentRevision);
  const state = await reader.load(plan, REPLAY);
  try {
    const keys: string[] = [];
    for await (const page of state.range(ALL_KEYS, ALL_KEYS)) {
      keys.push(...page.map(({ key }) => Buffer.from(key).toString()));
    }
    return keys;
  } finally {
    await state[Symbol.asyncDispose]();
  }
}

test("a replay rejects the deletes that a protection in the log rejected", () =>
  SimWorld.run(async (world) => {
    const cluster = await startCluster(world);
    await setProtected(cluster, true);
    await failToDelete(cluster);
    assert.deepEqual(await replay(world, cluster), ["/a/1", "/a/2", "last"]);
  }));

test("a replay rejects the deletes that a protection in the snapshot rejected", () =>
  SimWorld.run(async (world) => {
    const cluster = await startCluster(world);
    await setProtected(cluster, true);
    await put(cluster.api, "last", "");
    const revision = cluster.api.currentRevision;
    const { index } = await cluster.api.features.backup.service.requestSnapshot(
      cluster.api.getCaller,
    );
    await world.waitFor("the snapshot", () => cluster.status.progress!.snapshotIndex >= index);
    await failToDelete(cluster);
    assert.deepEqual(await replay(world, cluster, revision), ["/a/1", "/a/2", "last"]);
  }));

test("after a live restore, a replay enforces the running cluster's protection", () =>
  SimWorld.run(async (world) => {
    const cluster = await startCluster(world);
    const { timeline } = cluster.status;
    const file = await saveSnapshot(cluster.api);
    await setProtected(cluster, true);
    await cluster.restore(file);
    await cluster.whenArchived();
    assert.notEqual(cluster.status.timeline, timeline);
    await failToDelete(cluster);
    assert.deepEqual(await replay(world, cluster), ["/a/1", "/a/2", "last"]);
  }));

test("after a live restore, a replay ignores a protection that only the restored file has", () =>
  SimWorld.run(async (world) => {
    const cluster = await startCluster(world);
    await setProtected(cluster, true);
    const file = await saveSnapshot(cluster.api);
    await setProtected(cluster, false);
    await cluster.restore(file);
    await cluster.whenArchived();
    await cluster.api.deleteRange(DELETE_PREFIX);
    assert.deepEqual(await replay(world, cluster), ["last"]);
  }));
