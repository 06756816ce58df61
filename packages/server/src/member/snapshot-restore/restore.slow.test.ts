import assert from "node:assert/strict";
import { test } from "node:test";
import { AlarmMember, AlarmType, RangeRequest, type RangeResponse } from "@kvorum/proto";
import { rangeSync } from "../../store/mvcc/testing/range-sync.ts";
import { type BucketSource, memoryBucket } from "../../store/snapshot-file/bolt/bucket-source.ts";
import { openSnapshotStream } from "../../store/snapshot-file/snapshot-stream.ts";
import { collect } from "../../store/snapshot-file/testing/images.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { AlarmStore } from "../../store/state/alarm-store.ts";
import { ClusterSettings } from "../../store/state/cluster-settings.ts";
import { computeClusterId } from "../../store/membership/member.ts";
import { type HashResult } from "../../store/mvcc/store.ts";
import { buckets } from "../../store/storage/buckets.ts";
import { encodeRevisionKey } from "../../store/snapshot-file/testing/revision-key.ts";
import type { RestoreOptions } from "./snapshot-source.ts";
import { readStatus } from "../../store/snapshot-file/offline/status.ts";
import {
  etcdSnapshot,
  RestoreHost,
  type RestoredMember,
  createRestoreDeps,
} from "./testing/restore-host.ts";

function range(state: RestoredMember, key: string): RangeResponse {
  const all = { key: Buffer.from(key), rangeEnd: Buffer.from([0]) };
  return rangeSync(state.store, RangeRequest.create(all));
}

function toPairs({ kvs }: RangeResponse): [key: string, value: string][] {
  return kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]);
}

const LEASE_ID = 0x58eea2023e165a07n;

test("an etcd snapshot is restored as a member of a new cluster", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  await host.restore();
  const state = await host.load();

  assert.deepEqual(toPairs(range(state, "a")), [
    ["foo", "bar2"],
    ["l", "x"],
    ["z", "z"],
  ]);
  assert.equal(state.store.currentRevision, 7);
  assert.equal(state.store.compactRevision, 3);
  assert.equal(state.lessor.get(LEASE_ID)?.ttlSeconds, 1000);
  assert.equal(range(state, "l").kvs[0]?.lease, LEASE_ID);

  const members = state.cluster.members();
  assert.deepEqual(
    new Map(members.map(({ name, peerURLs, clientURLs }) => [name, [...peerURLs, ...clientURLs]])),
    new Map([
      ["m0", ["http://10.0.0.1:2380"]],
      ["m1", ["http://10.0.0.2:2380"]],
    ]),
  );
  const voters = members.map(({ id }) => id);
  assert.deepEqual(state.applied, {
    index: 2,
    term: 1,
    confState: { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false },
  });
  assert.equal(state.log.metadata.nodeId, members.find(({ name }) => name === "m0")?.id);
  assert.deepEqual(state.log.hardState, { term: 1, vote: 0n, commit: 2 });
  assert.deepEqual(host.logged, [
    "restoring snapshot",
    "added member",
    "added member",
    "restored snapshot",
  ]);
});

test("the restored log omits the bootstrap entries, so a new member needs a snapshot", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  await host.restore();
  const { log } = await host.load();
  assert.deepEqual(log.previous, { index: 2, term: 1 });
  assert.deepEqual(log.checkpoint, { index: 2, term: 1 });
  assert.deepEqual(log.entries, []);
});

test("members restored from one file get distinct member IDs and the same cluster ID", async () => {
  const ids = new Set<bigint>();
  const clusters = new Set<bigint>();
  for (const [name, url] of [
    ["m0", "http://10.0.0.1:2380"],
    ["m1", "http://10.0.0.2:2380"],
  ] as const) {
    const host = await RestoreHost.withSnapshot(etcdSnapshot());
    await host.restore({ name, initialAdvertisePeerUrls: [url], walDir: "/wal" });
    const { log } = await host.load("/wal");
    ids.add(log.metadata.nodeId);
    clusters.add(log.metadata.clusterId);
  }
  assert.deepEqual([ids.size, clusters.size], [2, 1]);
});

test("a bumped revision becomes the store's revision, and all earlier ones are compacted", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  await host.restore({ bumpRevision: 1_000_000n, markCompacted: true });
  const state = await host.load();
  assert.equal(state.store.currentRevision, 1_000_007);
  assert.equal(state.store.compactRevision, 1_000_007);
  assert.equal(toPairs(range(state, "a")).length, 3, "the keys are preserved");
});

/**
 * Returns a snapshot with the record that `etcdutl snapshot restore --bump-revision` writes, plus `extraBuckets`
 * buckets.
 */
function bumpedSnapshot(extraBuckets: readonly BucketSource[] = []): Promise<Buffer> {
  const revision = encodeRevisionKey({ main: 500, sub: 0, isTombstone: false });
  const sources: BucketSource[] = [
    ...extraBuckets,
    memoryBucket("key", [{ key: revision, value: Buffer.alloc(0) }]),
    memoryBucket("meta", [{ key: Buffer.from("scheduledCompactRev"), value: revision }]),
  ];
  return openSnapshotStream(sources).then(({ chunks }) => collect(chunks));
}

test("etcdutl's revision bump record is not a key, but is included in hashes", async () => {
  const host = await RestoreHost.withSnapshot(await bumpedSnapshot());
  await host.restore();
  const { store } = await host.load();
  assert.equal(store.currentRevision, 500);
  assert.equal(store.keysTotal, 0);
  const record = encodeRevisionKey({ main: 500, sub: 0, isTombstone: false });
  const { hash } = await store.hashByRevision(0);
  const emptyHash = crc32c(Buffer.from("key"));
  assert.equal(hash, crc32c(record, emptyHash));
  // Release 0.1.0 does not store the record of a bumped revision, so the hash for peer checks excludes it.
  assert.equal((await store.hashByRevision(0, true)).hash, emptyHash);
  const txn = store.beginWrite();
  txn.put(Buffer.from("k"), Buffer.from("v"), 0n);
  txn.end();
  const computeHashes = async (): Promise<HashResult[]> => [
    await store.hashByRevision(501),
    await store.hashByRevision(501, true),
  ];
  const before = await computeHashes();
  await store.compact(501);
  assert.deepEqual(await computeHashes(), before);
});

test("a restore clears the alarms of the old members, and says so", async () => {
  const key = AlarmMember.encode({ memberID: 7n, alarm: AlarmType.CORRUPT });
  const host = await RestoreHost.withSnapshot(
    await bumpedSnapshot([memoryBucket("alarm", [{ key, value: Buffer.alloc(0) }])]),
  );
  await host.restore();
  assert.equal((await AlarmStore.load((await host.load()).backend)).size, 0);
  assert.ok(host.logged.includes("cleared an alarm of the old cluster"));
});

test("a new cluster decides its own version and ignores a downgrade planned in the file", async () => {
  const downgrade = Buffer.from('{"target-version":"3.6.0","enabled":true}');
  const clusterBucket = memoryBucket("cluster", [
    { key: Buffer.from("clusterVersion"), value: Buffer.from("3.6.0") },
    { key: Buffer.from("downgrade"), value: downgrade },
  ]);
  const host = await RestoreHost.withSnapshot(await bumpedSnapshot([clusterBucket]));
  await host.restore();
  const { cluster, backend } = await host.load();
  assert.equal(cluster.version, undefined);
  assert.equal(backend.get(buckets.cluster, Buffer.from("downgrade")), undefined);
});

test("cluster-wide settings carry over to the new cluster", async () => {
  const text = '{"quota-backend-bytes":"8GiB"}';
  const clusterBucket = memoryBucket("cluster", [
    { key: Buffer.from("clusterVersion"), value: Buffer.from("3.7.0") },
    { key: Buffer.from("kvorumSettings"), value: Buffer.from(text) },
  ]);
  const host = await RestoreHost.withSnapshot(await bumpedSnapshot([clusterBucket]));
  await host.restore();
  const { backend } = await host.load();
  assert.equal(new ClusterSettings(backend).values.quotaBytes, 8 * 1024 ** 3);
});

const rejections: {
  description: string;
  options: Partial<RestoreOptions>;
  message: string | RegExp;
}[] = [
  {
    description: "a name that is not in the cluster",
    options: { name: "m9" },
    message: `couldn't find local name "m9" in the initial cluster configuration`,
  },
  {
    description: "peer URLs other than those of the cluster",
    options: { initialAdvertisePeerUrls: ["http://10.0.0.9:2380"] },
    message: /^--initial-cluster has m0=http:\/\/10.0.0.1:2380 but missing from/,
  },
  {
    description: "a write-ahead log directory that exists",
    options: { walDir: "/file.db" },
    message: 'wal-dir "/file.db" exists',
  },
  {
    description: "a data directory that is a file",
    options: { dataDir: "/file.db" },
    message: 'data-dir "/file.db" not empty or could not be read',
  },
  {
    description: "a revision beyond what can be counted",
    options: { bumpRevision: 2n ** 63n, markCompacted: true },
    message: /cannot be bumped/,
  },
];

for (const { description, options, message } of rejections) {
  test(`a restore with ${description} is rejected and leaves nothing behind`, async () => {
    const host = await RestoreHost.withSnapshot(etcdSnapshot());
    await assert.rejects(host.restore(options), { message });
    assert.deepEqual(await host.env.fs.readdir("/"), ["file.db"]);
  });
}

test("an altered file is rejected unless the hash check is skipped", async () => {
  const snapshot = etcdSnapshot();
  snapshot[snapshot.length - 1]! ^= 1;
  const host = await RestoreHost.withSnapshot(snapshot);
  await assert.rejects(host.restore(), /expected sha256 \[.*\], got \[.*\]/);
  assert.deepEqual(await host.env.fs.readdir("/"), ["file.db"]);
  await host.restore({ skipHashCheck: true });
  assert.equal((await host.load()).store.currentRevision, 7);
});

test("a file without a hash is rejected unless the hash check is skipped", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot().subarray(0, -32));
  await assert.rejects(host.restore(), {
    message: "snapshot missing hash but --skip-hash-check=false",
  });
  await host.restore({ skipHashCheck: true });
  assert.equal((await host.load()).store.keysTotal, 3);
});

test("a truncated file is rejected and leaves nothing behind", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot().subarray(0, 4 * 4096));
  await host.env.fs.mkdir("/data", 0o700);
  await assert.rejects(host.restore({ skipHashCheck: true }), /truncated/);
  assert.deepEqual(await host.env.fs.readdir("/data"), []);
});

test("a second restore into the same data directory is rejected", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  await host.restore();
  await assert.rejects(host.restore(), {
    message: 'data-dir "/data" not empty or could not be read',
  });
  assert.equal((await host.load()).store.keysTotal, 3);
});

test("the cluster ID depends only on the restored data and the revision bump, not on other file contents", async () => {
  const restoreClusterId = async (snapshot: Buffer, options: Partial<RestoreOptions> = {}) => {
    const host = await RestoreHost.withSnapshot(snapshot);
    await host.restore(options);
    const { log, applied } = await host.load();
    assert.notEqual(log.metadata.clusterId, computeClusterId(applied.confState.voters));
    return log.metadata.clusterId;
  };
  const withEntry = (bucket: string, key: string, value: string) =>
    bumpedSnapshot([memoryBucket(bucket, [{ key: Buffer.from(key), value: Buffer.from(value) }])]);
  const ids = [
    await restoreClusterId(etcdSnapshot()),
    await restoreClusterId(await bumpedSnapshot()),
    await restoreClusterId(etcdSnapshot(), { bumpRevision: 1n, markCompacted: true }),
    await restoreClusterId(etcdSnapshot(), { bumpRevision: 2n, markCompacted: true }),
    await restoreClusterId(await withEntry("authUsers", "ab", "c")),
    await restoreClusterId(await withEntry("authUsers", "ab", "d")),
    await restoreClusterId(await withEntry("authUsers", "a", "bc")),
    await restoreClusterId(await withEntry("authRoles", "a", "bc")),
  ];
  assert.equal(new Set(ids).size, ids.length);
  assert.equal(
    await restoreClusterId(etcdSnapshot().subarray(0, -32), { skipHashCheck: true }),
    ids[0],
  );
  assert.equal(
    await restoreClusterId(await withEntry("cluster", "clusterVersion", "3.6.0")),
    ids[1],
  );
});

test("directories with only lost+found are considered empty, and lost+found is preserved", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  const { fs } = host.env;
  for (const volume of ["/data", "/wal"]) await createPrivateDirectory(fs, `${volume}/lost+found`);
  await assert.rejects(host.restore({ walDir: "/wal", snapshotPath: "/none" }), /ENOENT/);
  assert.deepEqual(await fs.readdir("/wal"), ["lost+found"]);
  await host.restore({ walDir: "/wal" });
  assert.deepEqual(await fs.readdir("/data"), ["lost+found", "member"]);
  assert.equal((await host.load("/wal")).store.keysTotal, 3);
});

for (const walDir of ["/data", "/data/wal", "/data/member/wal", "/data/member/logs/wal"]) {
  test(`the WAL can be restored into ${walDir}`, async () => {
    const host = await RestoreHost.withSnapshot(etcdSnapshot());
    await host.restore({ walDir });
    assert.equal((await host.load(walDir)).log.previous.index, 2);
  });
}

for (const dataDir of ["/data", "/other"]) {
  test(`a concurrent restore into ${dataDir} with the same WAL directory is rejected`, async () => {
    const host = await RestoreHost.withSnapshot(etcdSnapshot());
    const deps = createRestoreDeps(host.env, host.engines);
    await Promise.all([
      host.restore({ walDir: "/wal" }, deps),
      assert.rejects(host.restore({ dataDir, walDir: "/wal" }, deps), /another restore/),
    ]);
    assert.deepEqual(await host.env.fs.readdir("/"), ["data", "file.db", "wal"]);
    assert.equal((await host.load("/wal")).store.keysTotal, 3);
  });
}

test("the status of a snapshot file can be read", async () => {
  const { env } = await RestoreHost.withSnapshot(etcdSnapshot());
  assert.equal((await readStatus(env.fs, "/file.db")).hash, 3918859694);
});

test("status and restore report progress that rises to 1", async () => {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  const [status, restore]: [number[], number[]] = [[], []];
  await readStatus(host.env.fs, "/file.db", (fraction) => status.push(fraction));
  await host.restore({ onProgress: (fraction) => restore.push(fraction) });
  for (const fractions of [status, restore]) {
    assert.ok(fractions.some((fraction) => fraction > 0 && fraction < 1));
    assert.deepEqual(
      fractions,
      fractions.toSorted((a, b) => a - b),
    );
    assert.equal(fractions.indexOf(1), fractions.length - 1);
  }
});
