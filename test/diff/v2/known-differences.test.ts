import assert from "node:assert/strict";
import { test } from "node:test";
import type { Tree } from "../wire-tree.ts";
import { findKnownDifference, type MismatchContext } from "./known-differences.ts";

test("an event's action may differ from etcd's, but an event may not replace etcd's error", () => {
  const right = { body: { action: "set", node: { key: "/a" } } };
  const explain = (left: Tree): string | undefined =>
    findKnownDifference({
      step: { do: "wait", call: { path: "/a" } },
      path: "body.action",
      right: "set",
      responses: { left, right },
    } as unknown as MismatchContext);
  assert.equal(explain({ body: { action: "update", node: { key: "/a" } } }), "event actions");
  assert.equal(explain({ body: { errorCode: "401" } }), undefined);
});
