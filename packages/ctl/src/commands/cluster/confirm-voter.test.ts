import assert from "node:assert/strict";
import { test } from "node:test";
import { dangerOf } from "./confirm-voter.ts";

test("adding an unstarted voter is a risk when it removes the cluster's fault tolerance", () => {
  const danger = (voters: number, running = voters): string | undefined =>
    dangerOf({ voters, running, quorum: Math.floor(voters / 2) + 1 });
  assert.equal(danger(1), "the cluster stops: 2 of 2 members have to run");
  assert.equal(danger(2), undefined);
  assert.equal(danger(3), "no other member may fail: 3 of 4 members have to run");
  assert.equal(danger(3, 2), "the cluster stops: 3 of 4 members have to run");
  assert.equal(danger(4), undefined);
  assert.equal(danger(5), undefined);
});
