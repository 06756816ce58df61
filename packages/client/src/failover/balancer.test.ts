import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setImmediate as nextIteration } from "node:timers/promises";
import { Balancer, BATCH_WRITES_MAX } from "./balancer.ts";

function take(balancer: Balancer): string {
  const name = balancer.order()[0] ?? "";
  balancer.markUsed(name);
  return name;
}

function takeMany(balancer: Balancer, count: number): string {
  return Array.from({ length: count }, () => take(balancer)).join("");
}

function takeForWrites(balancer: Balancer, count: number): string {
  return Array.from({ length: count }, () => {
    const name = balancer.order()[0] ?? "";
    balancer.markUsedForWrite(name);
    return name;
  }).join("");
}

describe("Balancer", () => {
  test("round robin cycles through the endpoints", () => {
    assert.equal(
      takeMany(new Balancer(["a", "b", "c"], "roundRobin", 1, setImmediate), 7),
      "bcabcab",
    );
  });

  for (const [balancing, expected] of [
    ["roundRobin", "aaabcaa"],
    ["pinned", "aaaaaaa"],
  ] as const) {
    test(`${balancing} gives the writes of one iteration to one endpoint`, async () => {
      const balancer = new Balancer(["a", "b", "c"], balancing, 0, setImmediate);
      let names = "";
      for (const count of [3, 1, 1, 2]) {
        names += takeForWrites(balancer, count);
        await nextIteration();
      }
      assert.equal(names, expected);
    });
  }

  test("a full batch or a read moves round robin on, and no endpoint is skipped", async () => {
    const balancer = new Balancer(["a", "b", "c"], "roundRobin", 0, setImmediate);
    assert.equal(takeForWrites(balancer, BATCH_WRITES_MAX + 1), `${"a".repeat(BATCH_WRITES_MAX)}b`);
    assert.equal(take(balancer), "b");
    await nextIteration();
    assert.equal(take(balancer), "c");
  });

  test("pinned stays with the endpoint that was used last", () => {
    const balancer = new Balancer(["a", "b", "c"], "pinned", 1, setImmediate);
    assert.equal(takeMany(balancer, 3), "bbb");
    balancer.markUsed("c");
    assert.equal(takeMany(balancer, 3), "ccc");
  });

  test("ordered starts with the first endpoint, and stays with the one that was used last", () => {
    const balancer = new Balancer(["a", "b", "c"], "ordered", 1, setImmediate);
    assert.equal(takeMany(balancer, 3), "aaa");
    balancer.markUsed("c");
    assert.equal(takeMany(balancer, 3), "ccc");
  });

  test("replace keeps the current endpoint if it is still listed", () => {
    const balancer = new Balancer(["a", "b", "c"], "pinned", 1, setImmediate);
    balancer.replace(["c", "d", "b"]);
    assert.equal(take(balancer), "b");
    balancer.replace(["d"]);
    assert.equal(take(balancer), "d");
  });
});
