import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../env/node-env.ts";
import { TurnShare } from "./turn-share.ts";

/** A budget whose clock advances by half a millisecond on each read. */
function slowShare(): { share: TurnShare; turn: () => void } {
  let nowMs = 0;
  let deferred: (() => void)[] = [];
  const clock = {
    ...nodeClock,
    monotonicMs: () => (nowMs += 0.5),
    defer: (callback: () => void) => void deferred.push(callback),
  };
  const turn = (): void => {
    const due = deferred;
    deferred = [];
    for (const callback of due) callback();
  };
  return { share: new TurnShare(clock), turn };
}

test("requests run until the budget is spent, then all wait for the next event-loop iteration", async () => {
  const { share, turn } = slowShare();
  assert.equal(share.spend(), undefined);
  assert.equal(share.spend(), undefined);
  const waits = [share.spend(), share.spend()];
  assert.ok(waits.every((wait) => wait instanceof Promise));
  turn();
  await Promise.all(waits);
  assert.equal(share.spend(), undefined);
});

test("the budget starts at the first request of an iteration, regardless of idle time before it", () => {
  const { share, turn } = slowShare();
  for (let i = 0; i < 5; i++) {
    assert.equal(share.spend(), undefined);
    turn();
  }
});
