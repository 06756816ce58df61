import assert from "node:assert/strict";
import { beforeEach, describe, test } from "node:test";
import { TreeClient } from "../testing/tree-client.ts";

describe("node TTLs", () => {
  let client: TreeClient;

  beforeEach(async () => {
    client = await TreeClient.start();
  });

  describe("expiry and refresh", () => {
    test("a file reports its remaining TTL and then expires", async () => {
      const { node } = await client.set("/x", { value: "1", ttl: 10 });
      const expiration = new Date(client.member.clock.wallMs() + 10_000).toISOString().slice(0, 19);
      assert.deepEqual([node.ttl, node.expiration?.slice(0, 19)], [10, expiration]);
      await client.member.advance(4);
      assert.equal((await client.get("/x")).node.ttl, 6);
      const permanent = await client.set("/x", { value: "2" });
      assert.deepEqual([permanent.prevNode?.ttl, permanent.node.ttl], [6, undefined]);
      await client.set("/y/z", { value: "1", ttl: 3 });
      await client.member.advance(20);
      assert.equal(await client.list("/", true), "/[/x=2 /y/[]]");
    });

    test("a directory expires with its contents; a file with a shorter TTL expires first", async () => {
      await client.set("/dir", { dir: true, ttl: 20 });
      await client.set("/dir/sub/x", { value: "1" });
      await client.set("/dir/short", { value: "1", ttl: 5 });
      await client.set("/dir/long", { value: "1", ttl: 500 });
      const { node } = await client.get("/dir");
      assert.deepEqual(
        [node.ttl, node.nodes?.map(({ ttl }) => ttl)],
        [20, [undefined, 5, undefined]],
      );
      await client.member.advance(10);
      assert.equal(await client.list("/dir", true), "/dir/[/dir/long=1 /dir/sub/[/dir/sub/x=1]]");
      await client.member.advance(15);
      assert.deepEqual(await client.member.keys(), []);
    });

    test("changing a directory's TTL affects all its contents", async () => {
      for (let name = 0; name < 40; name++) await client.member.put(`/dir/${name}`, "1");
      await client.member.put("dir/plain", "1");
      await client.set("/dir/short", { value: "1", ttl: 5 });
      const withTtl = await client.set("/dir", { dir: true, prevExist: true, ttl: 20 });
      assert.deepEqual([withTtl.action, withTtl.node.ttl, withTtl.node.dir], ["update", 20, true]);
      await client.member.advance(10);
      const prolonged = await client.set("/dir", { dir: true, prevExist: true, ttl: 60 });
      assert.equal(prolonged.prevNode?.ttl, 10);
      await client.member.advance(30);
      assert.equal((await client.get("/dir")).node.nodes?.length, 41);
      await client.set("/dir", { dir: true, prevExist: true });
      await client.member.advance(100);
      assert.equal((await client.get("/dir")).node.nodes?.length, 41);
      await client.set("/dir", { dir: true, prevExist: true, ttl: 0 });
      assert.deepEqual(await client.member.keys(), []);
    });

    test("a refresh restarts the TTL without a write", async () => {
      const { index } = await client.set("/x", { value: "1", ttl: 10 });
      await client.member.advance(5);
      const refreshed = await client.set("/x", { ttl: 10, refresh: true, prevExist: true });
      const { node, prevNode } = refreshed;
      assert.deepEqual([refreshed.index, node.value, node.ttl, prevNode?.ttl], [index, "1", 10, 5]);
      await client.member.advance(5);
      const longer = await client.set("/x", { ttl: 20, refresh: true });
      assert.deepEqual([longer.node.value, longer.node.ttl], ["1", 20]);
      await client.member.advance(15);
      assert.equal((await client.get("/x")).node.ttl, 5);
    });

    test("restarting a directory's TTL does not rewrite its keys", async () => {
      await client.set("/dir", { dir: true, ttl: 10 });
      const { index } = await client.set("/dir/x", { value: "1" });
      const sameTtl = { dir: true, ttl: 10, prevExist: true };
      await client.member.advance(5);
      await client.set("/dir", sameTtl);
      await client.member.advance(8);
      assert.equal((await client.get("/dir/x")).node.modifiedIndex, index);
      assert.equal((await client.set("/dir", { ...sameTtl, refresh: true })).index, index + 1);
      await client.member.advance(8);
      assert.equal(await client.list("/dir"), "/dir/[/dir/x=1]");
      await client.member.advance(5);
      assert.deepEqual(await client.member.keys(), []);
    });

    test("a serializable read omits the TTL while there is no leader", async () => {
      await client.set("/x", { value: "1", ttl: 10 });
      const leaderless = client.withOverrides({
        leaseTimeToLive: () => new Promise(() => undefined),
      });
      const { node } = await leaderless.get("/x", { quorum: false });
      assert.deepEqual([node.value, node.ttl], ["1", undefined]);
      assert.equal((await client.get("/x", { quorum: false })).node.ttl, 10);
    });

    test("overwriting or deleting a node leaks no lease", async () => {
      const count = async () =>
        (await client.member.runUntilSettled(client.member.api.leaseLeases())).leases.length;
      const before = await count();
      for (const ttl of [100, 200, undefined, 300]) await client.set("/x", { value: "1", ttl });
      await client.delete("/x");
      await client.set("/dir", { dir: true, ttl: 100 });
      await client.set("/dir", { dir: true, ttl: 200, prevExist: true });
      await client.delete("/dir", { dir: true });
      await client.member.advance(1);
      assert.equal(await count(), before);
    });

    test("a rejected or zero-TTL write leaks no lease", async () => {
      const before = (await client.member.runUntilSettled(client.member.api.leaseLeases())).leases
        .length;
      await client.set("/x", { value: "1", ttl: 100 });
      await assert.rejects(client.set("/x", { value: "2", ttl: 100, prevExist: false }));
      await assert.rejects(client.set("/x/y", { value: "2", ttl: 100 }));
      await client.set("/gone", { value: "2", ttl: 0 });
      assert.deepEqual(await client.member.keys(), ["/x=1"]);
      assert.equal(
        (await client.member.runUntilSettled(client.member.api.leaseLeases())).leases.length,
        before + 1,
      );
    });
  });
});
