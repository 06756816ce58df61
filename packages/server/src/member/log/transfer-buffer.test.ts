import assert from "node:assert/strict";
import { test } from "node:test";
import { createMessage } from "../../consensus/raft/messages.ts";
import { TransferBuffer } from "./transfer-buffer.ts";

test("a proposal that is repeatedly rejected eventually expires", () => {
  const buffer = new TransferBuffer();
  const proposal = createMessage("MsgProp", 1n);
  buffer.add(proposal, 0);
  for (const nowMs of [2_000, 4_000]) {
    assert.deepEqual(buffer.take(nowMs), [proposal]);
    buffer.add(proposal, nowMs);
  }
  assert.deepEqual(buffer.take(6_000), []);
});

test("a proposal that is restricted to its term is dropped in a later one", () => {
  const buffer = new TransferBuffer();
  const proposals = [0, 2, 3].map((term) => ({ ...createMessage("MsgProp", 1n), term }));
  for (const proposal of proposals) buffer.add(proposal, 0);
  assert.deepEqual(buffer.take(0, 3), [proposals[0], proposals[2]]);
});
