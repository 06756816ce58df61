import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { renderPublished } from "../bench/publish.ts";
import { markdownTable } from "../bench/report.ts";
import { summarize } from "../bench/summary.ts";

test("the benchmark tables and chart match the published results", () => {
  for (const [path, content] of renderPublished()) {
    assert.equal(readFileSync(path, "utf8"), content, `${path}: run pnpm bench --report`);
  }
});

test("a benchmark table shows medians, ranges and the ratio, and omits empty columns", () => {
  const runs = (...values: number[]) => values.map((value) => ({ value, p99Ms: value / 100 }));
  const samples = { etcd: runs(100, 200, 300), kvorum: runs(400, 410, 390) };
  assert.deepEqual(
    markdownTable([summarize({ title: "put", unit: "op/s", goals: [], samples })]).split("\n"),
    [
      "| workload | etcd | Kvorum | Kvorum ÷ etcd | latency p99, ms |",
      "| --- | --- | --- | --- | --- |",
      "| put | 200 op/s (100–300) | 400 op/s (390–410) | 2.00 (noisy) | 2.00 / 4.00 |",
    ],
  );
});
