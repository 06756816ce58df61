/** Tests a member with few file descriptors and little memory, under clients that demand more of both. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { after, before, describe, test, type TestContext } from "node:test";
import { createClient, getOp, prefixRange } from "@kvorum/client";
import {
  History,
  KV,
  Maintenance,
  type MethodDefinition,
  PutRequest,
  RangeRequest,
  RequestOp,
} from "@kvorum/proto";
import { grpcMessage } from "../../packages/server/src/transport/rpc/testing/raw-client.ts";
import { Cluster } from "../harness/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";

const OPEN_FILES = 256;
const MEMORY_BYTES = 256 * 1024 * 1024;
const KEYS = 50;
const VALUE = Buffer.alloc(100_000, "v");
const LIST = RangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l") });
const PUT = PutRequest.create({ key: Buffer.from("a"), value: Buffer.from("small") });
const LIST_OP = RequestOp.create({ requestRange: LIST });

function startCall<Request, Response>(
  session: ClientHttp2Session,
  { path, requestType }: MethodDefinition<Request, Response>,
  request: Partial<Request>,
): ClientHttp2Stream {
  return session
    .request({ ":method": "POST", ":path": path, "content-type": "application/grpc" })
    .on("error", () => undefined)
    .end(grpcMessage(requestType.encode(requestType.create(request))));
}

/** Reads the response of a call that must succeed, and returns its length. */
async function readResponse(stream: ClientHttp2Stream): Promise<number> {
  let status: unknown;
  let bytes = 0;
  stream.on("trailers", (trailers) => (status = trailers["grpc-status"]));
  for await (const chunk of stream) bytes += (chunk as Buffer).length;
  assert.equal(status, "0");
  return bytes;
}

describe("overload", { skip: process.platform !== "linux" && "needs prlimit" }, () => {
  let cluster: Cluster;
  let member: Member;
  let metricsPort = 0;

  before(async () => {
    [metricsPort = 0] = await freePorts(1);
    const flags = {
      "listen-metrics-urls": `http://127.0.0.1:${metricsPort}`,
      "enable-v2": "true",
      // Extends the request timeout. On a slow host, a burst would otherwise expire in the proposal queue.
      "election-timeout": "30000",
    };
    cluster = await Cluster.create({ size: 1, kind: "kvorum", flags });
    member = cluster.member(0);
    member.command = ["prlimit", `--nofile=${OPEN_FILES}`, ...member.command];
    // Simulates a cgroup memory limit, which a test cannot set without privileges.
    member.env["NODE_OPTIONS"] =
      `--import=data:text/javascript,process.constrainedMemory=()=>${MEMORY_BYTES}`;
    await member.start();
    for (let key = 0; key < KEYS; key++) await cluster.clientOf(member).put(`k${key}`).value(VALUE);
  });
  after(() => cluster.dispose());

  function openSession(t: TestContext): ClientHttp2Session {
    const session = connect(member.clientUrl, { maxSessionMemory: 1000 });
    t.after(() => session.destroy());
    return session;
  }

  async function readMetric(name: string): Promise<number> {
    const page = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
    return Number(page.split(`\nkvorum_${name} `)[1]?.split("\n")[0]);
  }

  function http1(t: TestContext, path: string, options = {}): ClientRequest {
    const clientRequest = httpRequest(member.clientUrl + path, { agent: false, ...options });
    t.after(() => clientRequest.destroy());
    return clientRequest.on("error", () => undefined);
  }

  const waitForResponse = async (clientRequest: ClientRequest) =>
    (await once(clientRequest, "response"))[0] as IncomingMessage;
  const countRejections = (reason: string) =>
    readMetric(`overload_rejections_total{reason="${reason}"}`);
  const waitForQueuedReads = () =>
    waitFor(async () => (await readMetric("reads_queued")) > 0, "queued calls");
  const waitForMemoryRelease = () =>
    waitFor(
      async () => (await readMetric("read_memory_bytes")) === 0,
      "all read memory to be released",
    );

  const largeReads: Record<string, (session: ClientHttp2Session) => ClientHttp2Stream> = {
    Range: (session) => startCall(session, KV.range, LIST),
    RangeStream: (session) => startCall(session, KV.rangeStream, LIST),
    "read-only Txn": (session) => startCall(session, KV.txn, { success: [LIST_OP] }),
    "writing Txn": (session) =>
      startCall(session, KV.txn, { success: [RequestOp.create({ requestPut: PUT }), LIST_OP] }),
    "history at a revision": (session) => startCall(session, History.rangeAt, LIST),
    "history of changes": (session) => startCall(session, History.changes, LIST),
    Snapshot: (session) => startCall(session, Maintenance.snapshot, {}),
  };
  for (const [name, list] of Object.entries(largeReads)) {
    test(`${name}: large reads over the memory budget are queued, small requests proceed, and all succeed`, async (t) => {
      const session = openSession(t);
      const streams = Array.from({ length: 8 }, () => list(session));
      await waitForQueuedReads();
      assert.ok((await readMetric("read_memory_bytes")) <= MEMORY_BYTES / 8);
      await readResponse(startCall(session, KV.put, PUT));
      await readResponse(startCall(session, KV.range, { key: Buffer.from("k1") }));
      await readResponse(
        startCall(session, KV.range, { key: PUT.key, rangeEnd: Buffer.from("b") }),
      );
      const lengths = await Promise.all(streams.map(readResponse));
      for (const bytes of lengths) assert.ok(bytes > KEYS * VALUE.length);
      await waitForMemoryRelease();
    });
  }

  test("JSON: a list waits for memory until unread responses are canceled", async (t) => {
    // Fewer would leave the member enough spare memory for the list to pass them.
    const unread = Array.from({ length: 9 }, () => startCall(openSession(t), KV.range, LIST));
    await Promise.all(unread.map((stream) => once(stream, "response")));
    const body = JSON.stringify({ key: btoa("k"), range_end: btoa("l") });
    const response = await fetch(`${member.clientUrl}/v3/kv/range`, { method: "POST", body });
    const { kvs, count } = (await response.json()) as { kvs: { value: string }[]; count: string };
    assert.equal(count, String(KEYS));
    assert.equal(kvs.filter(({ value }) => value === VALUE.toString("base64")).length, KEYS);
    assert.ok((await countRejections("unread_response")) > 0);
    await member.waitForLog("is not reading the response");
    for (const stream of unread) stream.destroy();
    await waitForMemoryRelease();
  });

  test("v2: listings queue for memory, and all arrive complete", async (t) => {
    const unread = startCall(openSession(t), KV.range, { ...LIST, sortOrder: 2 });
    await once(unread, "response");
    const responses = Array.from({ length: 6 }, async () =>
      text(await waitForResponse(http1(t, "/v2/keys/?recursive=true").end())),
    );
    await waitForQueuedReads();
    await readResponse(startCall(openSession(t), KV.put, PUT));
    unread.destroy();
    for (const body of await Promise.all(responses)) {
      const listing = JSON.parse(body) as { node: { nodes: { value: string }[] } };
      assert.equal(body, `${JSON.stringify(listing)}\n`);
      assert.equal(
        listing.node.nodes.filter(({ value }) => value === VALUE.toString()).length,
        KEYS,
      );
    }
    await waitForMemoryRelease();
  });

  test("JSON: a large body waits for memory until stalled uploads are canceled", async (t) => {
    const body = JSON.stringify({ key: btoa("upload"), value: btoa("x".repeat(1_000_000)) });
    const headers = { "content-length": body.length };
    const put = () => http1(t, "/v3/kv/put", { method: "POST", headers });
    const before = await countRejections("unread_response");
    for (let count = 0; count < 16; count++) put().write(body.slice(0, 100));
    await waitForQueuedReads();
    await readResponse(startCall(openSession(t), KV.put, PUT));
    assert.equal((await waitForResponse(put().end(body))).statusCode, 200);
    assert.ok((await countRejections("unread_response")) > before);
  });

  test("JSON: an oversized body is rejected, with or without a declared length", async (t) => {
    const body = Buffer.from(JSON.stringify({ key: btoa("a"), value: "A".repeat(6_000_000) }));
    const chunked = http1(t, "/v3/kv/put", { method: "POST" });
    chunked.write(body.subarray(0, 100));
    const withLength = http1(t, "/v3/kv/put", { method: "POST" }).end(body);
    assert.equal((await waitForResponse(withLength)).statusCode, 429);
    assert.equal((await waitForResponse(chunked.end(body.subarray(100)))).statusCode, 429);
    await readResponse(startCall(openSession(t), KV.put, PUT));
  });

  test("JSON: a watch with a large request body stays open when later uploads need memory", async (t) => {
    const create = JSON.stringify({ create_request: { key: btoa("watched") } });
    const body = create + " ".repeat(3_000_000);
    const watches: IncomingMessage[] = [];
    for (let count = 0; count < 4; count++) {
      watches.push(await waitForResponse(http1(t, "/v3/watch", { method: "POST" }).end(body)));
    }
    await readResponse(startCall(openSession(t), KV.put, { ...PUT, key: Buffer.from("watched") }));
    for (const watch of watches) {
      let lines = "";
      watch.on("data", (chunk) => (lines += chunk)).on("error", () => undefined);
      await waitFor(() => lines.includes('"events"'), "the event");
    }
  });

  test("v2: a value is counted once, regardless of directory depth", async (t) => {
    const key = Buffer.from(`/deep${"/d".repeat(100)}`);
    await readResponse(
      startCall(openSession(t), KV.put, { key, value: Buffer.alloc(1_000_000, "v") }),
    );
    const response = await waitForResponse(http1(t, "/v2/keys/deep?recursive=true").end());
    assert.equal(response.statusCode, 200);
    assert.ok((await text(response)).includes("v".repeat(1_000_000)));
  });

  test("a burst of large puts over the budget is throttled by flow control, and all succeed", async (t) => {
    const sessions = Array.from({ length: 12 }, () => openSession(t));
    const put = { key: Buffer.from("burst"), value: Buffer.alloc(1_000_000) };
    const burst = (session: ClientHttp2Session) =>
      Array.from({ length: 16 }, () => readResponse(startCall(session, KV.put, put)));
    await Promise.all(sessions.flatMap(burst));
    assert.equal(await countRejections("connection_limits"), 0);
  });

  test("JSON: unread watches are closed when their memory is needed", async (t) => {
    const before = await countRejections("unread_response");
    const session = openSession(t);
    const value = Buffer.alloc(1_500_000);
    // Watchers of the same key would share one copy of its events.
    const keys = Array.from({ length: 32 }, (_none, i) => `w/${i}`);
    for (const key of keys) {
      const watch = http1(t, "/v3/watch", { method: "POST" });
      watch.write(JSON.stringify({ create_request: { key: btoa(key), prev_kv: true } }));
      (await waitForResponse(watch)).on("error", () => undefined);
    }
    const overwrite = async (): Promise<boolean> => {
      for (const key of keys) {
        await readResponse(startCall(session, KV.put, { key: Buffer.from(key), value }));
      }
      return (await countRejections("unread_response")) > before;
    };
    await waitFor(overwrite, "closed watches");
    await readResponse(
      startCall(session, KV.deleteRange, { key: Buffer.from("w/"), rangeEnd: Buffer.from("w0") }),
    );
    await readResponse(startCall(openSession(t), KV.put, PUT));
  });

  test("a read that would exhaust memory is rejected, and its transaction has no effect", async (t) => {
    const client = createClient({ endpoints: [member.clientUrl], commandTimeoutMs: 60_000 });
    t.after(() => client.close());
    const tooLarge = /needs more than \d+ MiB.*read the keys in pages/;
    const put = RequestOp.create({ requestPut: { ...PUT, key: Buffer.from("refused") } });
    const ranges = Array.from({ length: 30 }, () => LIST_OP);
    await assert.rejects(client.kv.txn({ success: ranges }), tooLarge);
    await assert.rejects(client.kv.txn({ success: [put, ...ranges] }), tooLarge);
    assert.equal((await client.kv.range({ key: "refused" })).count, 0);

    const value = Buffer.alloc(1_000_000, "v");
    for (let key = 0; key < 140; key++) await client.kv.put({ key: `large/${key}`, value });
    await assert.rejects(client.kv.range(prefixRange("large/")), tooLarge);
    assert.match(await (await fetch(`${member.clientUrl}/v2/keys/large`)).text(), tooLarge);
    assert.equal(await countRejections("read_too_large"), 4);
    assert.equal((await client.kv.range({ ...prefixRange("large/"), limit: 20 })).kvs.length, 20);
    await waitForMemoryRelease();
  });

  test("a few large values among small ones do not cause a read to be rejected", async (t) => {
    const client = createClient({ endpoints: [member.clientUrl], commandTimeoutMs: 60_000 });
    t.after(() => client.close());
    const keys = Array.from({ length: 1600 }, (_, index) => `skewed/${1000 + index}`);
    // The member extrapolates from the first two values and every hundredth value.
    const isLarge = (index: number): boolean => index < 2 || index % 100 === 50;
    await Promise.all(
      keys.map((key, index) =>
        client.kv.put({ key, value: Buffer.alloc(isLarge(index) ? 200_000 : 1) }),
      ),
    );
    const range = prefixRange("skewed/");
    assert.equal((await client.kv.range(range)).kvs.length, keys.length);
    const { responses } = await client.txn().success(getOp(range)).commit();
    assert.equal(responses[0]?.responseRange?.kvs.length, keys.length);
  });

  test("with leaked connections on every port, existing and new clients are still served", async (t) => {
    const established = openSession(t);
    await readResponse(startCall(established, KV.put, PUT));
    const ports = { client: member.clientPort, peer: member.peerPort, metrics: metricsPort };
    for (const port of Object.values(ports)) {
      for (let count = 0; count < OPEN_FILES; count++) {
        const socket = createConnection(port, "127.0.0.1").on("error", () => undefined);
        t.after(() => socket.destroy());
        const isIdle = count % 2 === 0;
        if (!isIdle) socket.write("GET /version HTTP/1.1\r\nhost: localhost\r\n\r\n");
        await once(socket, isIdle ? "connect" : "data");
      }
    }
    await readResponse(startCall(established, KV.put, PUT));
    await readResponse(startCall(openSession(t), KV.put, PUT));
    for (const name of Object.keys(ports)) {
      assert.ok((await countRejections(`${name}_connections`)) > 0);
      await member.waitForLog(`${name}_connections`);
    }
  });
});
