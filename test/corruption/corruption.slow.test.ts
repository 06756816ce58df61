// @repeat rocksdb
/** A small subset of `pnpm test corruption`. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { runCorruptionCases } from "./corruption-cases.ts";
import { truncations, bitFlips, removals } from "./corruptions.ts";
import { prepareStore } from "./prepared-store.ts";

const skip = serverKind() !== "kvorum" && "etcd uses a different data directory layout";

test("a corrupt data directory is either served correctly, or rejected and left unchanged", {
  skip,
}, async (t) => {
  const store = await prepareStore({ isKilled: false });
  after(() => store.cluster.dispose());
  const { dataDir, files } = store;
  const requiredFiles = files.filter((file) =>
    /(STORE|CURRENT|\.log|\.ldb|\.sst|\.blob|\.wal)$/.test(file),
  );
  const corruptions = [
    ...removals(requiredFiles),
    ...truncations(dataDir, requiredFiles).slice(-2),
    ...bitFlips(dataDir, files, { count: 4, seed: 7 }),
  ];
  const log = (line: string): void => t.diagnostic(line);
  const outcomes = await runCorruptionCases(store, corruptions, { concurrency: 2, log });
  assert.ok(
    (outcomes.get("refused") ?? 0) >= requiredFiles.length,
    "missing files went undetected",
  );
  assert.ok((outcomes.get("served") ?? 0) > 0, "the member served none of the corrupted copies");
});
