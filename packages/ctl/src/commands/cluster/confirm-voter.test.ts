import assert from "node:assert/strict";
import { test } from "node:test";
import { describeQuorumRisk } from "./member-add.ts";

test("adding an unstarted voter is a risk when it removes the cluster's fault tolerance", () => {
  const risk = (voters: number, running = voters): string | undefined =>
    describeQuorumRisk({ voters, running, quorum: Math.floor(voters / 2) + 1 });
  assert.equal(risk(1), "the cluster is unavailable: quorum requires 2 of 2 members");
  assert.equal(risk(2), undefined);
  assert.equal(
    risk(3),
    "the cluster cannot tolerate a member failure: quorum requires 3 of 4 members",
  );
  assert.equal(risk(3, 2), "the cluster is unavailable: quorum requires 3 of 4 members");
  assert.equal(risk(4), undefined);
  assert.equal(risk(5), undefined);
});
