/**
 * A store at its quota rejects writes immediately, however fast it was filled. It accepts them again
 * automatically after a compaction. etcd's procedure, which ends with disarming the alarm, also works.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import { AlarmRequest_AlarmAction, type EtcdError, EtcdErrors } from "@kvorum/proto";
import { waitFor } from "../harness/wait-for.ts";
import { bytes, connect, startCluster } from "./connect.ts";

const QUOTA_BYTES = 64 * 1024;
const VALUE_BYTES = 4096;
/** Bounds the test in case the quota is not enforced. */
const PUTS_MAX = 100;

const isNoSpace = (error: EtcdError): boolean => error.is(EtcdErrors.noSpace);

/** Starts a cluster whose store is full of old versions of one key. */
async function startFullStore(t: TestContext) {
  const flags = { "quota-backend-bytes": String(QUOTA_BYTES) };
  const cluster = await startCluster(t, { size: 1, flags });
  const { kv, maintenance } = connect(t, cluster);
  const put = () => kv.put({ key: bytes("overwritten"), value: randomBytes(VALUE_BYTES) });

  let accepted = 0;
  const fill = async (): Promise<void> => {
    for (; accepted < PUTS_MAX; accepted++) await put();
  };
  await assert.rejects(fill, isNoSpace);
  assert.ok(accepted > 0 && accepted * VALUE_BYTES <= QUOTA_BYTES, `accepted ${accepted} puts`);
  return { cluster, kv, maintenance, put, revision: accepted + 1 };
}

test("a store that has raised NOSPACE reports a size near its quota", async (t) => {
  const { cluster, maintenance } = await startFullStore(t);
  await waitFor(async () => (await maintenance.alarm({})).alarms.length > 0, "the alarm");
  const { dbSize, dbSizeInUse } = await maintenance.status(cluster.endpoints);
  assert.ok(dbSizeInUse > QUOTA_BYTES - 2 * VALUE_BYTES, `${dbSizeInUse} bytes are in use`);
  assert.ok(dbSize >= dbSizeInUse);
});

test("a full store accepts writes again after a compaction", async (t) => {
  const { kv, maintenance, put, revision } = await startFullStore(t);
  await kv.compact({ revision, physical: true });
  await waitFor(
    async () => (await maintenance.alarm({})).alarms.length === 0,
    "the alarm to clear",
  );
  await put();
});

test("a full store can be recovered with etcd's procedure", async (t) => {
  const { cluster, kv, maintenance, put, revision } = await startFullStore(t);
  await kv.compact({ revision, physical: true });
  await maintenance.defragment(cluster.endpoints);
  const { dbSize } = await maintenance.status(cluster.endpoints);
  assert.ok(dbSize < QUOTA_BYTES / 4, `one value takes ${dbSize} bytes`);
  // The alarm may have cleared automatically.
  for (const alarm of (await maintenance.alarm({})).alarms) {
    await maintenance.alarm({ action: AlarmRequest_AlarmAction.DEACTIVATE, ...alarm });
  }
  await put();
});
