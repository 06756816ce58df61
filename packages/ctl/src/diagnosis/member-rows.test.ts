import assert from "node:assert/strict";
import { test } from "node:test";
import { memberRows } from "./member-rows.ts";
import { CHECKS, diagnose } from "./diagnose.ts";
import { cluster, down, member } from "./testing/observations.ts";

test("a member that rejects the caller is not reported as down", () => {
  const rejecting = member(2, { status: { missing: "no user", advice: "--user=root" } });
  const state = cluster([member(1), rejecting, down(3)]);
  const rows = memberRows(state, diagnose(state, CHECKS));
  assert.deepEqual(
    rows.map(({ health }) => health),
    ["ok", "unknown", "down"],
  );
});
