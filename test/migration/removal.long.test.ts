import assert from "node:assert/strict";
import { test } from "node:test";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";
import { PeerNetwork } from "./peer-network.ts";

const skip = await findSkipReason("3.7");

test("a member that has missed its removal stops when etcd peers report it", { skip }, (t) => {
  const network = new PeerNetwork();
  t.after(() => network.close());
  return withCluster({ prepare: (cluster) => network.attach(cluster) }, async (mixed) => {
    const leader = await mixed.leader();
    const member = mixed.members.find((other) => other !== leader)!;
    await mixed.adopt(member);
    const id = await mixed.idOf(member);
    network.isolate(member, id);
    await waitFor(() => mixed.client(leader).cluster.memberRemove(id), "the removal");
    network.heal();
    assert.equal((await member.exited()).code, 0);
  });
});
