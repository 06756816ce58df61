import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Balancer } from "./balancer.ts";

function take(balancer: Balancer, now = 0): string {
  const name = balancer.order(now)[0] ?? "";
  balancer.markUsed(name);
  return name;
}

function takeMany(balancer: Balancer, count: number, now = 0): string {
  return Array.from({ length: count }, () => take(balancer, now)).join("");
}

describe("Balancer", () => {
  test("round robin cycles through the endpoints", () => {
    assert.equal(takeMany(new Balancer(["a", "b", "c"], "roundRobin", 1), 7), "bcabcab");
  });

  test("pinned stays with the endpoint that was used last", () => {
    const balancer = new Balancer(["a", "b", "c"], "pinned", 1);
    assert.equal(takeMany(balancer, 3), "bbb");
    balancer.markUsed("c");
    assert.equal(takeMany(balancer, 3), "ccc");
  });

  test("a failed endpoint is used again after a while, or when no other is left", () => {
    for (const balancing of ["roundRobin", "pinned"] as const) {
      const balancer = new Balancer(["a", "b"], balancing, 0);
      balancer.avoid("a", 1000);
      assert.equal(takeMany(balancer, 3, 2000), "bbb");
      balancer.avoid("b", 2000);
      assert.deepEqual(new Set(balancer.order(3000)), new Set(["a", "b"]));
    }
    const balancer = new Balancer(["a", "b"], "roundRobin", 0);
    balancer.avoid("a", 1000);
    assert.equal(takeMany(balancer, 4, 9000), "baba");
  });

  test("replace keeps the current endpoint if it is still listed", () => {
    const balancer = new Balancer(["a", "b", "c"], "pinned", 1);
    balancer.replace(["c", "d", "b"]);
    assert.equal(take(balancer), "b");
    balancer.replace(["d"]);
    assert.equal(take(balancer), "d");
    balancer.avoid("b", 0);
    assert.deepEqual(balancer.order(1), ["d"]);
  });
});
