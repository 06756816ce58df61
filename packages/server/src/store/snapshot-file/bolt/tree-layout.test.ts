import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { PageAllocator } from "./page.ts";
import { type ClosedPage, TreeLayout, type TreeRoot } from "./tree-layout.ts";

const PAGE_SIZE = 4096;

function layOut(lengths: readonly (readonly [key: number, value: number])[]): {
  pages: ClosedPage[];
  root: TreeRoot;
  highWater: number;
} {
  const pages: ClosedPage[] = [];
  const allocator = new PageAllocator();
  const layout = new TreeLayout({
    pageSize: PAGE_SIZE,
    pages: allocator,
    inline: false,
    onPage: (page) => pages.push(page),
  });
  for (const [key, value] of lengths) {
    layout.add(key, value);
  }
  return { pages, root: layout.finish(), highWater: allocator.highWater };
}

const lengths = fc.array(
  fc.tuple(
    fc.oneof(
      { weight: 6, arbitrary: fc.integer({ min: 1, max: 40 }) },
      fc.constantFrom(900, 2100, 32_768),
    ),
    fc.oneof({ weight: 6, arbitrary: fc.nat(600) }, fc.nat(20_000)),
  ),
  { maxLength: 1500, size: "max" },
);

test("every layout is a valid tree: ids are consecutive, levels shrink, and the root is the last page", async () => {
  await fc.assert(
    fc.property(lengths, (elements) => {
      const { pages, root, highWater } = layOut(elements);
      let next = 2;
      for (const page of pages) {
        assert.equal(page.id, next);
        next += page.pages;
      }
      assert.equal(next, highWater);
      const height = Math.max(...pages.map(({ level }) => level));
      for (let level = 0; level <= height; level++) {
        const children = pages.filter((page) => page.level === level - 1).length;
        const counts = pages.filter((page) => page.level === level).map(({ count }) => count);
        const total = counts.reduce((sum, count) => sum + count, 0);
        assert.equal(total, level === 0 ? elements.length : children);
        assert.ok(level !== height || counts.length === 1);
      }
      assert.deepEqual(root, { kind: "page", id: pages.at(-1)?.id });
    }),
    { numRuns: 60 },
  );
});

test("no branch page has a single child, which would make bbolt panic", () => {
  for (const key of [17, 1000, 1400, 2100, 32_768]) {
    for (let count = 2; count < 700; count++) {
      const { pages } = layOut(Array.from({ length: count }, () => [key, 4000] as const));
      const singleChild = pages.find((page) => page.level > 0 && page.count < 2);
      assert.equal(singleChild, undefined, `${count} keys of ${key} bytes`);
    }
  }
});

test("every leaf but the last is nearly full", async () => {
  await fc.assert(
    fc.property(lengths, (elements) => {
      const leaves = layOut(elements).pages.filter(({ level }) => level === 0);
      for (const { contentBytes, pages } of leaves.slice(0, -1)) {
        assert.ok(contentBytes >= (pages * PAGE_SIZE * 15) / 16);
      }
    }),
    { numRuns: 30 },
  );
});

test("a bucket of up to a quarter of a page is inlined", () => {
  const layOutRoot = (value: number): TreeRoot => {
    const pages = new PageAllocator();
    const layout = new TreeLayout({ pageSize: PAGE_SIZE, pages, inline: true });
    layout.add(8, value);
    return layout.finish();
  };
  assert.deepEqual(layOutRoot(1024 - 40), { kind: "inline", contentBytes: 1024, count: 1 });
  assert.deepEqual(layOutRoot(1024 - 39), { kind: "page", id: 2 });
});
