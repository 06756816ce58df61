/**
 * A member either handles an arbitrary peer message or stops with an InvariantError. It never fails in any other way.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { InvariantError } from "../../base/lib/assert.ts";
import { RaftError } from "./errors.ts";
import { createConfState, isLocalMessage, MESSAGE_TYPES } from "./messages.ts";
import { messageArb, peerMessages } from "./testing/arbitraries.ts";
import { handleReady, type TestNode, startMember } from "./testing/test-cluster.ts";

const smallMessages = messageArb(
  MESSAGE_TYPES.filter((type) => !isLocalMessage(type)),
  fc.nat({ max: 6 }),
  fc.bigInt({ min: 1n, max: 4n }),
);

function start(isLeader: boolean): TestNode {
  const member = startMember(
    1n,
    { ...createConfState(), voters: isLeader ? [1n] : [1n, 2n, 3n] },
    { preVote: true, checkQuorum: true },
  );
  if (isLeader) {
    member.raw.campaign();
    handleReady(member);
  }
  return member;
}

/** Returns false if the member stopped with an InvariantError. */
function survives(fn: () => void): boolean {
  try {
    fn();
    return true;
  } catch (error) {
    if (error instanceof RaftError) return true;
    assert.ok(error instanceof InvariantError, `${String(error)}\n${(error as Error).stack}`);
    return false;
  }
}

for (const isLeader of [false, true]) {
  test(`a ${isLeader ? "leader" : "follower"} handles any sequence of messages`, async () => {
    const messages = fc.array(fc.oneof(smallMessages, smallMessages, smallMessages, peerMessages), {
      maxLength: 12,
    });
    await fc.assert(
      fc.property(messages, (sequence) => {
        const member = start(isLeader);
        for (const message of sequence) {
          const alive = survives(() => {
            member.raw.step(message);
            member.raw.tick();
            while (member.raw.hasReady()) {
              handleReady(member);
            }
          });
          if (!alive) return;
        }
      }),
      { numRuns: 1000 },
    );
  });
}
