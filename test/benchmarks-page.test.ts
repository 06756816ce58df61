import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { operationsPerRun } from "../bench/alternate-runs.ts";
import { formatDevice } from "../bench/disk-writes.ts";
import { listComparedRows, renderPublished, requireOneRelease } from "../bench/publish.ts";
import { markdownTable } from "../bench/report.ts";
import { summarize } from "../bench/summary.ts";

test("the benchmark tables and chart match the published results", () => {
  for (const [path, content] of renderPublished()) {
    assert.equal(readFileSync(path, "utf8"), content, `${path}: run pnpm bench --report`);
  }
});

test("publishing refuses to mix releases", () => {
  const rows = {
    put: { setup: "Kvorum 0.5.0 on one host" },
    get: { setup: "Kvorum 0.5.0 on another" },
  };
  requireOneRelease(rows, rows.put.setup);
  const mixed = { ...rows, list: { setup: "Kvorum 0.4.0 on one host" } };
  assert.throws(() => requireOneRelease(mixed, rows.put.setup), /not from Kvorum 0\.5\.0: list;/);
});

test("a row must share its release with its table, and with the overview and the chart if it is in one", () => {
  const comparedWith = (name: string) =>
    listComparedRows()
      .filter((names) => names.includes(name))
      .flat();
  assert.deepEqual(comparedWith("client-failover"), []);
  assert(comparedWith("steady-random").includes("kube-apiserver"));
  assert(comparedWith("failover").includes("secure-put-4k"));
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

test("a benchmark table has a disk column if one of its rows has the figure", () => {
  const row = (title: string, extra: object) => {
    const samples = { etcd: [{ value: 1, ...extra }], kvorum: [{ value: 2, ...extra }] };
    return summarize({ title, unit: "op/s", goals: [], samples });
  };
  const lines = markdownTable([row("put", { writeAmplification: 3 }), row("get", {})]).split("\n");
  assert.match(lines[0]!, /\| disk bytes per byte put \|$/);
  assert.match(lines[2]!, /\| 3\.00 \/ 3\.00 \|$/);
  assert.match(lines[3]!, /\| {2}\|$/);
});

test("a run has whole multiples of operations, within the limit for all runs", () => {
  const config = { runs: 3, seconds: 4 };
  assert.equal(operationsPerRun(1500, config, { initial: 1 }), 6000);
  assert.equal(operationsPerRun(1500, config, { initial: 1, max: 9000 }), 3000);
  assert.equal(operationsPerRun(1500, config, { initial: 1, multipleOf: 2500 }), 5000);
  assert.equal(operationsPerRun(10, config, { initial: 1, multipleOf: 2500 }), 2500);
});

test("device numbers are decoded beyond eight bits", () => {
  assert.equal(formatDevice(0xfe00n), "254:0");
  assert.equal(formatDevice(0x11032cn), "259:300");
});
