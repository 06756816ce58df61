import assert from "node:assert/strict";
import { test } from "node:test";
import type { Log } from "../../env/env.ts";
import { encodeMemberChange } from "../../membership/member-change.ts";
import type { Member } from "../../membership/member.ts";
import { encodeConfChange } from "../../raft/codec.ts";
import { createConfState, type Entry, type HardState } from "../../raft/messages.ts";
import type { Wal } from "../../wal/wal.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import { StableLog } from "../log/stable-log.ts";
import { forceNewCluster } from "./force-new-cluster.ts";

const log = { warn() {} } as unknown as Log;

function createMember(id: bigint): Member {
  return { id, name: `m${id}`, peerURLs: [`http://m${id}`], clientURLs: [], isLearner: false };
}

/** Member 1 of two, whose log has `entries` after the last applied one. */
function setUp(entries: readonly Entry[]) {
  const members = [createMember(1n), createMember(2n)];
  const applied = { index: 5, term: 2, confState: { ...createConfState(), voters: [1n, 2n] } };
  const stableLog = new StableLog({
    previous: applied,
    entries,
    hardState: { term: 2, vote: 1n, commit: 5 },
    checkpoint: applied,
  });
  const saved: (HardState | undefined)[] = [];
  const append: Wal["append"] = async ({ hardState }) => void saved.push(hardState);
  /** `respondingCluster` is the ID of the cluster that responds at the other member's URL. */
  const force = (respondingCluster?: bigint): Promise<void> =>
    forceNewCluster({
      identity: { memberId: 1n, clusterId: 7n },
      state: { applied, cluster: { members: () => members } } as unknown as StateMachine,
      log: { wal: { append } as Wal, stableLog },
      env: { log },
      fetchMembership: async () =>
        respondingCluster === undefined ? undefined : { clusterId: respondingCluster, members: [] },
    });
  return { force, saved, stableLog };
}

test("a pending removal that lacks quorum is committed", async () => {
  const context = encodeMemberChange({ requestId: 0n, isPromote: false, member: createMember(2n) });
  const removal = { type: "ConfChangeRemoveNode", nodeId: 2n, context, id: 0n } as const;
  const entry = { term: 2, index: 6, ...encodeConfChange(removal) };
  const { force, saved, stableLog } = setUp([entry]);
  await force();
  assert.equal(stableLog.lastIndex(), 6);
  assert.equal(stableLog.initialState().hardState.commit, 6);
  assert.deepEqual(saved, [stableLog.initialState().hardState]);
  await force();
  assert.equal(saved.length, 1);
});

test("members that still respond are not removed, and responses from another cluster are ignored", async () => {
  const { force, saved, stableLog } = setUp([]);
  await assert.rejects(force(7n), {
    name: "StartError",
    message: /still responding \(http:\/\/m2\)/,
  });
  assert.deepEqual([stableLog.lastIndex(), saved.length], [5, 0]);
  await force(8n);
  assert.equal(stableLog.lastIndex(), 6);
});
