import assert from "node:assert/strict";
import { test } from "node:test";
import type { RescueDetails, StatusResponse } from "@kvorum/proto";
import { QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { type MemberState, valueOf } from "./observations.ts";
import { observeSides } from "./sides.ts";
import { cluster, down, member, memberStatus, NOW } from "./testing/observations.ts";

const RESCUE = { id: "a", memberId: "1", name: "m1", timeMs: NOW };
const RESCUED = { own: RESCUE, excluded: ["2", "3"] };

function running(id: number, status: Partial<StatusResponse>, rescue?: Partial<RescueDetails>) {
  const { about } = member(id);
  return member(id, {
    status: { value: memberStatus(id, status) },
    about: {
      ...about!,
      ...(rescue && { rescue: { earlier: [], excluded: [], rivals: [], ...rescue } }),
    },
  });
}

/** `unlisted` respond, but are not in the member list. By default, every read succeeds and no status changes. */
async function findingsOf(
  members: readonly MemberState[],
  unlisted: readonly MemberState[] = [],
  afterRead = ({ status }: MemberState) => valueOf(status),
) {
  const all = [...members, ...unlisted];
  const later = (endpoint: string) => afterRead(all.find((item) => item.endpoint === endpoint)!);
  const responders = await observeSides(
    all.map(({ endpoint, status, about }) => ({ endpoint, status, about })),
    {
      probe: async (endpoint) => {
        const value = later(endpoint) ?? memberStatus(1);
        return { endpoint, status: { value }, about: undefined };
      },
      read: async ({ endpoint }) => (later(endpoint) === undefined ? "no response" : undefined),
    },
  );
  const checks = QUICK_CHECKS.filter(({ name }) =>
    ["split-brain", "leader", "down"].includes(name),
  );
  return diagnose(cluster(members, { responders }), checks).findings;
}

test("a fenced side names the rescued member, and gets no advice to replace it", async () => {
  const fenced = running(2, { leader: 0n }, { fencedBy: RESCUE });
  const findings = await findingsOf([down(1), fenced, down(3)]);
  assert.equal(findings[0]?.severity, "critical");
  assert.match(findings[0].problem, /^split brain: .* rescued from m1.*; fenced, .*: m2$/);
  assert.doesNotMatch(findings.flatMap(({ next }) => next).join(), /replace|remove|cluster rescue/);
});

test("the rescued side is healthy unless an old member is in contact or among the endpoints", async () => {
  assert.deepEqual(await findingsOf([running(1, {}, RESCUED)]), []);
  const rivals = [{ id: "2", name: "m2", isFenced: false }];
  const [inContact] = await findingsOf([running(1, {}, { ...RESCUED, rivals })]);
  assert.match(inContact?.problem ?? "", /not fenced, .*: m2$/);
  const [unaware] = await findingsOf([running(1, {}, RESCUED)], [running(3, { leader: 0n })]);
  assert.match(unaware?.problem ?? "", /not fenced, .*: 127\.0\.0\.1:3$/);
});

test("two leaders are split brain only if both confirm a read", async () => {
  const later = { leader: 2n, raftTerm: 3 };
  const members = [running(1, {}), running(2, later), running(3, later)];
  const [split] = await findingsOf(members);
  assert.match(split?.problem ?? "", /^split brain: 2 leaders are serving/);
  const failsOnStale = ({ id, status }: MemberState) => (id === 1n ? undefined : valueOf(status));
  assert.deepEqual(await findingsOf(members, [], failsOnStale), []);
  const followsNewLeader = ({ id }: MemberState) => memberStatus(Number(id), later);
  assert.deepEqual(await findingsOf(members, [], followsNewLeader), []);
});

test("the leader of an unrelated cluster is not split brain", async () => {
  const header = { ...memberStatus(2).header!, clusterId: 9n };
  const unrelated = running(2, { leader: 2n, header });
  assert.deepEqual(await findingsOf([running(1, {}, RESCUED)], [unrelated]), []);
});

test("an unfenced side is listed in full, and the advice allows for a rehearsal", async () => {
  const rivals = [{ id: "1", name: "m1", isFenced: false, rescue: RESCUE }];
  const [finding] = await findingsOf([running(1, {}), running(2, {}, { rivals }), running(3, {})]);
  assert.match(finding?.problem ?? "", /not fenced, .*: m1, m2 and m3$/);
  assert.match(finding?.next[0] ?? "", /^if the rescue was a rehearsal/);
});

test("an endpoint on the old side is not also called a mistake in --endpoints", () => {
  const rivals = [{ id: "2", name: "m2", isFenced: true }];
  const rescued = running(1, {}, { ...RESCUED, rivals });
  const responders = [{ ...rescued, status: memberStatus(1), hasRivalLeader: false }];
  const unknownEndpoints = [{ endpoint: "127.0.0.1:2", problem: "belongs to another cluster" }];
  const { findings } = diagnose(cluster([rescued], { responders, unknownEndpoints }), QUICK_CHECKS);
  assert.deepEqual(
    findings.map(({ check }) => check),
    ["split-brain"],
  );
});

test("two processes with one member ID are split brain, but two URLs or a restart of one are not", async () => {
  const examine = async (before: readonly string[], after = before) => {
    const view = (ids: readonly string[], i: number) => {
      const { status, about } = member(1);
      return { endpoint: String(i), status, about: { ...about!, instanceId: ids[i]! } };
    };
    const responders = await observeSides(
      before.map((_, i) => view(before, i)),
      { probe: async (endpoint) => view(after, Number(endpoint)), read: async () => undefined },
    );
    const { findings } = diagnose(cluster([member(1)], { responders }), QUICK_CHECKS);
    return findings.map(({ severity, problem }) => `${severity} ${problem}`).join();
  };
  const split = /^critical split brain: 2 processes respond as member m1, .*: 0, 2$/;
  assert.match(await examine(["a", "a", "b"]), split);
  assert.equal(await examine(["a", "a"]), "");
  assert.equal(await examine(["a", "b"], ["b", "b"]), "");
});
