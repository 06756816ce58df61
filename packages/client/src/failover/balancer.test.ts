import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Balancer } from "./balancer.ts";

function take(balancer: Balancer): string {
  const name = balancer.order()[0] ?? "";
  balancer.markUsed(name);
  return name;
}

function takeMany(balancer: Balancer, count: number): string {
  return Array.from({ length: count }, () => take(balancer)).join("");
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

  test("ordered starts with the first endpoint, and stays with the one that was used last", () => {
    const balancer = new Balancer(["a", "b", "c"], "ordered", 1);
    assert.equal(takeMany(balancer, 3), "aaa");
    balancer.markUsed("c");
    assert.equal(takeMany(balancer, 3), "ccc");
  });

  test("replace keeps the current endpoint if it is still listed", () => {
    const balancer = new Balancer(["a", "b", "c"], "pinned", 1);
    balancer.replace(["c", "d", "b"]);
    assert.equal(take(balancer), "b");
    balancer.replace(["d"]);
    assert.equal(take(balancer), "d");
  });
});
