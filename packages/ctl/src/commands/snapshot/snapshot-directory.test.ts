import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { type SnapshotProvenance, writeProvenance } from "@kvorum/proto";
import { openLocalDirectory, pruneDirectory, snapshotName } from "./snapshot-directory.ts";

const record = (revision: number, rest: Partial<SnapshotProvenance> = {}): SnapshotProvenance => ({
  timeMs: 1000 * revision,
  clusterId: "c1",
  memberId: "a",
  originId: "1",
  release: "Kvorum 0.6.0",
  isConfirmed: true,
  isPartial: false,
  revision,
  index: revision,
  ...rest,
});

async function setUp(t: TestContext) {
  const path = mkdtempSync(join(tmpdir(), "kvorum-snapshots-"));
  t.after(() => rmSync(path, { recursive: true }));
  const directory = await openLocalDirectory(path);
  const add = (provenance: SnapshotProvenance, name = snapshotName(provenance), size = 4128) => {
    const bytes = Buffer.alloc(size);
    writeProvenance(bytes, provenance);
    writeFileSync(join(path, name), bytes);
    return name;
  };
  const prune = async (saved: SnapshotProvenance, keep: number): Promise<string[]> => {
    add(saved);
    const before = readdirSync(path);
    await pruneDirectory(directory, saved, keep);
    return before.filter((name) => !readdirSync(path).includes(name));
  };
  return { add, prune };
}

test("only the cluster's own complete backups are counted and deleted", async (t) => {
  const { add, prune } = await setUp(t);
  const oldest = add(record(1));
  add(record(2));
  add(record(3, { clusterId: "c" }));
  add(record(3, { originId: "2" }));
  add(record(4, { isConfirmed: false }));
  add(record(5, { isPartial: true }));
  add(record(6), "before-upgrade.db");
  add(record(7, { clusterId: "f" }), snapshotName(record(7)));
  add(record(8), undefined, 2048);
  const leftover = add(record(9), `${snapshotName(record(9))}.part`);
  assert.deepEqual(await prune(record(10), 2), [oldest, leftover]);
});

test("an unconfirmed or partial snapshot deletes nothing", async (t) => {
  const { add, prune } = await setUp(t);
  add(record(1));
  assert.deepEqual(await prune(record(2, { isConfirmed: false }), 1), []);
  assert.deepEqual(await prune(record(3, { isPartial: true }), 1), []);
});

test("a wrong clock does not decide which data is kept", async (t) => {
  const { add, prune } = await setUp(t);
  const future = add(record(1, { timeMs: 9e12 }));
  add(record(2));
  assert.deepEqual(await prune(record(3, { timeMs: 0 }), 2), [future]);
});

test("a recreated cluster and an overlapping run keep the newer files", async (t) => {
  const { add, prune } = await setUp(t);
  add(record(500, { timeMs: 0 }));
  add(record(1, { timeMs: 1001 }));
  assert.deepEqual(await prune(record(1), 1), []);
});
