import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type EtcdStatus, type KeyValue } from "@kvorum/proto";
import { type Client, Election, prefixRange, Session } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, sharedCluster, startCluster, text } from "./connect.ts";
import { retryUnavailable } from "./retry-unavailable.ts";

const isError = (entry: EtcdStatus) => (error: EtcdError) => error.is(entry);

async function createCandidate(client: Client, ttlSeconds = 30): Promise<[Election, Session]> {
  const session = await client.session({ ttlSeconds });
  return [new Election(session, "job"), session];
}

function waitForCandidates(client: Client, count: number): Promise<boolean> {
  const condition = async (): Promise<boolean> =>
    (await client.kv.range({ ...prefixRange("job/"), countOnly: true })).count === count;
  return waitFor(condition, `${count} candidates`);
}

async function nextValue(leaders: AsyncGenerator<KeyValue, void, void>): Promise<string> {
  const { value } = await leaders.next();
  return text(value?.value);
}

const singleMember = sharedCluster({ size: 1 });

describe("elections", () => {
  test("the first candidate becomes leader, updates its value and resigns, and the next one takes over", async (t) => {
    const client = connect(t, await singleMember());
    const [a, sessionA] = await createCandidate(client);
    const [b] = await createCandidate(client);
    assert.equal(await a.leader(), undefined);
    await a.campaign("a");
    assert.equal(text(a.key), `job/${sessionA.leaseId.toString(16)}`);
    const leader = await b.leader();
    assert.deepEqual([text(leader?.key), text(leader?.value)], [text(a.key), "a"]);
    assert.equal(leader?.createRevision, a.createRevision);
    const waiting = b.campaign("b");
    await waitForCandidates(client, 2);
    await assert.rejects(b.proclaim("no"), isError(EtcdErrors.electionNotLeader));
    await a.proclaim("a2");
    assert.equal(text((await b.leader())?.value), "a2");
    await a.resign();
    await waiting;
    assert.equal(text((await a.leader())?.value), "b");
    await assert.rejects(a.proclaim("no"), isError(EtcdErrors.electionNotLeader));
  });

  test("a leader that campaigns again stays the leader, with the new value", async (t) => {
    const client = connect(t, await singleMember());
    const [a] = await createCandidate(client);
    await a.campaign("one");
    const before = a.createRevision;
    await a.campaign("two");
    assert.deepEqual([a.createRevision, text((await a.leader())?.value)], [before, "two"]);
  });

  test("a leader resumes its leadership after a restart with the same lease", async (t) => {
    const client = connect(t, await singleMember());
    const [a, session] = await createCandidate(client);
    await a.campaign("a");
    const { createRevision = 0 } = a;
    await session.orphan();
    assert.equal(a.createRevision, undefined);
    const resumedSession = await Session.create(client, { leaseId: session.leaseId });
    const resumed = Election.resume(resumedSession, "job", createRevision);
    await resumed.proclaim("still a");
    assert.equal(text((await resumed.leader())?.value), "still a");
  });

  test("a candidate that cancels or loses its session leaves the election", async (t) => {
    const client = connect(t, await singleMember());
    const [a] = await createCandidate(client);
    const [b, sessionB] = await createCandidate(client, 2);
    await a.campaign("a");
    await assert.rejects(
      b.campaign("b", { timeoutMs: 100 }),
      isError(EtcdErrors.contextDeadlineExceeded),
    );
    await waitForCandidates(client, 1);
    const waiting = b.campaign("b");
    await waitForCandidates(client, 2);
    await client.lease.revoke(sessionB.leaseId);
    await assert.rejects(waiting, isError(EtcdErrors.sessionExpired));
    await waitForCandidates(client, 1);
  });

  test("observers see every leader, even one whose key is older than the last leader's value", async (t) => {
    const client = connect(t, await singleMember());
    const [a] = await createCandidate(client);
    const [b] = await createCandidate(client);
    const stop = new AbortController();
    const leaders = new Election(await client.session(), "job").observe({ signal: stop.signal });
    const first = nextValue(leaders);
    await a.campaign("a");
    assert.equal(await first, "a");
    const waiting = b.campaign("b");
    await waitForCandidates(client, 2);
    await a.proclaim("a2");
    assert.equal(await nextValue(leaders), "a2");
    await a.resign();
    await waiting;
    assert.equal(await nextValue(leaders), "b");
    const { header } = await client.kv.put({ key: "k" });
    await client.kv.compact({ revision: header?.revision ?? 0 });
    await b.proclaim("b2");
    assert.equal(await nextValue(leaders), "b2");
    const end = leaders.next();
    stop.abort();
    assert.equal((await end).done, true);
  });

  test("there is one leader at a time, and observers follow it, while members are killed in turn", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const [client, other] = [connect(t, cluster), connect(t, cluster)];
    const [a] = await createCandidate(client);
    const [b] = await createCandidate(other);
    const leaders = b.observe();
    const elections = [a, b] as const;
    let leading: Election = a;
    await a.campaign("m");
    assert.equal(await nextValue(leaders), "m");
    for (const member of cluster.members) {
      const [next] = elections.filter((election) => election !== leading) as [Election];
      const waiting = retryUnavailable(() => next.campaign(member.name));
      await waitForCandidates(client, 2);
      await member.kill();
      assert.equal(next.createRevision, undefined);
      await retryUnavailable(() => leading.resign());
      await waiting;
      leading = next;
      assert.equal(await nextValue(leaders), member.name);
      await cluster.startAll();
    }
    await leaders.return();
  });
});
