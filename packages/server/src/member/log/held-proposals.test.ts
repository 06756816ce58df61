import assert from "node:assert/strict";
import { test } from "node:test";
import { createMessage } from "../../raft/messages.ts";
import { HeldProposals } from "./held-proposals.ts";

test("a proposal that is repeatedly rejected eventually expires", () => {
  const held = new HeldProposals();
  const proposal = createMessage("MsgProp", 1n);
  held.add(proposal, 0);
  for (const nowMs of [2_000, 4_000]) {
    assert.deepEqual(held.take(nowMs), [proposal]);
    held.add(proposal, nowMs);
  }
  assert.deepEqual(held.take(6_000), []);
});
