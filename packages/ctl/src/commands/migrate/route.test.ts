import assert from "node:assert/strict";
import { test } from "node:test";
import { cluster, member, memberStatus } from "../../diagnosis/testing/observations.ts";
import { chooseRoute } from "./route.ts";

function choose(version: string, size: number, hasAuth = false): unknown[] {
  const members = Array.from({ length: size }, (_, i) => {
    const status = { value: memberStatus(i + 1, { version, dbSizeInUse: 2e9 }) };
    return member(i + 1, { status, about: undefined });
  });
  const route = chooseRoute({ ...cluster(), members }, { hasAuth, hasAlarm: false });
  return [route.kind, route.downtimeSeconds];
}

test("the route follows from the release, auth and the number of members", () => {
  assert.deepEqual(choose("3.5.15", 3), ["rolling", 0]);
  assert.deepEqual(choose("3.5.15", 2), ["rolling", 80]);
  assert.deepEqual(choose("3.5.15", 3, true), ["stopped", 40]);
  assert.deepEqual(choose("3.4.23", 3), ["stopped", 40]);
  assert.deepEqual(choose("3.5.2", 3), ["snapshot", null]);
  assert.deepEqual(choose("3.5.2", 1), ["rolling", 40]);
  assert.deepEqual(choose("3.3.25", 1), ["snapshot", null]);
});
