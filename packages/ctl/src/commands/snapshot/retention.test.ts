import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { gzipSync } from "node:zlib";
import { type SnapshotProvenance, writeProvenance } from "@kvorum/proto";
import { Retention } from "./retention.ts";
import { openLocalDirectory, openObjectPrefix, snapshotName } from "./snapshot-directory.ts";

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
  const add = (
    provenance: SnapshotProvenance,
    name = snapshotName(provenance),
    damage = (file: Buffer): Buffer => file,
  ) => {
    const image = Buffer.alloc(8192, "0123456789");
    image.writeUInt32LE(4096, 24);
    image.writeBigUInt64LE(2n, 56);
    writeProvenance(image, provenance);
    const file = Buffer.concat([image, createHash("sha256").update(image).digest()]);
    writeFileSync(join(path, name), damage(name.endsWith(".gz") ? gzipSync(file) : file));
    return name;
  };
  const run =
    (step: "prune" | "reclaim") =>
    async (saved: SnapshotProvenance, keep: number, missingBytes = 1) => {
      const retention = await Retention.open(directory, keep);
      if (step === "prune") add(saved);
      const before = readdirSync(path);
      await retention[step](saved, missingBytes);
      return before.filter((name) => !readdirSync(path).includes(name));
    };
  return { directory, add, prune: run("prune"), reclaim: run("reclaim") };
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
  add(record(8), undefined, (file) => file.subarray(0, 4128));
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

test("compressed and plain files count together, unless they are truncated or an operator converted them", async (t) => {
  const { add, prune } = await setUp(t);
  const compressed = (revision: number) => record(revision, { isCompressed: true });
  const expired = [add(record(1)), add(compressed(2))];
  add(record(3), snapshotName(compressed(3)));
  add(compressed(4), snapshotName(record(4)));
  add(compressed(5));
  for (const [i, end] of [0, 3, 40, -30, -1].entries())
    add(compressed(6 + i), undefined, (file) => file.subarray(0, end));
  assert.deepEqual(await prune(record(20), 2), expired);
});

test("making room leaves the newest file that matches its digest", async (t) => {
  const { add, reclaim } = await setUp(t);
  const oldest = add(record(1));
  add(record(2, { isCompressed: true }));
  add(record(3), undefined, (file) => file.fill(0, 5000, 5001));
  assert.deepEqual(await reclaim(record(4, { isConfirmed: false }), 1), []);
  assert.deepEqual(await reclaim(record(4, { originId: undefined }), 1), []);
  assert.deepEqual(await reclaim(record(4), 1), [oldest]);
  assert.deepEqual(await reclaim(record(4), 1), []);
});

test("files are deleted early, or a lower limit is suggested, only if that frees enough", async (t) => {
  const { directory, add, reclaim } = await setUp(t);
  const names = [1, 2, 3].map((revision) => add(record(revision)));
  const retention = await Retention.open(directory, 14);
  const limits = [8000, 16_000, 24_000].map((bytes) => retention.findLowerKeep(record(4), bytes));
  assert.deepEqual(await Promise.all(limits), [3, 2, undefined]);
  assert.deepEqual(await reclaim(record(4), 1, 24_000), []);
  assert.deepEqual(await reclaim(record(4), 3, 16_000), []);
  assert.deepEqual(await reclaim(record(4), 2, 16_000), names.slice(0, 2));
});

test("only an earlier compressed file lowers the estimated size", async (t) => {
  const { directory, add } = await setUp(t);
  const retention = await Retention.open(directory, 2);
  const saved = record(2, { isCompressed: true });
  assert.equal(await retention.estimateBytes(saved, 8224), 8224);
  add(record(1, { isCompressed: true }));
  assert.ok((await retention.estimateBytes(saved, 8224)) < 1000);
  assert.ok((await retention.estimateBytes(saved, 8224 + 5000)) > 5000);
  assert.equal(await retention.estimateBytes(record(2), 8224), 8224);
});

test("an S3 prefix keeps its query, with or without a final slash", async () => {
  for (const [url, expected] of [
    ["s3://bucket", "s3://bucket/a.db"],
    ["s3://bucket/prod/", "s3://bucket/prod/a.db"],
    ["s3://bucket/prod?sse=AES256", "s3://bucket/prod/a.db?sse=AES256"],
    ["s3://bucket/prod/?sse=AES256", "s3://bucket/prod/a.db?sse=AES256"],
  ] as const) {
    const env = {
      AWS_ACCESS_KEY_ID: "a",
      AWS_SECRET_ACCESS_KEY: "b",
      AWS_ENDPOINT_URL: "http://127.0.0.1:1",
      AWS_EC2_METADATA_DISABLED: "true",
    };
    const directory = await openObjectPrefix(url, env);
    directory.close();
    assert.equal(directory.pathOf("a.db"), expected);
  }
});
