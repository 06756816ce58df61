import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { test } from "node:test";
import { createClient } from "../index.ts";
import { FakeMember } from "../testing/fake-member.ts";
import { CallScope, TIMER_MS_MAX } from "./call-scope.ts";
import { Channel } from "./channel.ts";

const WRITERS = 4;
const PUTS_PER_WRITER = 50;

test("a client moves to a new connection before its stream IDs run out, and no call fails", async (t) => {
  const sessions = t.mock.method(http2, "connect").mock;
  const channels = t.mock.method(Channel.prototype, "connect").mock;
  const member = new FakeMember(1, new Set());
  const client = createClient({ endpoints: [(await member.server.start()).endpoint] });
  t.after(() => {
    client.close();
    member.server.stop();
  });
  const put = () => client.kv.put({ key: "k", value: "v" });
  await put();
  const [session, channel] = [sessions.calls[0]!.result!, channels.calls[0]!.this as Channel];
  assert.ok(channel.callsLeft < 2 ** 29);
  channel.callsLeft = 20;
  // The type declarations lack this method.
  (session as unknown as { setNextStreamID(id: number): void }).setNextStreamID(
    2 ** 31 - 1 - 4 * channel.callsLeft,
  );
  const closed = once(session, "close");
  const write = async (): Promise<void> => {
    for (let i = 0; i < PUTS_PER_WRITER; i++) await put();
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  assert.equal(member.puts, 1 + WRITERS * PUTS_PER_WRITER);
  await closed;
});

test("a wait for a connection clears its timer even if onWait throws", async (t) => {
  const started = t.mock.method(globalThis, "setInterval").mock;
  const cleared = t.mock.method(globalThis, "clearInterval").mock;
  const member = new FakeMember(1, new Set());
  const client = createClient({
    endpoints: [(await member.server.start()).endpoint],
    onWait: () => assert.fail("a faulty callback"),
  });
  t.after(() => {
    client.close();
    member.server.stop();
  });
  await assert.rejects(client.kv.range({ key: "k" }), /a faulty callback/);
  client.close();
  const timers = started.calls.map(({ result }) => result);
  const left = timers.filter((timer) => !cleared.calls.some((call) => call.arguments[0] === timer));
  for (const timer of left) clearInterval(timer);
  assert.ok(timers.length > 0);
  assert.equal(left.length, 0);
});

test("no option makes a timer overflow, which would fire it every millisecond", async (t) => {
  const timers = [
    t.mock.method(globalThis, "setTimeout"),
    t.mock.method(globalThis, "setInterval"),
  ];
  const member = new FakeMember(1, new Set());
  const longMs = 2 * TIMER_MS_MAX;
  const client = createClient({
    endpoints: [(await member.server.start()).endpoint],
    autoSyncIntervalMs: longMs,
    dialTimeoutMs: longMs,
    keepaliveTimeMs: longMs,
    keepaliveTimeoutMs: longMs,
  });
  t.after(() => {
    client.close();
    member.server.stop();
  });
  await client.kv.put({ key: "k", value: "v" }, { timeoutMs: longMs });
  const controller = new AbortController();
  const slept = new CallScope(undefined, controller.signal).sleep(Infinity);
  controller.abort();
  await slept;
  const delays = timers.flatMap(({ mock }) => mock.calls.map((call) => call.arguments[1] ?? 0));
  assert.equal(Math.max(...delays), TIMER_MS_MAX);
});
