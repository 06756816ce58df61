import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterMember } from "../../../store/membership/member.ts";
import { mayBeRemoved, rankSurvivors } from "./find-survivors.ts";
import type { Survivor } from "./survivor.ts";

function createMember(id: number): ClusterMember {
  return { id: BigInt(id), name: `m${id}`, peerURLs: [], clientURLs: [], isLearner: false };
}

/** Returns member `id` of a cluster of `size`, with the given last entry. */
function survivor(id: number, size: number, [term, index]: [number, number]): Survivor {
  return {
    dataDir: `/m${id}`,
    walDir: `/m${id}/member/wal`,
    getName: () => "",
    self: createMember(id),
    clusterId: 7n,
    originId: 1n,
    members: Array.from({ length: size }, (_, i) => createMember(i + 1)),
    hasRemoved: () => false,
    hasExcluded: () => false,
    leaving: [],
    stamp: undefined,
    compareStamp: () => "unknown",
    archive: { url: "", timeline: "", startIndex: 0 },
    log: {} as Survivor["log"],
    lastEntry: { term, index },
    appliedIndex: index,
    revision: index,
    writtenMs: undefined,
    hasLeftArchive: false,
    hasInvitations: false,
    fenceReason: undefined,
  };
}

test("survivors are ranked by last term, then by log length", () => {
  const candidates = [
    survivor(1, 5, [3, 90]),
    survivor(2, 5, [4, 10]),
    survivor(3, 5, [4, 11]),
  ] as const;
  const { survivors } = rankSurvivors(candidates);
  assert.deepEqual(
    survivors.map(({ self }) => self.name),
    ["m3", "m2", "m1"],
  );
});

test("a member that removed another one ranks higher, regardless of the other's last term", () => {
  const left = survivor(2, 3, [7, 60]);
  const rescued = { ...survivor(1, 1, [5, 900]), hasRemoved: (id: bigint) => id === 2n };
  const { survivors, lost } = rankSurvivors([left, rescued]);
  assert.deepEqual([survivors[0].self.name, lost], ["m1", []]);
});

test("a removed member ranks last, even after it was rescued", () => {
  const isOther = (id: bigint): boolean => id !== 1n;
  const removed = { ...survivor(1, 1, [9, 50]), hasRemoved: isOther, hasExcluded: isOther };
  const current = { ...survivor(2, 3, [4, 60]), hasRemoved: (id: bigint) => id === 1n };
  const { survivors } = rankSurvivors([removed, current, survivor(3, 3, [4, 40])]);
  assert.deepEqual(
    survivors.map(({ self }) => self.name),
    ["m2", "m3", "m1"],
  );
});

test("a pending removal counts if a quorum holds it, and is in doubt until enough members lack it", () => {
  const leaving = { ...survivor(1, 3, [4, 61]), leaving: [1n] };
  const [two, three] = [survivor(2, 3, [4, 59]), survivor(3, 3, [4, 59])];
  assert.equal(rankSurvivors([leaving, { ...two, leaving: [1n] }]).survivors[0].self.name, "m2");
  assert.equal(rankSurvivors([leaving, two]).survivors[0].self.name, "m1");
  assert.equal(mayBeRemoved(leaving, [leaving, two]), true);
  assert.equal(mayBeRemoved(leaving, [leaving, two, three]), false);
});

test("a survivor whose history contradicts that of the newest is reported", () => {
  const compareStamp = (stamp?: string) => (stamp === "diverged" ? stamp : "same");
  const { diverged } = rankSurvivors([
    { ...survivor(1, 5, [4, 90]), compareStamp },
    { ...survivor(2, 5, [4, 80]), stamp: "diverged" },
    { ...survivor(3, 5, [4, 80]), stamp: "same" },
  ]);
  assert.deepEqual(
    diverged.map(({ self }) => self.name),
    ["m2"],
  );
});

test("writes may be missing if the lost members form a quorum", () => {
  const cases: [size: number, left: number[], mayLackWrites: boolean, isQuorum: boolean][] = [
    [1, [1], false, true],
    [2, [1], false, false],
    [3, [2], true, false],
    [3, [1, 2], false, true],
    [4, [1, 2], false, false],
    [5, [1, 2], true, false],
    [5, [1, 2, 3], false, true],
  ];
  for (const [size, left, ...expected] of cases) {
    const [first, ...others] = left.map((id) => survivor(id, size, [1, 5]));
    const { lost, mayLackWrites, hasQuorum } = rankSurvivors([first!, ...others]);
    assert.equal(lost.length, size - left.length);
    assert.deepEqual([mayLackWrites, hasQuorum], expected, `${left.length} of ${size} survive`);
  }
});

test("a lost learner is not counted as a lost voter", () => {
  const one = survivor(1, 2, [1, 5]);
  const members = [createMember(1), { ...createMember(2), isLearner: true }];
  assert.deepEqual(rankSurvivors([{ ...one, members }]).lost, []);
});

test("directories of different clusters, or two of the same member, are rejected", () => {
  const [one, two] = [survivor(1, 3, [1, 5]), survivor(2, 3, [1, 5])];
  const otherCluster = {
    message: "/m1 and /m2 belong to different clusters: pass the directories of one cluster only",
  };
  assert.throws(() => rankSurvivors([one, { ...two, clusterId: 8n }]), otherCluster);
  assert.throws(() => rankSurvivors([one, { ...two, originId: 2n }]), otherCluster);
  assert.equal(rankSurvivors([one, { ...two, originId: undefined }]).survivors.length, 2);
  assert.throws(() => rankSurvivors([one, { ...one, dataDir: "/copy" }]), {
    message: "/m1 and /copy belong to the same member: pass only the one that it used last",
  });
});
