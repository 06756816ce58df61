import assert from "node:assert/strict";
import { test } from "node:test";
import { HedgeBudget, WriteLatency } from "./hedge-policy.ts";

for (const [name, handshakeMs, latencyMs] of [
  ["healthy", 1, (n: number) => (n % 100 === 0 ? 150 : 2)],
  ["distant", 600, (n: number) => 1200 + ((n * 37) % 300)],
  ["increasingly overloaded", 1, (n: number) => 5 * n + ((n * 37) % 100)],
] as const) {
  test(`no write is hedged while the cluster is ${name}`, () => {
    const latency = new WriteLatency();
    for (let n = 0; n < 1000; n++) {
      assert.ok(latencyMs(n) < latency.hedgeDelayMs(handshakeMs), `write ${n}`);
      latency.add(latencyMs(n), n);
    }
  });
}

test("the delay shrinks again after a slow period", () => {
  const latency = new WriteLatency();
  for (let n = 0; n < 100; n++) latency.add(n < 50 ? 3000 : 2, n);
  assert.equal(latency.hedgeDelayMs(1), 250);
});

test("hedges are limited to a burst, one per second, one per 100 writes, and those that have helped", () => {
  const budget = new HedgeBudget();
  const drain = (now: number): number =>
    Array.from({ length: 1000 }).filter(() => budget.take(now)).length;
  assert.deepEqual([drain(60_000), drain(62_000)], [8, 2]);
  for (let n = 0; n < 350; n++) budget.onWrite();
  budget.refund();
  assert.equal(drain(62_000), 4);
});
