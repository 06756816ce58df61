import assert from "node:assert/strict";
import { test } from "node:test";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { reloadIndex, steppingSlicer } from "../testing/test-index.ts";
import { BlockWriter, FrozenBlock } from "./frozen-block.ts";
import { IndexUsage } from "./index-usage.ts";
import { KeyIndex } from "./key-index.ts";
import { TreeIndex } from "./tree-index.ts";

function formatEntry(key: string, keyIndex: KeyIndex): string {
  const revisions = Array.from({ length: keyIndex.length }, (_none, i) =>
    [keyIndex.mainAt(i), keyIndex.subAt(i), keyIndex.createdAt(i), keyIndex.versionAt(i)].join(),
  );
  return `${key} #${keyIndex.lease} @${keyIndex.cacheHandle} ${revisions.join(" ")}`;
}

function dumpIndex(index: TreeIndex, start = "", end?: string): string[] {
  const lines: string[] = [];
  index.visit(start, end, (key, keyIndex) => lines.push(formatEntry(key, keyIndex)) > 0);
  return lines;
}

/** An index and a plain map that receive the same changes. */
class IndexWithModel {
  index = new TreeIndex();
  readonly model = new Map<string, KeyIndex>();
  readonly #prng: Prng;
  main = 1;

  constructor(seed: number) {
    this.#prng = new Prng(seed);
  }

  key(): string {
    const number = this.#prng.nextInt(1000);
    return `${"long".repeat(number % 90 === 0 ? 70 : 1)}${number}/name`;
  }

  change(): void {
    const key = this.key();
    const main = ++this.main;
    const lease = this.#prng.chance(0.2) ? BigInt(-this.#prng.nextInt(9)) : 0n;
    const puts = this.#prng.chance(0.01) ? 70 : 1;
    const isCompacted = this.#prng.chance(0.2);
    const isDeleted = this.#prng.chance(0.3);
    if (!this.model.has(key)) this.model.set(key, new KeyIndex());
    const change = (keyIndex: KeyIndex): boolean => {
      if (isDeleted && !keyIndex.isDeleted) keyIndex.tombstone(main, 3);
      else for (let sub = 0; sub < puts; sub++) keyIndex.put(main, sub);
      keyIndex.lease = lease;
      keyIndex.cacheHandle = main;
      return !isCompacted || keyIndex.compact(main + 1, () => undefined);
    };
    const hasRevisions = change(this.index.getOrCreate(key));
    assert.equal(change(this.model.get(key)!), hasRevisions);
    if (!hasRevisions) this.remove(key);
  }

  /** Deletes the keys from `start` to `end` in slices. */
  deleteRange(start: string, end: string): void {
    const main = ++this.main;
    for (let next: string | undefined = start; next !== undefined;) {
      next = this.index.updateSlice(next, end, 50, (key, keyIndex) => {
        keyIndex.tombstone(main, 1);
        const modelEntry = this.model.get(key)!;
        assert.equal(modelEntry.isDeleted, false);
        modelEntry.tombstone(main, 1);
      });
    }
    const survivor = [...this.model].find(([key, { isDeleted }]) => {
      return !isDeleted && key >= start && key < end;
    });
    assert.equal(survivor?.[0], undefined);
  }

  /** Compacts both to the current revision and compares their remaining revisions. */
  compact(): void {
    for (const [key, modelEntry] of [...this.model]) {
      const mains = Array.from({ length: modelEntry.length }, (_none, i) => modelEntry.mainAt(i));
      let hasRevisions = true;
      this.index.update(key, (_key, keyIndex) => {
        hasRevisions = keyIndex.compact(this.main, () => undefined);
      });
      assert.equal(
        modelEntry.compact(this.main, () => undefined),
        hasRevisions,
      );
      for (const main of mains) {
        for (const sub of [0, 1, 3, 69]) {
          assert.equal(this.index.hasRevision(key, main, sub), modelEntry.has(main, sub));
        }
      }
      assert.equal(formatEntry(key, this.index.peek(key)!), formatEntry(key, modelEntry));
      if (!hasRevisions) this.remove(key);
    }
  }

  /** Leaves the leaves sparse, and draws a limit for the loaded histories. */
  removeMany(): void {
    for (const key of [...this.model.keys()]) if (this.#prng.chance(0.5)) this.remove(key);
    this.index.cacheBytesMax = this.#prng.nextInt(3) * 20_000;
  }

  /** Changes the index in every microtask, because other code can run at any `await`. */
  async repack(): Promise<void> {
    const run = { isDone: false };
    void this.index.repack(steppingSlicer()).then(() => (run.isDone = true));
    for (; !run.isDone; await Promise.resolve()) this.change();
  }

  checkMemory(): void {
    const usage = new IndexUsage();
    for (const [key, { length, historyBytes }] of this.model) {
      usage.count(1, key.length, length, historyBytes);
    }
    const { dataBytes, heapBytes } = this.index.memory;
    assert.deepEqual([dataBytes, heapBytes], [usage.dataBytes, usage.heapBytes]);
  }

  remove(key: string): void {
    this.index.delete(key);
    this.model.delete(key);
  }

  expected(start = "", end?: string): string[] {
    const keys = [...this.model.keys()].filter((key) => key >= start && (end ?? "\u00ff") > key);
    return keys.sort().map((key) => formatEntry(key, this.model.get(key)!));
  }

  /** Counts the live keys, skipping whole groups where possible. */
  countLive(start: string, end: string): number {
    let live = 0;
    const visit = (_key: string, { isDeleted }: KeyIndex): boolean => {
      live += isDeleted ? 0 : 1;
      return true;
    };
    this.index.visit(start, end, visit, (keys) => {
      live += keys.live;
      assert.equal(Math.max(keys.maxRevision, this.main), this.main);
      return true;
    });
    return live;
  }
}

/** Compares only the first differing line, because formatting a diff of the whole arrays takes a minute. */
function assertSame(actual: readonly string[], expected: readonly string[]): void {
  const i = expected.findIndex((line, position) => line !== actual[position]);
  assert.equal(actual[i], expected[i]);
  assert.equal(actual.length, expected.length);
}

test("the index matches a map of histories, whether they are packed or loaded", async () => {
  for (const seed of [1, 2]) {
    const harness = new IndexWithModel(seed);
    for (let round = 0; round < 4; round++) {
      for (let step = 0; step < 1200; step++) harness.change();
      const [start, end] = [harness.key(), harness.key()].sort() as [string, string];
      assert.equal(harness.index.size, harness.model.size);
      assertSame(dumpIndex(harness.index, start, end), harness.expected(start, end));
      const live = [...harness.model].filter(([key, { isDeleted }]) => {
        return key >= start && key < end && !isDeleted;
      });
      assert.equal(harness.countLive(start, end), live.length);
      harness.deleteRange(start, end);
      if (round % 2 === 0) harness.compact();
      harness.removeMany();
      await harness.repack();
      assertSame(dumpIndex(harness.index), harness.expected());
      harness.checkMemory();
      if (round % 3 === 2) {
        harness.index = await reloadIndex(harness.index, harness.main);
        // Cache handles do not survive a restart.
        for (const keyIndex of harness.model.values()) keyIndex.cacheHandle = 0;
        assert.equal(harness.countLive("", "\u00ff"), harness.countLive("", "\u00fe"));
      }
    }
    for (const key of [...harness.model.keys()]) harness.remove(key);
    assertSame(dumpIndex(harness.index), []);
    assert.equal(harness.index.size, 0);
    const { dataBytes, heapBytes, cacheBytes } = harness.index.memory;
    assert.deepEqual([dataBytes, heapBytes, cacheBytes], [0, 0, 0]);
  }
});

test("a scan and an image that overlap a repacking see every key once", async () => {
  const harness = new IndexWithModel(3);
  const { index } = harness;
  for (let step = 0; step < 2000; step++) harness.change();
  index.cacheBytesMax = 0;
  await index.repack(steppingSlicer());
  harness.removeMany();
  const scanned: string[] = [];
  let next: string | undefined = "";
  const scanSlice = (limit: number): void => {
    if (next === undefined) return;
    next = index.visitSlice(next, undefined, limit, (key, keyIndex) => {
      scanned.push(formatEntry(key, keyIndex));
    });
  };
  const [copy] = await Promise.all([
    reloadIndex(index, harness.main),
    index.repack(steppingSlicer(() => scanSlice(15))),
  ]);
  assert.ok(scanned.length > 0, "the index was not repacked");
  scanSlice(Infinity);
  assertSame(scanned, harness.expected());
  for (const keyIndex of harness.model.values()) keyIndex.cacheHandle = 0;
  assertSame(dumpIndex(copy), harness.expected());
});

test("an index written during concurrent changes contains at least its initial contents", () => {
  const index = new TreeIndex();
  for (let i = 0; i < 1000; i++) index.getOrCreate(`k${i}`).put(i + 2, 0);
  const writer = new BlockWriter(1000);
  let added = 0;
  for (let next: string | undefined = ""; next !== undefined;) {
    next = index.writeLeaf(next, writer);
    for (let i = 0; i < 5; i++) index.getOrCreate(`k${added++}+`).put(5000 + added, 0);
  }
  const { bytes, blocks } = writer.take();
  const keys = blocks.flatMap(
    (block) => new FrozenBlock(bytes.subarray(block.start, block.end), block).decode().keys,
  );
  assert.deepEqual(keys, [...new Set(keys)].sort());
  assert.equal(keys.filter((key) => !key.endsWith("+")).length, 1000);
});

test("loaded keys are included in group counts", () => {
  const index = new TreeIndex();
  for (let i = 0; i < 300; i++) index.getOrCreate(`k${i}`).put(i + 2, 0);
  index.get("k7")!.tombstone(900, 0);
  for (let i = 0; i < 300; i += 2) index.get(`k${i}`);
  const groups: { live: number; maxRevision: number }[] = [];
  index.visit("", undefined, assert.fail, (group) => groups.push({ ...group }) > 0);
  assert.equal(
    groups.reduce((sum, { live }) => sum + live, 0),
    299,
  );
  assert.equal(Math.max(...groups.map(({ maxRevision }) => maxRevision)), 900);
});
