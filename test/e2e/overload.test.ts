/** A member with few file descriptors and little memory, and clients that want more of both. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { createConnection } from "node:net";
import { after, before, describe, test, type TestContext } from "node:test";
import { KV, type MethodDefinition, PutRequest, RangeRequest, RequestOp } from "@kvorum/proto";
import { grpcMessage } from "../../packages/server/src/rpc/testing/raw-client.ts";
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

function start<Request, Response>(
  session: ClientHttp2Session,
  { path, requestType }: MethodDefinition<Request, Response>,
  request: Partial<Request>,
): ClientHttp2Stream {
  return session
    .request({ ":method": "POST", ":path": path, "content-type": "application/grpc" })
    .on("error", () => undefined)
    .end(grpcMessage(requestType.encode(requestType.create(request))));
}

/** Reads a call that must succeed, and returns the length of its response. */
async function read(stream: ClientHttp2Stream): Promise<number> {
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
    const flags = { "listen-metrics-urls": `http://127.0.0.1:${metricsPort}` };
    cluster = await Cluster.create({ size: 1, kind: "kvorum", flags });
    member = cluster.member(0);
    member.command = ["prlimit", `--nofile=${OPEN_FILES}`, ...member.command];
    // Stands in for a cgroup, which a test cannot create without privileges.
    member.env["NODE_OPTIONS"] =
      `--import=data:text/javascript,process.constrainedMemory=()=>${MEMORY_BYTES}`;
    await member.start();
    for (let key = 0; key < KEYS; key++) await cluster.clientOf(member).put(`k${key}`).value(VALUE);
  });
  after(() => cluster.dispose());

  function open(t: TestContext): ClientHttp2Session {
    const session = connect(member.clientUrl, { maxSessionMemory: 1000 });
    t.after(() => session.destroy());
    return session;
  }

  async function metric(name: string): Promise<number> {
    const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
    return Number(text.split(`\nkvorum_${name} `)[1]?.split("\n")[0]);
  }

  const released = () =>
    waitFor(async () => (await metric("read_memory_bytes")) === 0, "the release of all memory");

  const lists: Record<string, (session: ClientHttp2Session) => ClientHttp2Stream> = {
    Range: (session) => start(session, KV.range, LIST),
    RangeStream: (session) => start(session, KV.rangeStream, LIST),
    "read-only Txn": (session) => start(session, KV.txn, { success: [LIST_OP] }),
    "writing Txn": (session) =>
      start(session, KV.txn, { success: [RequestOp.create({ requestPut: PUT }), LIST_OP] }),
  };
  for (const [name, list] of Object.entries(lists)) {
    test(`${name}: lists above the budget queue, small requests pass, and all succeed`, async (t) => {
      const session = open(t);
      const streams = Array.from({ length: 8 }, () => list(session));
      await waitFor(async () => (await metric("reads_queued")) > 0, "queued reads");
      assert.ok((await metric("read_memory_bytes")) <= MEMORY_BYTES / 8);
      await read(start(session, KV.put, PUT));
      await read(start(session, KV.range, { key: Buffer.from("k1") }));
      await read(start(session, KV.range, { key: PUT.key, rangeEnd: Buffer.from("b") }));
      const lengths = await Promise.all(streams.map(read));
      for (const bytes of lengths) assert.ok(bytes > KEYS * VALUE.length);
      await released();
    });
  }

  test("JSON: a list waits for memory until unread responses are canceled", async (t) => {
    const unread = Array.from({ length: 4 }, () => start(open(t), KV.range, LIST));
    await Promise.all(unread.map((stream) => once(stream, "response")));
    const body = JSON.stringify({ key: btoa("k"), range_end: btoa("l") });
    const response = await fetch(`${member.clientUrl}/v3/kv/range`, { method: "POST", body });
    const { kvs, count } = (await response.json()) as { kvs: { value: string }[]; count: string };
    assert.equal(count, String(KEYS));
    assert.equal(kvs.filter(({ value }) => value === VALUE.toString("base64")).length, KEYS);
    assert.ok((await metric('overload_rejections_total{reason="unread_response"}')) > 0);
    await member.waitForLog("does not read the response");
    for (const stream of unread) stream.destroy();
    await released();
  });

  test("connections leak on every port: established and new clients are served", async (t) => {
    const established = open(t);
    await read(start(established, KV.put, PUT));
    const ports = { client: member.clientPort, peer: member.peerPort, metrics: metricsPort };
    for (const port of Object.values(ports)) {
      for (let count = 0; count < OPEN_FILES; count++) {
        const socket = createConnection(port, "127.0.0.1").on("error", () => undefined);
        t.after(() => socket.destroy());
        const isSilent = count % 2 === 0;
        if (!isSilent) socket.write("GET /version HTTP/1.1\r\nhost: localhost\r\n\r\n");
        await once(socket, isSilent ? "connect" : "data");
      }
    }
    await read(start(established, KV.put, PUT));
    await read(start(open(t), KV.put, PUT));
    for (const name of Object.keys(ports)) {
      assert.ok((await metric(`overload_rejections_total{reason="${name}_connections"}`)) > 0);
      await member.waitForLog(`${name}_connections`);
    }
  });
});
