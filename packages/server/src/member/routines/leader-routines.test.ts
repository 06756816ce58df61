import assert from "node:assert/strict";
import { test } from "node:test";
import type { LeaseCheckpointRequest } from "@kvorum/proto";
import { saveLeaseCheckpoints } from "./leader-routines.ts";

test("all due leases are checkpointed, batched into entries", async () => {
  const due = Array.from({ length: 2500 }, (_none, i) => ({
    id: BigInt(i + 1),
    remainingTtlSeconds: 60 + i,
  }));
  const entries: LeaseCheckpointRequest[] = [];
  const submit = async (_kind: string, message: LeaseCheckpointRequest) =>
    void entries.push(message);
  await saveLeaseCheckpoints((limit) => due.splice(0, limit), { submit: submit as never });
  assert.deepEqual(
    entries.map(({ checkpoints }) => checkpoints.length),
    [1000, 1000, 500],
  );
  assert.deepEqual(entries[2]!.checkpoints.at(-1), { ID: 2500n, remainingTTL: 2559 });
});
