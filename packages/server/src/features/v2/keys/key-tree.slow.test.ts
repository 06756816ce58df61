import assert from "node:assert/strict";
import { beforeEach, describe, test } from "node:test";
import { putOp, toPutRequest, TxnRequest } from "@kvorum/proto";
import { isTreeError, TreeClient } from "../testing/tree-client.ts";

describe("the v2 tree over v3 keys", () => {
  let client: TreeClient;

  beforeEach(async () => {
    client = await TreeClient.start();
  });

  describe("files", () => {
    test("a file can be set, read and deleted", async () => {
      const created = await client.set("/greeting", { value: "hello" });
      const { index } = created;
      const hello = { key: "/greeting", value: "hello", modifiedIndex: index, createdIndex: index };
      assert.deepEqual(created, { action: "set", node: hello, index });
      assert.deepEqual(await client.get("greeting/"), { action: "get", node: hello, index });
      const bye = { ...hello, value: "bye", modifiedIndex: index + 1 };
      assert.deepEqual(await client.set("/greeting", { value: "bye" }), {
        action: "set",
        node: bye,
        prevNode: hello,
        index: index + 1,
      });
      assert.deepEqual(await client.delete("/greeting"), {
        action: "delete",
        node: { key: "/greeting", modifiedIndex: index + 2, createdIndex: index },
        prevNode: bye,
        index: index + 2,
      });
      await assert.rejects(client.get("/greeting"), isTreeError(100, "/greeting"));
    });

    test("a file is a v3 key, with or without the leading slash", async () => {
      await client.member.put("greeting", "hello");
      await client.member.put("app/x", "1");
      assert.equal(await client.list("/greeting"), "/greeting=hello");
      await client.set("/greeting", { value: "bye" });
      await client.set("/app/y", { value: "2" });
      assert.deepEqual(await client.member.keys(), ["/app/y=2", "app/x=1", "greeting=bye"]);
      assert.equal(await client.list("/", true), "/[/app/[/app/x=1 /app/y=2] /greeting=bye]");
      await client.member.put("/greeting", "hidden no more");
      assert.equal(await client.list("/greeting"), "/greeting=hidden no more");
    });
  });

  describe("conditions", () => {
    const newValue = { value: "new" };

    test("prevExist restricts a set to a create or an update", async () => {
      await assert.rejects(
        client.set("/x", { ...newValue, prevExist: true }),
        isTreeError(100, "/x"),
      );
      assert.equal((await client.set("/x", { value: "old", prevExist: false })).action, "create");
      await assert.rejects(
        client.set("/x", { ...newValue, prevExist: false }),
        isTreeError(105, "/x"),
      );
      const updated = await client.set("/x", { ...newValue, prevExist: true });
      assert.deepEqual([updated.action, updated.prevNode?.value], ["update", "old"]);
    });

    test("prevValue and prevIndex must match the file", async () => {
      const { index } = await client.set("/x", { value: "old" });
      const wrong = { prevValue: "older", prevIndex: index + 1 };
      const cause = `[older != old] [${index + 1} != ${index}]`;
      await assert.rejects(client.set("/x", { ...newValue, ...wrong }), isTreeError(101, cause));
      await assert.rejects(
        client.delete("/x", { prevValue: "older" }),
        isTreeError(101, "[older != old]"),
      );
      const swapped = await client.set("/x", { ...newValue, prevValue: "old", prevIndex: index });
      assert.deepEqual([swapped.action, swapped.node.value], ["compareAndSwap", "new"]);
      const removed = await client.delete("/x", { prevIndex: swapped.index });
      assert.deepEqual([removed.action, removed.prevNode?.value], ["compareAndDelete", "new"]);
      await assert.rejects(client.delete("/x", { prevValue: "new" }), isTreeError(100, "/x"));
    });
  });

  describe("directories", () => {
    test("a directory is created implicitly and remains after its last key is deleted", async () => {
      await client.set("/app/db/host", { value: "a" });
      await client.set("/app/name", { value: "b" });
      assert.deepEqual(await client.member.keys(), ["/app/db/host=a", "/app/name=b"]);
      assert.equal(await client.list("/app"), "/app/[/app/db/[] /app/name=b]");
      await client.delete("/app/db/host");
      assert.deepEqual(await client.member.keys(), ["/app/db/=", "/app/name=b"]);
      assert.equal(await client.list("/", true), "/[/app/[/app/db/[] /app/name=b]]");
    });

    test("a directory can be deleted if it is empty, or recursively", async () => {
      const created = await client.set("/app", { dir: true });
      assert.deepEqual(created.node, {
        key: "/app",
        dir: true,
        modifiedIndex: created.index,
        createdIndex: created.index,
      });
      await assert.rejects(client.delete("/app"), isTreeError(102, "/app"));
      await client.set("/app/x", { value: "1" });
      await client.member.put("app/y", "2");
      await assert.rejects(client.delete("/app", { dir: true }), isTreeError(108, "/app"));
      const removed = await client.delete("/app", { recursive: true });
      assert.deepEqual([removed.node.dir, removed.prevNode?.dir], [true, true]);
      assert.deepEqual(await client.member.keys(), []);
      await client.set("/app", { dir: true });
      await client.delete("/app", { dir: true });
      await assert.rejects(client.get("/app/x"), isTreeError(100, "/app"));
    });

    test("a directory cannot be used as a file, nor a file as a directory", async () => {
      await client.set("/text", { value: "1" });
      await client.set("/dir/x", { value: "1" });
      await assert.rejects(client.set("/dir", { value: "1" }), isTreeError(102, "/dir"));
      await assert.rejects(client.set("/dir", { dir: true }), isTreeError(102, "/dir"));
      await assert.rejects(
        client.set("/dir", { dir: true, prevExist: false }),
        isTreeError(105, "/dir"),
      );
      await assert.rejects(client.set("/text/a/b", { value: "1" }), isTreeError(104, "/text"));
      await assert.rejects(client.get("/text/a/b"), isTreeError(104, "/text"));
      await assert.rejects(client.set("/", { value: "1" }), isTreeError(107, "/"));
      await assert.rejects(client.delete("/", { recursive: true }), isTreeError(107, "/"));
      const replaced = await client.set("/text", { dir: true });
      assert.deepEqual([replaced.node.dir, replaced.prevNode?.value], [true, "1"]);
      assert.deepEqual(await client.member.keys(), ["/dir/x=1", "/text/="]);
    });

    test("a listing omits hidden names, invalid paths and files shadowed by a directory", async () => {
      for (const key of ["/app", "/app/x", "/app/_x", "/app//y", "/app/../z", "//"]) {
        await client.member.put(key, "1");
      }
      assert.equal(await client.list("/", true), "/[/app/[/app/x=1]]");
      assert.equal(await client.list("/app/_x"), "/app/_x=1");
      await client.set("/app/w", { value: "2" });
      assert.equal(await client.list("/app"), "/app/[/app/w=2 /app/x=1]");
    });

    test("a path of 40 levels is accepted, and one of 60 is rejected", async () => {
      await client.set("/a".repeat(40), { value: "1" });
      const deep = client.set("/b".repeat(60), { value: "1" });
      await assert.rejects(deep, isTreeError(209, "the path is too deep"));
    });

    test("children are listed in name order", async () => {
      for (const key of ["/a/x", "/a-b", "/a.b", "/a0"]) await client.set(key, { value: "1" });
      assert.equal(await client.list("/"), "/[/a/[] /a-b=1 /a.b=1 /a0=1]");
    });
  });

  describe("large directories", () => {
    /** Writes `count` keys under a path, as a v3 client. */
    async function fill(path: string, count: number): Promise<void> {
      for (let index = 0; index < count; index += 100) {
        const ops = Array.from({ length: 100 }, (_none, i) => putOp(`${path}/${index + i}`, "1"));
        await client.member.runUntilSettled(
          client.member.api.txn(TxnRequest.create({ success: ops })),
        );
      }
    }

    test("a non-recursive listing does not read the contents of subdirectories", async () => {
      for (const name of ["a", "b"]) await fill(`/dir/${name}`, 1000);
      let keysRead = 0;
      const countingClient = client.withOverrides({
        range: async (request) => {
          const response = await client.member.api.range(request);
          keysRead += response.kvs.length;
          return response;
        },
      });
      assert.equal(await countingClient.list("/dir"), "/dir/[/dir/a/[] /dir/b/[]]");
      assert.ok(keysRead < 100, `${keysRead} keys were read`);
      const all = await client.get("/", { recursive: true });
      assert.equal(all.node.nodes?.[0]?.nodes?.[0]?.nodes?.length, 1000);
    });

    test("a recursive delete is one transaction, so that a protected prefix sees all of it", async () => {
      await fill("/top/dir", 2100);
      let requests = 0;
      const countingClient = client.withOverrides({
        txn: (request) => {
          requests++;
          return client.member.api.txn(request);
        },
      });
      const { node, index } = await countingClient.delete("/top/dir", { recursive: true });
      assert.deepEqual([node.modifiedIndex, requests], [index, 1]);
      assert.deepEqual(await client.member.keys(), ["/top/="]);
    });

    test("a TTL change is rejected, because it would block the member", async () => {
      await fill("/dir", 10_100);
      const limited = client.set("/dir", { dir: true, prevExist: true, ttl: 10 });
      await assert.rejects(
        limited,
        isTreeError(209, "ttl of /dir, which has more than 10000 keys"),
      );
    });
  });

  describe("concurrent changes", () => {
    test("only one of many concurrent creates succeeds", async () => {
      const options = { dir: false, refresh: false, prevExist: false };
      const attempts = ["a", "b", "c"].map((value) => client.tree.set("/x", { ...options, value }));
      const results = await client.member.runUntilSettled(Promise.allSettled(attempts));
      assert.equal(results.filter(({ status }) => status === "fulfilled").length, 1);
    });

    test("concurrent sets of the same file take one transaction each", async () => {
      const { node: first } = await client.set("/x", { value: "0" });
      let transactions = 0;
      const countingClient = client.withOverrides({
        txn: (request) => {
          transactions++;
          return client.member.api.txn(request);
        },
      });
      const set = (value: string) =>
        countingClient.tree.set("/x", { dir: false, refresh: false, value });
      const outcomes = await client.member.runUntilSettled(
        Promise.all(["1", "2", "3", "4"].map(set)),
      );
      assert.equal(transactions, 4);
      const inOrder = outcomes.toSorted((a, b) => a.index - b.index);
      for (const [index, { node, prevNode }] of inOrder.entries()) {
        const before = inOrder[index - 1]?.node ?? first;
        assert.deepEqual([prevNode, node.createdIndex], [before, first.createdIndex]);
      }
    });

    test("an interleaved write from a v3 client is detected", async () => {
      await client.set("/x", { value: "old" });
      const { api } = client.member;
      let interleavedValue: string | undefined = "1";
      const racingClient = client.withOverrides({
        txn: async (request) => {
          const value = interleavedValue;
          interleavedValue = undefined;
          if (value !== undefined) await api.put(toPutRequest({ key: "/x", value }));
          return api.txn(request);
        },
      });
      const swapped = racingClient.set("/x", { value: "new", prevValue: "old" });
      await assert.rejects(swapped, isTreeError(101, "[old != 1]"));
      interleavedValue = "2";
      assert.equal((await racingClient.set("/x", { value: "new" })).prevNode?.value, "2");
    });
  });
});
