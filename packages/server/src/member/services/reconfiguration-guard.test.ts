import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Cluster } from "../../store/membership/cluster.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import { ReconfigurationGuard } from "./reconfiguration-guard.ts";

const NOW_MS = 100_000;

interface Voter {
  /** True if the member has ever published its attributes. Default true. */
  readonly started?: boolean;
  /** How long it has been connected, or undefined if disconnected. Defaults to long enough to count. */
  readonly connectedMs?: number | undefined;
}

/** Member 1 is the local member, and member 9 is a learner. */
async function createGuard(others: readonly Voter[], strict = true): Promise<ReconfigurationGuard> {
  const voters = [{}, ...others].map((voter: Voter, i): ClusterMember & Voter => {
    const name = voter.started === false ? "" : `m${i + 1}`;
    return { id: BigInt(i + 1), name, peerURLs: [], clientURLs: [], isLearner: false, ...voter };
  });
  const learner: ClusterMember = {
    id: 9n,
    name: "",
    peerURLs: [],
    clientURLs: [],
    isLearner: true,
  };
  const time = new SimTime();
  await time.run(NOW_MS);
  const activeSince = (id: bigint): number | undefined => {
    const voter = voters.find((voter) => voter.id === id);
    if (voter === undefined || ("connectedMs" in voter && voter.connectedMs === undefined)) {
      return undefined;
    }
    return NOW_MS - (voter.connectedMs ?? 60_000);
  };
  const cluster = {
    voters: () => voters,
    member: (id: bigint) => [...voters, learner].find((item) => item.id === id),
  } as unknown as Cluster;
  const clock = time.createClock();
  return new ReconfigurationGuard({
    localId: 1n,
    clock,
    transport: { activeSince },
    cluster: () => cluster,
    strict,
  });
}

const hasStatus = (status: (typeof EtcdErrors)[keyof typeof EtcdErrors]) => (error: unknown) =>
  error instanceof EtcdError && error.is(status);
const DISCONNECTED: Voter = { connectedMs: undefined };

test("a voter is added only if there is a quorum without it", async () => {
  (await createGuard([])).checkAdd("voter");
  (await createGuard([{}, {}])).checkAdd("voter");
  const oneDown = await createGuard([{}, DISCONNECTED]);
  oneDown.checkAddLearner();
  const twoDown = await createGuard([DISCONNECTED, DISCONNECTED]);
  assert.throws(() => twoDown.checkAddLearner(), hasStatus(EtcdErrors.unhealthy));
  assert.throws(() => oneDown.checkAdd("voter"), hasStatus(EtcdErrors.unhealthy));
  const justConnected = await createGuard([{}, { connectedMs: 1_000 }]);
  assert.throws(() => justConnected.checkAdd("voter"), hasStatus(EtcdErrors.unhealthy));
  const unstarted = await createGuard([{ started: false }]);
  assert.throws(() => unstarted.checkAdd("voter"), hasStatus(EtcdErrors.memberNotEnoughStarted));
  (await createGuard([{}, DISCONNECTED], false)).checkAdd("voter");
});

test("removing a connected voter requires a remaining quorum, unlike a disconnected voter or a learner", async () => {
  (await createGuard([{}, {}])).checkRemove(2n);
  const oneDown = await createGuard([{}, DISCONNECTED]);
  oneDown.checkRemove(3n);
  oneDown.checkRemove(9n);
  assert.throws(() => oneDown.checkRemove(2n), hasStatus(EtcdErrors.unhealthy));
  assert.throws(() => oneDown.checkRemove(1n), hasStatus(EtcdErrors.unhealthy));
  const unstarted = await createGuard([{}, { started: false }]);
  assert.throws(() => unstarted.checkRemove(2n), hasStatus(EtcdErrors.memberNotEnoughStarted));
  (await createGuard([{}, DISCONNECTED], false)).checkRemove(2n);
});

test("a learner is promoted only if a quorum of voters, including it, has started", async () => {
  (await createGuard([])).checkPromote();
  (await createGuard([{ started: false }])).checkPromote();
  const unstarted = await createGuard([{ started: false }, { started: false }, { started: false }]);
  assert.throws(() => unstarted.checkPromote(), hasStatus(EtcdErrors.memberNotEnoughStarted));
});
