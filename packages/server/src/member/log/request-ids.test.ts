import assert from "node:assert/strict";
import { test } from "node:test";
import { RequestIds } from "./request-ids.ts";

test("IDs increase, and differ across members and restarts", () => {
  const START_MS = 1_800_000_000_000;
  const ids = new RequestIds(0xabcd1234n, START_MS);
  const first = Array.from({ length: 1_000 }, () => ids.next());
  assert.equal(new Set(first).size, 1_000);
  assert.deepEqual(
    first,
    [...first].sort((a, b) => (a < b ? -1 : 1)),
  );
  const others = new RequestIds(0xabcd1235n, START_MS);
  const afterRestart = new RequestIds(0xabcd1234n, START_MS + 10);
  for (let i = 0; i < 1_000; i++) {
    assert.ok(!first.includes(others.next()));
    assert.ok(!first.includes(afterRestart.next()));
  }
  assert.ok(first.every((id) => id >> 48n === 0x1234n));
});

test("IDs stay distinct and the member's own when they wrap around", () => {
  const ids = new RequestIds(0xffffn, 2 ** 41 - 1);
  const all = Array.from({ length: 512 }, () => ids.next());
  assert.ok(all.at(-1)! < all[0]!);
  assert.equal(new Set(all).size, all.length);
  assert.ok(all.every((id) => ids.isOwn(id) && id >> 48n === 0xffffn));
});
