import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Client } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

/** Returns the IDs of the members that serve `count` consecutive reads. */
async function sampleMemberIds(client: Client, count: number): Promise<Set<bigint>> {
  const members = new Set<bigint>();
  for (let i = 0; i < count; i++) {
    const { header } = await client.kv.range({ key: "k" });
    members.add(header?.memberId ?? 0n);
  }
  return members;
}

function waitForResponders(client: Client, count: number): Promise<boolean> {
  return waitFor(
    async () => (await sampleMemberIds(client, 6)).size === count,
    `${count} members to respond`,
  );
}

function clientUrls(cluster: Cluster): string[] {
  return cluster.members.map((member) => member.clientUrl);
}

describe("endpoints", () => {
  test("requests are balanced round-robin, and go to the remaining members when one dies", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    await waitForResponders(client, 3);
    await cluster.member(0).kill();
    await waitForResponders(client, 2);
    await cluster.startAll();
    await waitForResponders(client, 3);
  });

  test("a pinned client uses one member until that member fails", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster, { balancing: "pinned" });
    const [first] = await sampleMemberIds(client, 6);
    assert.deepEqual(await sampleMemberIds(client, 6), new Set([first]));
    const ids = await Promise.all(
      cluster.members.map(async (member) => (await cluster.statusOf(member)).id),
    );
    await cluster.member(ids.indexOf(String(first))).kill();
    await client.kv.put({ key: "k" }, { retry: "repeatable" });
    // Unlike a repeatable write, this waits for a member that has passed a probe since the election.
    await client.kv.put({ key: "k" });
    const later = await sampleMemberIds(client, 6);
    assert.equal(later.size, 1);
    assert.equal(later.has(first ?? 0n), false);
  });

  test("a stalled member fails no read", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    await waitForResponders(client, 3);
    const leader = await cluster.leader();
    const stalled = cluster.members.find((member) => member !== leader);
    stalled?.pause();
    assert.ok((await sampleMemberIds(client, 6)).size <= 2);
    await waitForResponders(client, 2);
  });

  test("a client with one endpoint discovers the other members", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const { endpoint } = cluster.member(1);
    const client = connect(t, cluster, { endpoints: [endpoint] });
    assert.equal((await sampleMemberIds(client, 3)).size, 1);
    const watcher = client.watch({ key: "k" });
    await watcher.next();
    await client.syncEndpoints();
    const known = client.endpoints.map((endpoint) => endpoint.replace(/^(?!http)/, "http://"));
    assert.deepEqual(new Set(known), new Set(clientUrls(cluster)));
    await waitForResponders(client, 3);
    client.setEndpoints([cluster.member(2).endpoint]);
    assert.equal((await sampleMemberIds(client, 6)).size, 1);
    await client.kv.put({ key: "k" });
    assert.equal((await watcher.next()).value?.events.length, 1);
  });

  test("a client syncs its endpoints periodically when an interval is set", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const { endpoint } = cluster.member(0);
    const client = connect(t, cluster, { endpoints: [endpoint], autoSyncIntervalMs: 100 });
    await waitForResponders(client, 3);
  });
});
