import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { encodeWith, getExact, setExact, WatchCancelRequest } from "../index.ts";

const WATCH_ID_TAG = 8;

test("an exact field keeps all 64 bits, and its message stays a plain object of numbers", async () => {
  const edges = [2n ** 53n - 1n, 2n ** 53n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n), -1n];
  const integers = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n).filter((id) => id !== 0n);
  const check = (id: bigint): void => {
    const bytes = encodeWith(id, (value, writer) => {
      writer.byte(WATCH_ID_TAG);
      writer.bigint(value);
    });
    const message = WatchCancelRequest.decode(bytes);
    assert.deepEqual(message, { watchId: Number(id) });
    assert.equal(getExact(message, "watchId"), Number.isSafeInteger(Number(id)) ? Number(id) : id);
    assert.deepEqual(WatchCancelRequest.encode(message), bytes);
  };
  for (const id of edges) check(id);
  await fc.assert(fc.property(integers, check));
});

test("assigning a field replaces its exact value", () => {
  const message = setExact(WatchCancelRequest.create(), "watchId", 2n ** 62n + 1n);
  for (const id of [7, 2 ** 60]) {
    message.watchId = id;
    assert.equal(getExact(message, "watchId"), id);
  }
});
