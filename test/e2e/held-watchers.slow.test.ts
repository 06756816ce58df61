/**
 * A member that cannot serve a watcher yet holds it, or ends its empty stream with Unavailable. etcd's grpc-proxy passes on
 * no other refusal.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { type TestContext, test } from "node:test";
import { createClient } from "@kvorum/client";
import { GrpcCode, WatchRequest, WatchResponse } from "@kvorum/proto";
import { openWatchStream, watchFrame } from "../growth/watch-frames.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

const WAIT = { timeoutMs: 90_000, intervalMs: 10 };

async function setUp(t: TestContext) {
  const cluster = await Cluster.create({ size: 1, flags: { "memory-limit": "128MiB" } });
  t.after(() => cluster.dispose());
  await cluster.startAll();
  const { endpoint, clientUrl } = cluster.member(0);
  const client = createClient({ endpoints: [endpoint], commandTimeoutMs: 60_000 });
  t.after(() => client.close());
  const metric = async (name: string): Promise<number> => {
    const lines = (await (await fetch(`${clientUrl}/metrics`)).text()).split("\n");
    return Number(lines.find((line) => line.startsWith(name))!.split(" ")[1]);
  };
  return {
    client,
    clientUrl,
    metric,
    ctl: kvorumctl(endpoint),
    watch: () => openStream(t, clientUrl),
  };
}

function openStream(t: TestContext, clientUrl: string) {
  const session = connect(clientUrl).on("error", () => undefined);
  t.after(() => session.destroy());
  const stream = openWatchStream(session).on("error", () => undefined);
  const responses: WatchResponse[] = [];
  let unread = Buffer.alloc(0);
  stream.on("data", (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
      const end = 5 + unread.readUInt32BE(1);
      responses.push(WatchResponse.decode(unread.subarray(5, end)));
      unread = unread.subarray(end);
    }
  });
  const cancel = (watchId: number): void => {
    const message = WatchRequest.encode(WatchRequest.create({ cancelRequest: { watchId } }));
    stream.write(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
  };
  /** Resolves to the watcher's first responses, as `created@REVISION`, `canceled` or the revisions of events. */
  const read = async (id: number, count: number): Promise<string[]> => {
    const list = (): string[] =>
      responses
        .filter(({ watchId }) => watchId === id)
        .flatMap(({ created, canceled, header, events }) => {
          if (canceled) return ["canceled"];
          return created
            ? [`created@${header!.revision}`]
            : events.map(({ kv }) => `${kv!.modRevision}`);
        });
    await waitFor(() => list().length >= count, `responses to watcher ${id}`, WAIT);
    return list();
  };
  return {
    stream,
    responses,
    cancel,
    read,
    create: (key: string) => stream.write(watchFrame(key)),
  };
}

test("a watcher waits for memory with its events, while its stream serves the others", async (t) => {
  const { client, metric, watch } = await setUp(t);
  const shared = watch();
  const isHeld = async () => (await metric('kvorum_memory_rejections_total{request="watch"}')) > 0;
  let id = 0;
  shared.create("old");
  do {
    shared.create("k".repeat(200_000));
    id++;
    await waitFor(async () => shared.responses.length > id || isHeld(), "a response", WAIT);
  } while (shared.responses.length > id);
  shared.create("new");
  shared.create("dropped");
  shared.cancel(id + 2);
  shared.cancel(1);
  await shared.read(1, 2);
  for (const key of ["new", "old", "new"]) await client.kv.put({ key });
  await client.kv.compact({ revision: 4 });
  assert.deepEqual(await shared.read(0, 2), ["created@1", "3"]);
  for (let leaked = 2; leaked <= id; leaked++) shared.cancel(leaked);
  assert.deepEqual(await shared.read(id + 1, 3), ["created@1", "2", "4"]);
  assert.deepEqual(await shared.read(id + 2, 2), ["created@1", "canceled"]);
  assert.ok(shared.responses.every(({ created, canceled }) => !(created && canceled)));
});

test("a watcher over a limit waits with its events, and a block ends its stream", async (t) => {
  const { client, clientUrl, ctl, metric, watch } = await setUp(t);
  await client.kv.put({ key: "/a/first" });
  await ctl.out("limit", "set", "prefix", "/a/", "--requests", "1");
  await ctl.out("limit", "set", "prefix", "/a/free", "--exempt");
  const shared = watch();
  shared.create("/a/free");
  await shared.read(0, 1);
  const count = 4;
  for (let i = 0; i < count; i++) shared.stream.write(watchFrame("/a/", "/a0"));
  await waitFor(
    async () => (await metric("etcd_debugging_mvcc_watcher_total")) > count,
    "watchers",
    WAIT,
  );
  for (let i = 0; i < 2; i++) await client.kv.put({ key: "/a/free" });
  await client.kv.compact({ revision: 4 });
  assert.deepEqual(await shared.read(0, 3), ["created@2", "3", "4"]);
  assert.deepEqual(await shared.read(count, 3), ["created@2", "3", "4"]);

  await ctl.out("block", "set", "address", new URL(clientUrl).hostname, "--for", "1m");
  const blocked = watch();
  blocked.create("a");
  const [trailers] = (await once(blocked.stream, "trailers")) as [Record<string, string>];
  assert.deepEqual(
    [Number(trailers["grpc-status"]), blocked.responses],
    [GrpcCode.Unavailable, []],
  );
  await assert.rejects(client.watch({ key: "a" }).next(), /too many requests/);
  const body = JSON.stringify({ create_request: { key: "YQ==" } });
  const json = await fetch(`${clientUrl}/v3/watch`, { method: "POST", body });
  assert.match(await json.text(), /too many requests/);
});
