import assert from "node:assert/strict";
import { test } from "node:test";
import { keyToBytes } from "../../../base/lib/bytes.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { encodePutMeta, encodeTombstoneMeta } from "../records/key-meta.ts";
import { type BaseIndex, IndexLoader } from "./restore.ts";
import { KeyIndex } from "./key-index.ts";
import { visitLeases } from "./leaf-writer.ts";
import type { LoadedIndex } from "./merge.ts";
import { TreeIndex } from "./tree-index.ts";

const pause = (): Promise<void> => Promise.resolve();
const PAGE_ENTRIES = 50;

/** Packs entries into pages and feeds them to a loader, as startup does. */
class LoaderFeed {
  readonly loader: IndexLoader;
  #entries: Uint8Array[] = [];
  readonly #pages: Uint8Array[] = [];

  constructor(base?: BaseIndex) {
    this.loader = new IndexLoader(base);
  }

  /** Adds the key's newest version. */
  add(key: string, { main, sub, created, version, lease }: KeyIndex): void {
    const bytes = keyToBytes(key);
    const put = { createRevision: created, version, lease };
    const entry =
      version === 0
        ? encodeTombstoneMeta(main, sub, bytes)
        : encodePutMeta({ main, sub }, put, 100, bytes);
    this.#entries.push(Uint8Array.from(entry));
    if (this.#entries.length === PAGE_ENTRIES) this.#endPage();
  }

  async mergePending(): Promise<LoadedIndex> {
    this.#endPage();
    for (const page of this.#pages.splice(0)) await this.loader.add(page, pause);
    return this.loader.mergePending(pause);
  }

  #endPage(): void {
    if (this.#entries.length > 0) this.#pages.push(Buffer.concat(this.#entries.splice(0)));
  }
}

function dumpHistory(keyIndex: KeyIndex): number[][] {
  return Array.from({ length: keyIndex.length }, (_none, i) => [
    keyIndex.mainAt(i),
    keyIndex.subAt(i),
    keyIndex.createdAt(i),
    keyIndex.versionAt(i),
  ]);
}

/** Applies a random change to one of `keys` keys and returns that key. */
function applyRandomChange(index: TreeIndex, main: number, keys: number, prng: Prng): string {
  const key = `k${prng.nextInt(keys)}`.repeat(1 + prng.nextInt(2));
  const keyIndex = index.getOrCreate(key);
  if (!keyIndex.isDeleted && prng.chance(0.2)) keyIndex.tombstone(main, 1);
  else keyIndex.put(main, 0);
  keyIndex.lease = keyIndex.isDeleted ? 0n : BigInt(prng.nextInt(3));
  return key;
}

async function assertSameIndex(
  { leaves, live, size }: LoadedIndex,
  original: TreeIndex,
): Promise<void> {
  const leases = new Map<string, bigint>();
  for (const leaf of leaves) visitLeases(leaf, (lease, key) => leases.set(key, lease));
  const loaded = new TreeIndex();
  await loaded.load(leaves, 0, pause);
  assert.equal(loaded.size, original.size);
  assert.equal(size, original.size);
  const inOrder: string[] = [];
  let liveCount = 0;
  loaded.visit("", undefined, (key, keyIndex) => {
    inOrder.push(key);
    const expected = original.get(key)!;
    assert.deepEqual(dumpHistory(keyIndex), dumpHistory(expected), key);
    assert.equal(keyIndex.lease, expected.lease);
    assert.equal(leases.get(key) ?? 0n, expected.lease);
    liveCount += keyIndex.isDeleted ? 0 : 1;
    return true;
  });
  assert.equal(live, liveCount);
  assert.deepEqual(
    inOrder,
    inOrder.toSorted((a, b) => (a < b ? -1 : 1)),
  );
  assert.equal(inOrder.length, original.size);
}

test("a loaded index equals the original however often pending versions are merged", async () => {
  const prng = new Prng(5);
  const original = new TreeIndex();
  const feed = new LoaderFeed();
  for (let main = 2; main < 20_000; main++) {
    const key = applyRandomChange(original, main, 3000, prng);
    feed.add(key, original.get(key)!);
    if (prng.chance(0.0005)) await feed.mergePending();
  }
  await assertSameIndex(await feed.mergePending(), original);
  assert.equal(feed.loader.lastMainRevision, 19_999);
});

for (const keys of [50, 3000, 100_000]) {
  test(`replaying versions of ${keys} keys skips those that the base index already has`, async () => {
    const prng = new Prng(keys);
    const original = new TreeIndex();
    const base = new LoaderFeed();
    const later = [];
    const revision = 20_000;
    // Simulates a scan in key order that ran concurrently with the changes.
    const isInBase = (key: string, main: number): boolean =>
      main <= revision + (key < "k2" ? 500 : 1500);
    for (let main = 2; main < revision + 2000; main++) {
      // The last changes are clustered, so that most leaves have none.
      const key = applyRandomChange(
        original,
        main,
        main > revision ? Math.ceil(keys / 8) : keys,
        prng,
      );
      const { sub, created, version, lease } = original.get(key)!;
      const stored = Object.assign(new KeyIndex(), { main, sub, created, version, lease });
      if (isInBase(key, main)) base.add(key, stored);
      later.push([key, stored] as const);
    }
    const { leaves, size } = await base.mergePending();
    const feed = new LoaderFeed({ leaves, size, revision });
    for (const [key, stored] of later) feed.add(key, stored);
    await assertSameIndex(await feed.mergePending(), original);
  });
}

test("a loaded index can delete and create keys in leaves that were never read", async () => {
  const feed = new LoaderFeed();
  const original = new TreeIndex();
  for (let main = 2; main < 5000; main++) {
    original.getOrCreate(`k${main}`).put(main, 0);
    feed.add(`k${main}`, original.get(`k${main}`)!);
  }
  const index = new TreeIndex();
  await index.load((await feed.mergePending()).leaves, 0, pause);
  index.delete("k7");
  assert.equal(index.get("k7"), undefined);
  assert.equal(index.getOrCreate("k8").main, 8);
  const added = index.getOrCreate("new");
  assert.equal(added.length, 0);
  added.put(5000, 0);
  assert.equal(index.size, 4998);
});

test("a history too long for a block is loaded and merged with later versions", async () => {
  const feed = new LoaderFeed();
  const original = new TreeIndex();
  const put = (key: string, main: number): void => {
    const keyIndex = original.getOrCreate(key);
    keyIndex.put(main, 0);
    keyIndex.lease = 4n;
    feed.add(key, keyIndex);
  };
  put("a", 2);
  for (let main = 3; main < 100_010; main++) put("b", main);
  put("c", 100_010);
  await feed.mergePending();
  put("b", 100_011);
  const { leaves } = await feed.mergePending();
  const leased: string[] = [];
  for (const leaf of leaves) visitLeases(leaf, (_lease, key) => leased.push(key));
  assert.deepEqual(leased, ["a", "b", "c"]);
  const index = new TreeIndex();
  await index.load(leaves, 0, pause);
  assert.equal(index.get("b")?.length, 100_008);
  assert.equal(index.get("b")?.version, original.get("b")?.version);
  assert.equal(index.get("c")?.main, 100_010);
});
