/** A small subset of `pnpm test:damage`. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { tryDamages } from "./damage-rounds.ts";
import { cuts, flips, removals } from "./damages.ts";
import { prepareStore } from "./prepared-store.ts";

const skip = serverKind() !== "kvorum" && "etcd has other files";

test("a corrupt data directory is either served correctly, or rejected and left unchanged", {
  skip,
}, async (t) => {
  const store = await prepareStore({ isKilled: false });
  after(() => store.cluster.dispose());
  const { dataDir, files } = store;
  const telling = files.filter((file) => /(STORE|CURRENT|\.log|\.ldb|\.wal)$/.test(file));
  const damages = [
    ...removals(telling),
    ...cuts(dataDir, telling).slice(-2),
    ...flips(dataDir, files, { count: 4, seed: 7 }),
  ];
  const log = (line: string): void => t.diagnostic(line);
  const outcomes = await tryDamages(store, damages, { atOnce: 2, log });
  assert.ok((outcomes.get("refused") ?? 0) >= telling.length, "missing files went undetected");
  assert.ok((outcomes.get("served") ?? 0) > 0, "the member served none of the corrupted copies");
});

test("a corrupt WAL is named in the error even if the store was also killed mid-write", {
  skip,
}, async (t) => {
  const store = await prepareStore({ isKilled: true });
  after(() => store.cluster.dispose());
  const log = store.files.filter((file) => file.endsWith(".wal"));
  const damages = [...removals(log), ...flips(store.dataDir, log, { count: 3, seed: 1 })];
  const outcomes = await tryDamages(store, damages, {
    atOnce: 2,
    log: (line) => t.diagnostic(line),
  });
  assert.equal(outcomes.get("refused"), damages.length);
});

test("a bit flip in a single-key store loses at most that key", { skip }, async (t) => {
  const store = await prepareStore({ keys: 1, isKilled: false });
  after(() => store.cluster.dispose());
  const files = store.files.filter((file) => file.includes("/store-"));
  const damages = flips(store.dataDir, files, { count: 4, seed: 3 });
  const log = (line: string): void => t.diagnostic(line);
  const outcomes = await tryDamages(store, damages, { atOnce: 2, log });
  assert.equal(outcomes.get("refused"), undefined);
  assert.ok((outcomes.get("served") ?? 0) > 0, "every corruption lost a key");
});
