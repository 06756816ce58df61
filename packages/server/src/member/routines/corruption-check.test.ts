import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, HashKVResponse } from "@kvorum/proto";
import type { Log } from "../../env/env.ts";
import { ManualClock } from "../../env/testing/manual-clock.ts";
import { CorruptionCheck, type CorruptionCheckOptions, findDeviant } from "./corruption-check.ts";

const answersOf = (...hashes: number[]) =>
  hashes.map((hash, i) => ({ id: BigInt(i + 1), hash, compactRevision: 1 }));
const ids = (found: readonly { readonly id: bigint }[]): bigint[] => found.map(({ id }) => id);

test("corruption: members that differ from the majority are flagged, or all of them if there is no majority", () => {
  assert.deepEqual(ids(findDeviant(answersOf(7, 7, 7), 3)), []);
  assert.deepEqual(ids(findDeviant(answersOf(7, 8, 7), 3)), [2n]);
  assert.deepEqual(ids(findDeviant(answersOf(7, 8), 2)), [1n, 2n]);
  assert.deepEqual(ids(findDeviant(answersOf(7, 8), 5)), [1n, 2n]);
  assert.deepEqual(ids(findDeviant([], 3)), []);
});

test("corruption: members with different compacted revisions are not compared", () => {
  const [first, second, third] = answersOf(7, 8, 7);
  const behind = { ...second!, compactRevision: 2 };
  assert.deepEqual(ids(findDeviant([first!, behind, third!], 3)), []);
});

const log = { debug() {}, info() {}, warn() {}, error() {} } as unknown as Log;
const answer = (hash: number, compactRevision = 1): Promise<HashKVResponse> =>
  Promise.resolve(HashKVResponse.create({ hash, compactRevision }));

/** Returns member 1's check at revision 9, and the members for which it raises the alarm. */
function checkOf(
  options: Pick<CorruptionCheckOptions, "hashOf"> & Partial<CorruptionCheckOptions>,
) {
  const clock = new ManualClock();
  const raised: bigint[] = [];
  const submit = async (_kind: string, message: { memberID: bigint }) =>
    void raised.push(message.memberID);
  const check = new CorruptionCheck({
    memberId: 1n,
    members: () => [1n, 2n, 3n],
    currentRevision: () => 9,
    compactedRevisions: () => [],
    proposals: { submit: submit as never },
    clock,
    log,
    ...options,
  });
  return { check, clock, raised };
}

test("corruption: the leader waits for lagging members and raises an alarm for mismatched ones", async () => {
  const asked = new Map<bigint, number>();
  const { check, clock, raised } = checkOf({
    members: () => [1n, 2n, 3n, 4n],
    hashOf(id, revision) {
      assert.equal(revision, 9);
      const times = (asked.get(id) ?? 0) + 1;
      asked.set(id, times);
      if (id === 4n) return undefined;
      if (id === 2n && times < 3) return Promise.reject(EtcdError.from(EtcdErrors.futureRevision));
      return answer(id === 3n ? 8 : 7);
    },
  });
  const done = check.check();
  for (let i = 0; i < 5; i++) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(100);
  }
  await done;
  assert.equal(asked.get(2n), 3);
  // Two of four members are not a majority, so all that responded are flagged.
  assert.deepEqual(raised, [1n, 2n, 3n]);
});

test("corruption: the latest compaction completed by all members is compared once", async () => {
  const asked: number[] = [];
  const { check, raised } = checkOf({
    compactedRevisions: () => [3, 5, 7],
    hashOf(id, revision) {
      if (id === 1n) asked.push(revision);
      const isUnfinished = id === 2n && revision === 7;
      return answer(id === 3n && revision === 5 ? 8 : 7, isUnfinished ? 7 : revision - 2);
    },
  });
  await check.checkCompactions();
  assert.deepEqual([asked, raised], [[7, 5], [3n]]);
  await check.checkCompactions();
  assert.deepEqual(asked, [7, 5, 7]);
});

test("corruption: a member that differs from a peer refuses to start", async () => {
  const of = (...hashes: (number | undefined)[]): Promise<void> =>
    checkOf({
      hashOf: (id) => {
        const hash = hashes[Number(id) - 1];
        return hash === undefined ? undefined : answer(hash);
      },
    }).check.checkAtStart();
  await assert.rejects(of(7, undefined, 8), {
    name: "StartError",
    message: /^1 found data incons/,
  });
  await of(7, undefined, 7);
  await of(7, undefined, undefined);
});

test("corruption: members with other compacted revisions do not prevent a start", async () => {
  const { check } = checkOf({ hashOf: (id) => answer(Number(id), Number(id)) });
  await check.checkAtStart();
});

test("corruption: a member with corrupt records is not compared, raises no alarm, and is not reported as passing", async () => {
  const damaged = (): Promise<never> =>
    Promise.reject(new EtcdError(15, 'kvorum: damaged on this member: key "k" at revision 2'));
  for (const damagedId of [1n, 2n]) {
    const logged: string[] = [];
    const { check, raised } = checkOf({
      hashOf: (id) => (id === damagedId ? damaged() : answer(7)),
      log: { ...log, info: (msg) => void logged.push(msg), warn: (msg) => void logged.push(msg) },
    });
    await check.check();
    assert.deepEqual([raised, logged], [[], ["cannot compare with a member"]]);
    await check.checkAtStart();
    const isSound = logged.includes("initial corruption checking passed; no corruption");
    assert.equal(isSound, damagedId !== 1n);
  }
});
