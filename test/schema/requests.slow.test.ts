/** A sample of `pnpm test schema`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { KV, listMethods } from "@kvorum/proto";
import { checkRequests } from "./check-requests.ts";

test("three members survive requests from the schema of every RPC, and keep the same state", async () => {
  const outcomes = await checkRequests({ seed: 1, oneIn: 150 });
  assert.equal(outcomes.size, listMethods().length);
  // Requests that all fail validation would prove little.
  const accepted = [...outcomes.values()].filter((counts) => counts.has("0 "));
  assert.ok(accepted.length > outcomes.size / 2, `only ${accepted.length} RPCs succeeded`);
  assert.match([...outcomes.get(KV.txn.path)!.keys()].join(), /transactions are nested/);
});
