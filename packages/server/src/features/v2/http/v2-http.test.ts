import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { type ScriptedMember, createScriptedMember } from "../../../api/testing/scripted-member.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import { UNSLICED } from "../../../base/lib/sliced-text.ts";
import { ReadAdmission } from "../../../transport/rpc/memory/read-admission.ts";
import { RpcError } from "../../../transport/rpc/status.ts";
import { sendRaw, splitChunks } from "../../../transport/rpc/testing/read-framing.ts";
import { closeAfterTest } from "../../../testing/close-after-test.ts";
import type { EventSource } from "../route.ts";
import type { Tree, TreeResult } from "../tree.ts";
import { TreeError } from "../tree-error.ts";
import { createKeysRoute } from "./keys-route.ts";
import { StoreCounts } from "./store-counts.ts";
import { V2Http } from "./v2-http.ts";

const NODE = { key: "/a", value: "1", modifiedIndex: 8, createdIndex: 7 };
const SET: TreeResult = { action: "set", node: NODE, prevNode: NODE, index: 8 };

interface Fixture {
  readonly url: string;
  readonly http: V2Http;
  readonly counts: StoreCounts;
  readonly member: ScriptedMember;
}

async function serve(tree: Partial<Tree>, events?: EventSource): Promise<Fixture> {
  const counts = new StoreCounts();
  const member = createScriptedMember();
  const keys = createKeysRoute({
    getTree: () => tree as Tree,
    wait: async () => events!,
    raftIndex: () => 99,
    counts,
  });
  const http = new V2Http({
    member,
    authenticate: async () => member,
    slicerFor: () => UNSLICED,
    routes: new Map([["/v2/keys", keys]]),
    errorToStatus: (error) => RpcError.from(error),
    bodyBytesMax: 1000,
    clock: nodeClock,
    reads: new ReadAdmission({
      bytesMax: 1e9,
      readBytesMax: 1e9,
      clock: nodeClock,
      onRejection: assert.fail,
    }),
  });
  const server = createServer((request, response) => http.serve("", request, response));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closeAfterTest(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}/v2/keys`, http, counts, member };
}

const form = (method: string, body: string): RequestInit => ({
  method,
  body: new URLSearchParams(body),
});

test("a write responds like etcd, with the etcd index and the Raft index", async () => {
  const requests: unknown[] = [];
  const { url } = await serve({
    set: async (path, { value, ttl }) => {
      requests.push([path, value, ttl]);
      return SET;
    },
  });
  const result = await fetch(`${url}/a%20b?ttl=5`, form("PUT", "value=1"));
  assert.deepEqual(requests, [["/a b", "1", 5]]);
  assert.equal(result.status, 200);
  const names = [
    "content-type",
    "x-etcd-index",
    "x-raft-index",
    "x-raft-term",
    "x-etcd-cluster-id",
  ];
  assert.deepEqual(
    names.map((name) => result.headers.get(name)),
    ["application/json", "8", "99", "7", "cdf818194e3a8c32"],
  );
  const { index: _index, ...event } = SET;
  assert.equal(await result.text(), `${JSON.stringify(event)}\n`);
  const withoutValue = await fetch(`${url}/a?noValueOnSuccess=true`, form("PUT", "value=1"));
  assert.equal(await withoutValue.text(), '{"action":"set"}\n');
});

test("a client with credentials is not rejected when authentication is enabled concurrently", async () => {
  let attempts = 0;
  const { url, member } = await serve({
    set: async () => {
      attempts++;
      if (attempts > 1) return SET;
      Object.defineProperty(member, "isAuthEnabled", { value: true });
      throw EtcdError.from(EtcdErrors.userEmpty);
    },
  });
  const headers = { authorization: `Basic ${btoa("ann:pass")}` };
  assert.equal((await fetch(url, { ...form("PUT", "value=1"), headers })).status, 200);
});

test("a new node gets status 201, even when created by set", async () => {
  const { url } = await serve({
    set: async () => ({ action: "set", node: NODE, index: 8 }),
    createInOrder: async () => ({ action: "create", node: NODE, index: 8 }),
  });
  assert.equal((await fetch(url, { method: "PUT" })).status, 201);
  assert.equal((await fetch(url, { method: "POST" })).status, 201);
});

test("errors have a code, a message and a cause", async () => {
  const { url, counts } = await serve({
    get: async (path) => {
      if (path === "/none") throw new TreeError("keyNotFound", path, 12);
      throw EtcdError.from(path === "/secret" ? EtcdErrors.permissionDenied : EtcdErrors.noLeader);
    },
  });
  const get = async (path: string): Promise<unknown[]> => {
    const result = await fetch(url + path);
    return [result.status, result.headers.get("x-etcd-index"), await result.json()];
  };
  const missing = { errorCode: 100, message: "Key not found", cause: "/none", index: 12 };
  assert.deepEqual(await get("/none"), [404, "12", missing]);
  const message = "The request requires user authentication";
  const rejected = { errorCode: 110, message, cause: "Insufficient credentials", index: 0 };
  assert.deepEqual(await get("/secret"), [401, "0", rejected]);
  const failed = {
    errorCode: 300,
    message: "Raft Internal Error",
    cause: EtcdErrors.noLeader.message,
  };
  assert.deepEqual(await get("/a"), [500, "0", { ...failed, index: 0 }]);
  assert.deepEqual({ ...counts.toJSON() }, { ...new StoreCounts().toJSON(), getsFail: 3 });
});

test("unknown methods, unknown paths and oversized bodies are rejected without closing the connection", async () => {
  const { url } = await serve({ get: async () => SET });
  const patched = await fetch(url, { method: "PATCH" });
  const allowed = patched.headers.get("allow");
  assert.deepEqual([patched.status, allowed], [405, "HEAD,GET,PUT,POST,DELETE"]);
  assert.equal((await fetch(`${url}s`)).status, 404);
  const oversized = await fetch(url, form("PUT", `value=${"a".repeat(2000)}`));
  assert.deepEqual(
    [oversized.status, ((await oversized.json()) as { errorCode: number }).errorCode],
    [400, 210],
  );
  const head = await fetch(url, { method: "HEAD" });
  assert.deepEqual([head.status, await head.text()], [200, ""]);
});

/** An event source that the test controls. */
class ScriptedEvents implements EventSource {
  readonly closed = Promise.withResolvers<undefined>();
  readonly event = Promise.withResolvers<object>();

  async *[Symbol.asyncIterator](): AsyncGenerator<object> {
    const event = await Promise.race([this.event.promise, this.closed.promise]);
    if (event === undefined) return;
    yield event;
    await this.closed.promise;
  }

  close(): void {
    this.closed.resolve(undefined);
  }
}

test("a watch sends its headers immediately, streams events, and ends when the member stops", async () => {
  const events = new ScriptedEvents();
  const { url, http } = await serve({}, events);
  const result = await fetch(`${url}?wait=true&stream=true`);
  assert.deepEqual([result.status, result.headers.get("x-etcd-index")], [200, "42"]);
  const reader = result.body!.getReader();
  events.event.resolve({ action: "set" });
  assert.equal(Buffer.from((await reader.read()).value!).toString(), '{"action":"set"}\n');
  http.stop();
  assert.equal((await reader.read()).done, true);
});

test("a watch that starts while the member is stopping ends immediately", async () => {
  const { url, http } = await serve({}, new ScriptedEvents());
  http.stop();
  assert.equal(await (await fetch(`${url}?wait=true`)).text(), "");
});

test("a watch ends when its client disconnects", async () => {
  const events = new ScriptedEvents();
  const { url } = await serve({}, events);
  const client = new AbortController();
  await fetch(`${url}?wait=true`, { signal: client.signal });
  client.abort();
  await events.closed.promise;
});

test("a long value, a long listing and an event are each one chunk", async () => {
  const node = { ...NODE, value: "é".repeat(100_000) };
  const listing = { action: "get", node: { ...NODE, nodes: [node, node] } } as const;
  const events = {
    async *[Symbol.asyncIterator]() {
      yield* [NODE, NODE, node];
    },
    close: () => undefined,
  };
  const get: Tree["get"] = async (path, _options, memory) => {
    if (path === "/listing") memory?.reserve(0, 1_000_000);
    return { ...listing, index: 8 };
  };
  const port = Number(new URL((await serve({ get }, events)).url).port);
  for (const [target, messages] of [
    ["value", [listing]],
    ["listing", [listing]],
    ["a?wait=true&stream=true", [NODE, NODE, node]],
  ] as const) {
    const request = `GET /v2/keys/${target} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n`;
    const lines = messages.map((message) => `${JSON.stringify(message)}\n`);
    assert.deepEqual(splitChunks((await sendRaw(port, request))[1]), lines);
  }
});
