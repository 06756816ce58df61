import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, type Member as MemberMessage } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import { ManualClock, runEventLoop } from "../../base/env/testing/manual-clock.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { JoiningMembers, type JoiningMembersOptions } from "./joining-members.ts";

const log = { info() {}, warn() {} } as unknown as Log;
const HOUR_MS = 3_600_000;

/** Learners 1 and 2, of which only 1 was invited. */
function fixture(name: string) {
  const clock = new ManualClock();
  const learner = (id: bigint): ClusterMember => {
    return { id, name, peerURLs: [`http://m${id}`], clientURLs: [], isLearner: true };
  };
  const members = new Map([1n, 2n].map((id) => [id, learner(id)]));
  const actions: string[] = [];
  const stub = {
    isConnected: true,
    lag: 10_000,
    isGaining: false,
    keepsUp: false,
    rejection: undefined as EtcdError | undefined,
    leaderMs: clock.monotonicMs(),
  };
  const change = (action: string) => (id: bigint) => {
    if (stub.rejection !== undefined) return Promise.reject(stub.rejection);
    actions.push(`${action} ${id}`);
    return Promise.resolve<MemberMessage[]>([]);
  };
  const driver = {
    isLeader: true,
    lagOf: () => stub.lag,
    get leaderKnownMs(): number {
      return stub.leaderMs;
    },
  };
  const invitations = { all: [{ memberId: 1n }, { memberId: undefined }], get: () => undefined };
  const learners = new JoiningMembers({
    state: { cluster: { members: () => [...members.values()] }, invitations },
    driver,
    catchUps: { isGaining: () => stub.isGaining, keepsUp: () => stub.keepsUp },
    membership: { promoteAsLeader: change("promote"), memberRemove: change("remove") },
    isConnected: () => stub.isConnected,
    audit: () => () => {},
    timeoutMs: HOUR_MS,
    clock,
    log,
  } as unknown as JoiningMembersOptions);
  return { clock, done: actions, known: stub, learners, members };
}

test("an invited learner is promoted once it has caught up, and other learners are not", async () => {
  const { done: actions, known: stub, learners } = fixture("m2");
  await learners.check();
  assert.deepEqual(actions, []);
  stub.lag = 3;
  stub.rejection = EtcdError.from(EtcdErrors.memberNotEnoughStarted);
  await learners.check();
  assert.deepEqual(actions, []);
  stub.rejection = undefined;
  await learners.check();
  assert.deepEqual(actions, ["promote 1"]);
});

for (const end of ["its promotion", "the timeout"]) {
  test(`an invited learner waits until ${end}, and other learners do not wait`, async () => {
    const { clock, learners, members } = fixture("m2");
    await learners.awaitPromotion(2n, HOUR_MS);
    let isWaiting = true;
    const waiting = learners.awaitPromotion(1n, 5000).then(() => (isWaiting = false));
    clock.advance(1000);
    await runEventLoop(1);
    assert.equal(isWaiting, true);
    if (end === "its promotion") members.set(1n, { ...members.get(1n)!, isLearner: false });
    clock.advance(end === "its promotion" ? 1000 : 5000);
    await waiting;
  });
}

test("an invited learner that never starts is removed after the timeout", async () => {
  const { clock, done: actions, known: stub, learners } = fixture("");
  stub.lag = 0;
  await learners.check();
  clock.advance(HOUR_MS);
  await learners.check();
  assert.deepEqual(actions, []);
  clock.advance(1);
  await learners.check();
  assert.deepEqual(actions, ["remove 1"]);
});

test("a learner is not removed while it gains, and is promoted with many entries in flight", async () => {
  const { clock, done: actions, known: stub, learners } = fixture("m2");
  await learners.check();
  stub.isGaining = true;
  clock.advance(2 * HOUR_MS);
  await learners.check();
  assert.deepEqual(actions, []);
  stub.keepsUp = true;
  await learners.check();
  assert.deepEqual(actions, ["promote 1"]);
});

test("neither a wall clock jump nor a leader change removes a learner", async () => {
  const { clock, done: actions, known: stub, learners } = fixture("m2");
  await learners.check();
  clock.wallMs = () => clock.monotonicMs() + 2 * HOUR_MS;
  await learners.check();
  assert.deepEqual(actions, []);
  clock.advance(2 * HOUR_MS);
  stub.leaderMs = clock.monotonicMs();
  await learners.check();
  assert.deepEqual(actions, []);
});

test("a learner that stops after catching up is not promoted, and counts as abandoned after 30 s", async () => {
  const { clock, done: actions, known: stub, learners, members } = fixture("m2");
  const abandoned = (): boolean[] =>
    [...members.values()].map((member) => learners.isAbandoned(member));
  stub.lag = 0;
  stub.isConnected = false;
  await learners.check();
  clock.advance(30_000);
  assert.deepEqual(abandoned(), [false, false]);
  clock.advance(1);
  await learners.check();
  assert.deepEqual(abandoned(), [true, false]);
  assert.deepEqual(actions, []);
  stub.isConnected = true;
  assert.deepEqual(abandoned(), [false, false]);
});
