import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { RELEASES } from "../upgrade/releases.ts";
import { findMissing, isRecorded } from "./released.ts";

test("every release has a record of its interfaces", () => {
  const unrecorded = RELEASES.map(({ version }) => version).filter((each) => !isRecorded(each));
  assert.deepEqual(unrecorded, [], "run test/interfaces/main.ts record");
});

test("every released export, command, flag, variable, JSON field, message and metric still exists", async () => {
  assert.deepEqual(await findMissing(join(import.meta.dirname, "../..")), []);
});
