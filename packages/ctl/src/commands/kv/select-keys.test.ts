import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type KeyValue,
  RangeRequest,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
} from "@kvorum/proto";
import { selectKeys } from "./select-keys.ts";

/** Keys a, b, … with [create revision, mod revision, version, value]. */
const KEYS: readonly KeyValue[] = [
  [2, 9, 4, "x"],
  [3, 3, 1, "z"],
  [5, 7, 2, "y"],
].map(([createRevision, modRevision, version, value], i) => ({
  key: Buffer.from("abc"[i] ?? ""),
  value: Buffer.from(String(value)),
  createRevision: Number(createRevision),
  modRevision: Number(modRevision),
  version: Number(version),
  lease: 0n,
}));

function select(request: Partial<RangeRequest>): string {
  const { kvs, more, count } = selectKeys(KEYS, RangeRequest.create(request));
  const names = kvs.map(({ key, value }) => `${Buffer.from(key).toString()}${value.length}`);
  return `${names.join(" ")} more=${more} count=${count}`;
}

test("selectKeys filters, sorts and limits like the server", () => {
  assert.equal(select({}), "a1 b1 c1 more=false count=3");
  assert.equal(select({ limit: 2 }), "a1 b1 more=true count=3");
  assert.equal(select({ limit: 3, keysOnly: true }), "a0 b0 c0 more=false count=3");
  assert.equal(select({ countOnly: true }), " more=false count=3");
  assert.equal(select({ sortOrder: Order.DESCEND, limit: 1 }), "c1 more=true count=3");
  assert.equal(select({ sortTarget: Target.MOD }), "b1 c1 a1 more=false count=3");
  assert.equal(
    select({ sortTarget: Target.CREATE, sortOrder: Order.DESCEND }),
    "c1 b1 a1 more=false count=3",
  );
  assert.equal(select({ sortTarget: Target.VALUE }), "a1 c1 b1 more=false count=3");
  assert.equal(select({ sortTarget: Target.VERSION }), "b1 c1 a1 more=false count=3");
  assert.equal(select({ minModRevision: 7, maxModRevision: 8 }), "c1 more=false count=3");
  assert.equal(select({ minCreateRevision: 3, limit: 1 }), "b1 more=true count=3");
});
