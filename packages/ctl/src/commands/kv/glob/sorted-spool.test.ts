import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import { SortedSpool } from "./sorted-spool.ts";

for (const limit of [2, 50, Infinity]) {
  test(`more runs than one merge takes are sorted, with a limit of ${limit}`, async (t) => {
    const spool = new SortedSpool({
      compare: (a, b) => a.version - b.version,
      limit,
      runBytes: 4000,
    });
    t.after(() => spool.close());
    const versions = Array.from({ length: 405 }, (_, i) => (i * 7919) % 1009);
    for (const version of versions) await spool.add(KeyValue.create({ version }));
    const sorted: number[] = [];
    for await (const { version } of spool.read()) sorted.push(version);
    assert.deepEqual(sorted, versions.toSorted((a, b) => a - b).slice(0, limit));
  });
}
