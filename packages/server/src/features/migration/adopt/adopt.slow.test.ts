import assert from "node:assert/strict";
import { test } from "node:test";
import { readFile, tryStat } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { createNodeEnv } from "../../../base/env/node-env.ts";
import {
  faultAt,
  FaultFileSystem,
  MUTATING_KINDS,
} from "../../../base/env/testing/fault-file-system.ts";
import { silentLog } from "../../../base/env/testing/silent-log.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { Cluster } from "../../../store/membership/cluster.ts";

import { decodeRaftRequest, encodeRaftRequest } from "../../../store/state/raft-request.ts";
import { openBackend } from "../../../store/storage/open-backend.ts";
import { readPointer, storeName } from "../../../store/storage/store-pointer.ts";
import { MemoryEngines } from "../../../store/storage/testing/memory-engine.ts";
import { readWal } from "../../../consensus/wal/wal-reader.ts";
import { convertEtcdData, finishConversion } from "./adopt.ts";
import { hasUnfinishedConversion } from "./layout.ts";
import { readEtcdMember } from "./etcd-directory.ts";
import { put } from "../testing/etcd-database.ts";
import { createDirectory, encodeWal, SEGMENT, WAL, type WalRecord } from "../testing/etcd-files.ts";

const env = { ...createNodeEnv({ logLevel: "error" }), log: silentLog };
const GUARD = `${WAL}/ffffffffffffffff-ffffffffffffffff.wal`;

const entry = (index: number, term: number, key: string): WalRecord => [
  2,
  [
    [2, term],
    [3, index],
    [4, encodeRaftRequest(1n, put(key))],
  ],
];
const state = (term: number, vote: number, commit: number): WalRecord => [
  3,
  [
    [1, term],
    [2, vote],
    [3, commit],
  ],
];
/** Entries 4 and 5 are not in the database, and a new leader has replaced the first version of 5. */
const RECORDS = [
  [
    1,
    [
      [1, 1],
      [2, 99],
    ],
  ],
  ...["a", "b", "c", "d", "lost"].map((key, i) => entry(i + 1, 1, key)),
  entry(5, 2, "e"),
  state(2, 7, 4),
] satisfies WalRecord[];

async function adopt(fs: FileSystem): Promise<void> {
  const target = {
    dataDir: "/data",
    walDir: WAL,
    env: { ...env, fs },
    engines: new MemoryEngines(fs),
  };
  if (await tryStat(fs, "/data/member/STORE")) return;
  if (await hasUnfinishedConversion(fs, target)) return finishConversion(target);
  await convertEtcdData(target, await readEtcdMember(fs, "/data/member/snap", WAL));
}

async function assertConverted(fs: FileSystem): Promise<void> {
  const { metadata, hardState, entries } = (await readWal(fs, WAL)).content;
  assert.deepEqual(
    [metadata, hardState],
    [
      { nodeId: 1n, clusterId: 99n },
      { term: 2, vote: 7n, commit: 4 },
    ],
  );
  const keys = entries.map(({ data }) =>
    String((decodeRaftRequest(data).request!.message as { key: Buffer }).key),
  );
  assert.deepEqual(keys, ["b", "c", "d", "e"]);
  const store = `/data/member/${storeName((await readPointer(fs, "/data/member"))!)}`;
  const backend = await openBackend(await new MemoryEngines(fs).open(store));
  assert.deepEqual([backend.loadApplied()!.index, (await Cluster.load(backend)).size], [3, 2]);
  await backend.close();
  assert.ok((await readFile(fs, `${WAL}/etcd/${SEGMENT}`)).length > 0);
  assert.ok(await tryStat(fs, "/data/member/etcd/snap/db"));
}

test("after a power failure at any point, etcd's files are intact or guarded, and the conversion completes", async () => {
  const log = encodeWal(RECORDS);
  const fs = await createDirectory(log);
  const image = fs.saveImage();
  for (let step = 0, isDone = false; !isDone; step++) {
    for (const outcome of ["lost", "kept"] as const) {
      fs.loadImage(image);
      const failed = Promise.withResolvers<boolean>();
      const act = (): void => {
        fs.crash(outcome, new Prng(step));
        failed.resolve(false);
      };
      const faulty = new FaultFileSystem(
        fs,
        faultAt(step, { kind: "last", act }, ({ kind }) => MUTATING_KINDS.has(kind)),
      );
      isDone = await Promise.race([failed.promise, adopt(faulty).then(() => true)]);
      if ((await tryStat(fs, GUARD)) === undefined) {
        assert.ok(
          log.equals((await readFile(fs, `${WAL}/${SEGMENT}`)).subarray(0, log.length)),
          `step ${step}`,
        );
        assert.ok(await tryStat(fs, "/data/member/snap/db"));
      }
      await adopt(fs);
      await assertConverted(fs);
    }
  }
});

test("a torn tail of etcd's log is ignored, but a corrupt record or a missing entry is not", async () => {
  const whole = encodeWal(RECORDS);
  const torn = encodeWal([...RECORDS, entry(6, 2, "x".repeat(2000))]).fill(0, 1024);
  const fs = await createDirectory(torn);
  await adopt(fs);
  await assertConverted(fs);
  whole[whole.indexOf("lost")]! ^= 1;
  await assert.rejects(adopt(await createDirectory(whole)), /checksum mismatch/);
  const short = encodeWal([...RECORDS, state(2, 7, 6)]);
  await assert.rejects(adopt(await createDirectory(short)), /lacks committed entries/);
});

test("entries that a leader's snapshot has replaced are dropped, and later ones are kept", async () => {
  const stale = ["x", "y", "z", "w"].map((key, i) => entry(i + 1, 1, key));
  const snapshot: WalRecord = [
    5,
    [
      [1, 3],
      [2, 2],
      [
        3,
        [
          [1, 1],
          [2, 2],
        ],
      ],
    ],
  ];
  const fs = await createDirectory(
    encodeWal([RECORDS[0]!, ...stale, snapshot, state(2, 0, 3), entry(4, 2, "d")]),
  );
  await adopt(fs);
  const { previous, entries } = (await readWal(fs, WAL)).content;
  assert.deepEqual([previous.index, previous.term, entries.map(({ term }) => term)], [3, 2, [2]]);
});
