// @repeat rocksdb
/** Cases with a known outcome, where `pnpm test corruption` accepts either a refusal or correct data. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { kvorumctl } from "../harness/ctl.ts";
import { serverKind } from "../harness/server-kind.ts";
import { runCorruptionCases } from "./corruption-cases.ts";
import { bitFlips, removals, zeroedSector } from "./corruptions.ts";
import { prepareStore } from "./prepared-store.ts";

const skip = serverKind() !== "kvorum" && "etcd uses a different data directory layout";

test("a corrupt WAL is named in the error even if the store was also killed mid-write", {
  skip,
}, async (t) => {
  const store = await prepareStore({ isKilled: true });
  after(() => store.cluster.dispose());
  const log = store.files.filter((file) => file.endsWith(".wal"));
  const corruptions = [...removals(log), ...bitFlips(store.dataDir, log, { count: 3, seed: 1 })];
  const outcomes = await runCorruptionCases(store, corruptions, {
    concurrency: 2,
    log: (line) => t.diagnostic(line),
  });
  assert.equal(outcomes.get("refused"), corruptions.length);
});

test("a bit flip in a single-key store loses at most that key", { skip }, async (t) => {
  const store = await prepareStore({ keys: 1, isKilled: false });
  after(() => store.cluster.dispose());
  // A flipped bit in one of RocksDB's tables cannot be corrected, and the member refuses to start.
  const files = store.files.filter((file) => file.includes("/store-") && !file.endsWith(".sst"));
  const corruptions = bitFlips(store.dataDir, files, { count: 4, seed: 3 });
  const log = (line: string): void => t.diagnostic(line);
  const outcomes = await runCorruptionCases(store, corruptions, { concurrency: 2, log });
  assert.equal(outcomes.get("refused"), undefined);
  assert.ok((outcomes.get("served") ?? 0) > 0, "every corruption lost a key");
});

test("a stopped member's corrupt records are omitted only on request", { skip }, async () => {
  const { cluster, dataDir, files } = await prepareStore({ keys: 50, isKilled: false });
  after(() => cluster.dispose());
  for (const file of files.filter((name) => name.endsWith(".blob"))) {
    const offset = readFileSync(join(dataDir, file)).lastIndexOf("2 of 7 ");
    if (offset >= 0) zeroedSector(file, offset).apply(dataDir);
  }
  const ctl = kvorumctl(cluster.member(0).clientUrl);
  const save = ["snapshot", "save", join(cluster.dir, "saved.db"), "--data-dir", dataDir];
  const refused = await ctl.run(save);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /key "gone\/7"/);
  const saved = await ctl.run([...save, "--skip-corrupt"]);
  assert.equal(saved.code, 0, saved.stderr);
  assert.match(saved.stderr, /skipped corrupt records: key \\"gone\/7.*the snapshot is partial/s);
});
