import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import * as rpc from "@kvorum/proto";
import {
  type AttemptMessage,
  type CallMessage,
  type ClientOptions,
  type ConnectionMessage,
  createClient,
  passwordToken,
} from "../index.ts";
import { ScriptedServer, toStatus } from "../testing/scripted-server.ts";

const { EtcdErrors } = rpc;

function listen<Message>(t: TestContext, name: string, onMessage?: () => void): Message[] {
  const messages: Message[] = [];
  const listener = (message: unknown): void => {
    messages.push(message as Message);
    onMessage?.();
  };
  subscribe(name, listener);
  t.after(() => unsubscribe(name, listener));
  return messages;
}

async function setUp(t: TestContext, server: ScriptedServer, options?: Partial<ClientOptions>) {
  await server.start();
  const client = createClient({ endpoints: [server.endpoint], ...options });
  t.after(() => {
    client.close();
    server.stop();
  });
  const calls = listen<CallMessage>(t, "tracing:kvorum:call:asyncEnd");
  const attempts = listen<AttemptMessage>(t, "kvorum:attempt");
  const summarize = () =>
    calls.map(
      (call) => `${call.method.split("/")[2]} ${call.kind} ${call.attempts} ${call.outcome}`,
    );
  return { client, calls, attempts, summarize };
}

test("a call reports its attempts and its outcome, and no secret", async (t) => {
  let reads = 0;
  const kvs = [rpc.KeyValue.create({ value: Buffer.from("hidden") })];
  const server = new ScriptedServer()
    .unary(rpc.Auth.authenticate, () => rpc.AuthenticateResponse.create({ token: "hidden" }))
    .unary(rpc.KV.range, () => {
      if (reads++ === 0) throw toStatus(EtcdErrors.leaderChanged);
      return rpc.RangeResponse.create({ kvs });
    })
    .unary(rpc.KV.put, () => Promise.reject(toStatus(EtcdErrors.timeout)));
  const { client, calls, attempts, summarize } = await setUp(t, server, {
    authToken: (self) => passwordToken(self, { name: "u", password: "hidden" }, 5000),
  });
  await client.kv.get("k");
  await assert.rejects(client.kv.get("k", { signal: AbortSignal.abort() }));
  await assert.rejects(client.kv.put({ key: "k", value: "hidden" }));
  assert.deepEqual(summarize(), [
    "Authenticate unary 1 ok",
    "Range unary 2 ok",
    "Range unary 0 canceled",
    "Put unary 1 unknown",
  ]);
  assert.deepEqual(
    attempts
      .filter(({ call }) => call === calls[1])
      .map(({ attempt, endpoint, error }) => [attempt, endpoint, error?.status]),
    [
      [1, server.endpoint, EtcdErrors.leaderChanged],
      [2, server.endpoint, undefined],
    ],
  );
  assert.doesNotMatch(inspect([calls, attempts], { depth: null }), /hidden|68 69 64 64/);
});

test("an error does not quote an invalid token", async (t) => {
  const { client, calls } = await setUp(t, new ScriptedServer(), {
    authToken: () => Promise.resolve("hidden\n"),
  });
  await assert.rejects(client.kv.get("k"), /line break/);
  assert.doesNotMatch(inspect(calls, { depth: null }), /hidden/);
});

test("every event of a call has the bound store, which the caller does not see", async (t) => {
  const { client } = await setUp(t, new ScriptedServer());
  const store = new AsyncLocalStorage<CallMessage>();
  const { start } = tracingChannel<CallMessage>("kvorum:call");
  start.bindStore(store);
  t.after(() => start.unbindStore(store));
  const traced = ["start", "end", "error", "asyncStart", "asyncEnd"].map(
    (name) => `tracing:kvorum:call:${name}`,
  );
  const names = traced.toSpliced(2, 0, "kvorum:attempt");
  const seen: unknown[] = [];
  for (const name of names) listen(t, name, () => seen.push([name, store.getStore()?.method]));
  await assert.rejects(client.kv.get("k"));
  await assert.rejects(client.stream(rpc.Election.observe, {}).next());
  assert.deepEqual(
    seen,
    [rpc.KV.range, rpc.Election.observe].flatMap(({ path }) => names.map((name) => [name, path])),
  );
  assert.equal(store.getStore(), undefined);
});

test("a watch is one call across reconnects, and ends even if nobody reads it", async (t) => {
  let opens = 0;
  const server = new ScriptedServer().bidi(rpc.Watch.watch, (stream) =>
    stream.once("data", ({ createRequest }: rpc.WatchRequest) => {
      if (rpc.toText(createRequest?.key) === "k" && opens++ === 0) stream.end();
      else stream.write(rpc.WatchResponse.create({ created: true }));
    }),
  );
  const { client, attempts, summarize } = await setUp(t, server);
  const watcher = client.watch({ key: "k" });
  await watcher.next();
  assert.deepEqual(summarize(), []);
  watcher.cancel();
  assert.deepEqual(summarize(), ["Watch stream 2 canceled"]);
  assert.deepEqual(
    attempts.map(({ error }) => error?.code),
    [rpc.GrpcCode.Unavailable, undefined],
  );
});

test("a connection reports how it ends", async (t) => {
  const server = new ScriptedServer().unary(rpc.KV.range, () => rpc.RangeResponse.create());
  const { client } = await setUp(t, server);
  const failed = new AbortController();
  const events = listen<ConnectionMessage>(t, "kvorum:connection", () => {
    if (events.at(-1)?.state === "failed") failed.abort();
  });
  {
    using other = createClient({ endpoints: [server.endpoint] });
    await other.kv.get("k");
  }
  await client.kv.get("k");
  server.stop();
  await assert.rejects(client.kv.get("k", { signal: failed.signal }));
  assert.deepEqual(
    events.map(({ state }) => state),
    ["connected", "closed", "connected", "lost", "failed"],
  );
  assert.equal(new Set(events.map(({ id }) => id)).size, 3);
});
