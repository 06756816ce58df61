import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { type EtcdError, EtcdErrors, toText } from "@kvorum/proto";
import { Group, type GroupChange, type GroupMember, putOp } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const formatMembers = (members: readonly GroupMember[]): string[] =>
  members.map(({ name, value }) => `${name}=${toText(value)}`);

function formatChange({ joined, left, changed }: GroupChange): string {
  const parts = { joined, left, changed };
  return Object.entries(parts)
    .flatMap(([kind, members]) => formatMembers(members).map((name) => `${kind} ${name}`))
    .join(", ");
}

async function nextChange(changes: AsyncGenerator<GroupChange, void, void>): Promise<GroupChange> {
  const { value } = await changes.next();
  assert.ok(value !== undefined, "the watch has ended");
  return value;
}

const client = connect({ after }, await startCluster({ after }, { size: 1 }));

describe("groups", () => {
  test("members() returns members in join order, with their values", async () => {
    const group = new Group(client, "/web");
    const b = await group.join("b", { value: "1" });
    const a = await group.join("a", { value: "2" });
    await b.update("3");
    await client.kv.put({ key: "/web/config", value: "no member" });
    await new Group(client, "/web/inner").join("c");
    assert.deepEqual(formatMembers(await group.members()), ["b=3", "a=2"]);
    assert.deepEqual([toText(a.key), a.name, a.isMember], ["/web/a", "a", true]);
    await a.leave();
    assert.deepEqual([formatMembers(await group.members()), a.isMember], [["b=3"], false]);
    for (const name of ["", "x/y"]) await assert.rejects(group.join(name), RangeError);
  });

  test("a join with a taken name waits, and leaves no keys if it times out", async () => {
    const group = new Group(client, "names");
    const first = await group.join("a", { value: "first" });
    const { leases } = await client.lease.leases();
    const late = group.join("a", { timeoutMs: 200 });
    await assert.rejects(late, (error: EtcdError) => error.is(EtcdErrors.contextDeadlineExceeded));
    assert.equal((await client.lease.leases()).leases.length, leases.length);
    const second = group.join("a", { value: "second" });
    assert.deepEqual(formatMembers(await group.members()), ["a=first"]);
    await first.leave();
    await (await second).update("2nd");
    assert.deepEqual(formatMembers(await group.members()), ["a=2nd"]);
  });

  test("a sequential join appends a unique, increasing number", async () => {
    const group = new Group(client, "jobs");
    const join = (name: string) => group.join(name, { sequential: true });
    const joined = await Promise.all(Array.from({ length: 12 }, () => join("worker")));
    const names = joined.map(({ name }) => name).toSorted();
    assert.deepEqual(
      names,
      names.map((_, i) => `worker-${String(i + 1).padStart(10, "0")}`),
    );
    assert.deepEqual(
      (await group.members()).map(({ name }) => name),
      names,
    );
    const [oldest, ...others] = joined.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    await Promise.all(others.map((member) => member.leave()));
    assert.equal((await join("other")).name, "other-0000000013");
    // Delete the sequence counter, stored at `jobs/`.
    await client.kv.deleteRange({ key: "jobs/" });
    assert.equal((await join("worker")).name, "worker-0000000002");
    assert.equal(oldest?.isMember, true);
  });

  test("a watch reports joins, leaves and updates, one revision at a time", async () => {
    const group = new Group(client, "news");
    const a = await group.join("a", { value: "1" });
    const stop = new AbortController();
    const changes = group.watch({ signal: stop.signal });
    assert.equal(formatChange(await nextChange(changes)), "joined a=1");
    await a.update("2");
    const b = await group.join("b");
    await a.leave();
    assert.equal(formatChange(await nextChange(changes)), "changed a=2");
    assert.equal(formatChange(await nextChange(changes)), "joined b=");
    const { members, ...change } = await nextChange(changes);
    assert.deepEqual(
      [formatChange({ members, ...change }), formatMembers(members)],
      ["left a=2", ["b="]],
    );
    const { ID: lease } = await client.lease.grant({ TTL: 60 });
    const puts = [putOp("news/c", "3", { lease }), putOp("news/d", "4", { lease })];
    await client
      .txn()
      .success(...puts)
      .commit();
    assert.equal(formatChange(await nextChange(changes)), "joined c=3, joined d=4");
    await b.leave();
    assert.equal(formatChange(await nextChange(changes)), "left b=");
    const end = changes.next();
    stop.abort();
    assert.equal((await end).done, true);
  });

  test("a member rejoins with its name and latest value after losing its session", async () => {
    const group = new Group(client, "again");
    const member = await group.join("a", { value: "1", sequential: true, ttlSeconds: 6 });
    const observed: boolean[] = [];
    member.onChange((isMember) => observed.push(isMember));
    await member.update("2");
    const [before] = await group.members();
    await client.lease.revoke(before?.leaseId ?? 0n);
    await waitFor(() => observed.length === 2, "the member to rejoin");
    const [rejoined] = await group.members();
    assert.deepEqual(
      [observed, member.name, rejoined?.name],
      [[false, true], before?.name, before?.name],
    );
    assert.notEqual(rejoined?.leaseId, before?.leaseId);
    assert.equal(toText(rejoined?.value), "2");
    await member.leave();
    assert.equal(await member.done, undefined);
    assert.deepEqual(await group.members(), []);
  });
});

test("a group watch delivers changes that were compacted while its server was down", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const [first, ...others] = cluster.members;
  assert.ok(first !== undefined);
  const watchClient = connect(t, cluster, { endpoints: [first.endpoint] });
  const client = connect(t, cluster, { endpoints: others.map(({ endpoint }) => endpoint) });
  const changes = new Group(watchClient, "web").watch();
  assert.equal(formatChange(await nextChange(changes)), "");
  const change = changes.next();
  await first.kill();
  const member = await new Group(client, "web").join("a", { value: "short" });
  await member.leave();
  const { header } = await client.kv.put({ key: "k" });
  await client.kv.compact({ revision: header?.revision ?? 0 });
  await cluster.startAll();
  await new Group(client, "web").join("b");
  const { value } = await change;
  assert.equal(value && formatChange(value), "joined a=short");
  assert.equal(formatChange(await nextChange(changes)), "left a=short");
  assert.equal(formatChange(await nextChange(changes)), "joined b=");
  await changes.return();
});
