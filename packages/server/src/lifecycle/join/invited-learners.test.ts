import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, type Member as MemberMessage } from "@kvorum/proto";
import type { Log } from "../../env/env.ts";
import { ManualClock } from "../../env/testing/manual-clock.ts";
import type { Member } from "../../membership/member.ts";
import { InvitedLearners, type InvitedLearnersOptions } from "./invited-learners.ts";

const log = { info() {}, warn() {} } as unknown as Log;
const HOUR_MS = 3_600_000;

/** Learners 1 and 2, of which only 1 was invited. */
function fixture(name: string) {
  const clock = new ManualClock();
  const learner = (id: bigint): Member => {
    return { id, name, peerURLs: [`http://m${id}`], clientURLs: [], isLearner: true };
  };
  const members = new Map([1n, 2n].map((id) => [id, learner(id)]));
  const actions: string[] = [];
  const stub = {
    lag: 10_000,
    rejection: undefined as EtcdError | undefined,
    leaderMs: clock.monotonicMs(),
  };
  const change = (action: string) => (id: bigint) => {
    if (stub.rejection !== undefined) return Promise.reject(stub.rejection);
    actions.push(`${action} ${id}`);
    return Promise.resolve<MemberMessage[]>([]);
  };
  const driver = {
    lagOf: () => stub.lag,
    get leaderKnownMs(): number {
      return stub.leaderMs;
    },
  };
  const invitations = { all: [{ memberId: 1n }, { memberId: undefined }] };
  const learners = new InvitedLearners({
    state: { cluster: { member: (id: bigint) => members.get(id) }, invitations },
    driver,
    membership: { promoteAsLeader: change("promote"), memberRemove: change("remove") },
    timeoutMs: HOUR_MS,
    clock,
    log,
  } as unknown as InvitedLearnersOptions);
  return { clock, done: actions, known: stub, learners };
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
