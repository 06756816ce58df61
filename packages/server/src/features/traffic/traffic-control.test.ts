import assert from "node:assert/strict";
import { test } from "node:test";
import {
  ClientFilter,
  ClientKillRequest,
  Limit,
  Limit_Mode as Mode,
  LimitTarget,
  prefixRange,
  RequestOp,
  TopRequest,
  TxnRequest,
  toText,
} from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { killClients } from "./clients.ts";
import type { RequestKind } from "./request-meter.ts";
import { keyName, prefixName, type RequestRange, txnRanges } from "./request-ranges.ts";
import { limitSetting, parseRules, protectionSetting } from "../../store/state/traffic-rules.ts";
import { DELAY_MS_MAX, DELAYED_REQUESTS_MAX, QUEUE_MS_MAX } from "./throttle.ts";
import { reportTop } from "./top.ts";
import type { Connection } from "./tracked-connection.ts";
import { TrafficControl } from "./traffic-control.ts";

const key = (name: string): RequestRange => ({ key: Buffer.from(name) });
const forUser = (user: string): LimitTarget => LimitTarget.create({ user });
const forPrefix = (name: string): LimitTarget => LimitTarget.create({ prefix: Buffer.from(name) });

/** A user's token is its name. Only `stranger` has no permissions. */
function setUp(...limits: Partial<Limit>[]) {
  let nowMs = 0;
  let timers: { dueMs: number; run: () => void }[] = [];
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    defer: () => assert.fail("nothing is deferred"),
    setTimer(delayMs, run) {
      timers.push({ dueMs: nowMs + delayMs, run });
      return { cancel: assert.fail };
    },
  };
  const settings = limits.map((limit) => limitSetting(Limit.create(limit)));
  const rules = parseRules(new Map(settings.map(({ flag, value }) => [flag, value])));
  const warnings: string[] = [];
  const control = new TrafficControl({
    clock,
    log: { warn: (message: string) => void warnings.push(message) } as unknown as Log,
    getRules: () => rules,
    accounts: {
      isEnabled: true,
      findUser: ({ token }) => token,
      hasUser: (user) => user !== "typo",
      isRoot: (user) => user === "root",
      hasAccess: (user) => user !== "stranger",
    },
  });
  const closed: number[] = [];
  const connect = (id: number): Connection => {
    const close = (): void => void closed.push(id);
    return { id, address: `10.0.0.1:${id}`, certificateName: undefined, close };
  };
  const shared = connect(1);
  const open = (token: string, connection = shared) => {
    const meter = control.open(connection, "grpc");
    meter.identify({ token, certificateName: undefined });
    return meter;
  };
  /** The outcome is updated as time advances. */
  const send = (user: string, kind: RequestKind, ...ranges: RequestRange[]) => {
    const result = { outcome: "served" };
    const wait = open(user).admit(kind, ranges, 10);
    if (wait !== undefined) result.outcome = "waiting";
    wait?.listen({
      onReply: () => (result.outcome = "delayed"),
      onFailure: () => (result.outcome = "rejected"),
    });
    return result;
  };
  const advance = (ms: number): void => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 100;
      const due = timers.filter(({ dueMs }) => dueMs <= nowMs);
      timers = timers.filter(({ dueMs }) => dueMs > nowMs);
      for (const { run } of due) run();
      control.tick(nowMs);
    }
  };
  const top = (onlyUser?: string, mayRead: (range: RequestRange) => boolean = () => true) =>
    reportTop(control, TopRequest.create(), { onlyUser, mayRead });
  const kill = (filter: Partial<ClientFilter>, rest: Partial<ClientKillRequest> = {}) =>
    killClients(
      control,
      ClientKillRequest.create({ filter: ClientFilter.create(filter), ...rest }),
      9,
    );
  return { control, warnings, closed, connect, open, send, advance, top, kill };
}

test("a range is counted under a prefix that contains all of it", () => {
  const cases: [RequestRange, string][] = [
    [key("/registry/pods/default/web"), "/registry/pods/"],
    [key("job:7"), "job:"],
    [key("key0042"), "key"],
    [key("/flag"), "/"],
    [prefixRange("/registry/pods/"), "/registry/pods/"],
    [{ ...prefixRange("/registry/"), key: Buffer.from("/registry/pods/a") }, "/registry/"],
    [prefixRange(""), ""],
  ];
  for (const [range, prefix] of cases) assert.equal(prefixName(range, keyName(range)), prefix);
});

test("invalid rules are rejected, and valid ones survive their stored form", () => {
  const set = (limit: Partial<Limit>) => () => limitSetting(Limit.create(limit));
  assert.throws(set({ requestsPerSecond: 1 }), /needs a user or a prefix/);
  assert.throws(set({ target: forUser("a") }), /needs a rate/);
  assert.throws(set({ target: forUser("a"), mode: Mode.EXEMPT }), /only a prefix/);
  const prefix = Buffer.of(0, 0xff);
  assert.throws(() => protectionSetting({ prefix, keysMax: 0 }), /at least one key/);
  const { flag, value } = protectionSetting({ prefix, keysMax: 5 });
  assert.deepEqual(parseRules(new Map([[flag, value]])).protections, [{ prefix, keysMax: 5 }]);
});

test("top ranks by server time, forgets a client that stopped, and hides what a user may not see", () => {
  const { open, send, advance, top } = setUp();
  for (let count = 0; count < 100; count++) send("victim", "write", key("/app/a"));
  const meter = open("noisy");
  void meter.admit("read", [prefixRange("/secret/")], 10);
  meter.worked(900);
  advance(1000);
  assert.deepEqual(
    top().clients.map(({ user }) => user),
    ["noisy", "victim"],
  );
  assert.equal(top().dominant?.user, "noisy");
  assert.equal(toText(top().prefixes[0]!.key), "/secret/");
  const own = top("victim", (range) => toText(range.key).startsWith("/app/"));
  assert.deepEqual(
    own.clients.map(({ user }) => user),
    ["victim"],
  );
  assert.deepEqual(
    own.prefixes.map((row) => toText(row.key)),
    ["/app/"],
  );
  assert.equal(own.dominant, undefined);
  advance(4000);
  assert.deepEqual(top().clients, []);
});

test("a busy member does not blame a client that has few requests and a small share", (t) => {
  for (const [requests, expected] of [
    [7, undefined],
    [700, "app"],
  ] as const) {
    const { control, open, send, advance, top } = setUp();
    for (let count = 1; count < requests; count++) send("app", "write", key("/a"));
    const meter = open("app");
    void meter.admit("read", [key("/a")], 10);
    meter.worked(120);
    advance(1000);
    const summary = control.usage.summarize(1000);
    t.mock.method(control.usage, "summarize", () => ({ ...summary, busyMs: 1000 }));
    assert.equal(top().dominant?.user, expected);
  }
});

test("the counters stay bounded and still find a hot key among many", () => {
  const { control, send, top } = setUp();
  for (let count = 0; count < 50_000; count++) {
    const name = count % 10 === 0 ? "/hot" : `/${count}/${"x".repeat(count % 1000)}`;
    send(`user${count}`, "read", key(name));
  }
  const { tables } = control.usage.summarize(0);
  for (const { rows } of [tables.clients, tables.prefixes, tables.keys]) {
    assert.ok(rows.size <= 1024);
    assert.ok([...rows.keys()].every((name) => name.length <= 256));
  }
  const { keys, total } = top();
  assert.equal(total?.requests, 50_000);
  assert.equal(toText(keys[0]!.key), "/hot");
  assert.ok(Math.abs(keys[0]!.usage!.requests - 5000) < 1500);
});

test("over a limit, requests are delayed and then rejected, except exempt ones", () => {
  const { send, advance, warnings } = setUp(
    { target: forUser("app"), requestsPerSecond: 4 },
    { target: forPrefix("/leases/"), mode: Mode.EXEMPT },
  );
  const results = Array.from({ length: 8 }, () => send("app", "write", key("/a")));
  for (const kind of ["renewal", "health"] as const) {
    assert.equal(send("app", kind).outcome, "served");
  }
  assert.equal(send("app", "write", key("/leases/a")).outcome, "served");
  assert.equal(send("other", "write", key("/a")).outcome, "served");
  results.push(send("app", "write", key("/leases/a"), key("/a")), send("app", "grant"));
  advance(DELAY_MS_MAX);
  const initials = results.map(({ outcome }) => outcome[0]).join("");
  assert.equal(initials, "ssssddrrrr");
  assert.equal(warnings.length, 1);
});

test("a prefix limit covers overlapping ranges and nested transactions, but not users without access", () => {
  const { send } = setUp({ target: forPrefix("/a/b/"), requestsPerSecond: 1 });
  for (const user of ["stranger", "stranger", "app"]) {
    assert.equal(send(user, "read", key("/a/b/1")).outcome, "served");
  }
  const inner = TxnRequest.create({
    failure: [RequestOp.create({ requestDeleteRange: { ...prefixRange("/a/"), prevKv: false } })],
  });
  const txn = TxnRequest.create({ success: [RequestOp.create({ requestTxn: inner })] });
  assert.equal(send("app", "write", ...txnRanges(txn)).outcome, "waiting");
  assert.equal(send("app", "watch", prefixRange("")).outcome, "waiting");
  assert.equal(send("app", "read", prefixRange("/a/a/"), prefixRange("/a/c/")).outcome, "served");
});

test("responses count toward a byte limit, and report mode only counts", () => {
  for (const mode of [Mode.ENFORCE, Mode.REPORT]) {
    const { control, open, send, advance } = setUp({
      target: forUser("app"),
      bytesPerSecond: 1000,
      mode,
    });
    const meter = open("app");
    assert.equal(meter.admit("read", [key("/a")], 10), undefined);
    meter.sent(5000);
    meter.close();
    assert.equal(send("app", "read").outcome, mode === Mode.REPORT ? "served" : "waiting");
    assert.equal(control.limiter.all[0]!.reported, Number(mode === Mode.REPORT));
    advance(6000);
    assert.equal(send("app", "read").outcome, "served");
  }
});

test("the number of waiting requests is bounded", () => {
  const { send } = setUp({ target: forUser("app"), requestsPerSecond: 1 });
  const results = Array.from({ length: 2 * DELAYED_REQUESTS_MAX }, () => send("app", "read"));
  assert.ok(results.filter(({ outcome }) => outcome === "waiting").length <= DELAYED_REQUESTS_MAX);
  assert.equal(results.at(-1)?.outcome, "rejected");
});

test("logins are limited apart from the user's other requests, and unknown names are not shown", () => {
  const { control, connect, send, top } = setUp({ target: forUser("app"), requestsPerSecond: 1 });
  const logIn = (name: string) => control.open(connect(2), "grpc").admitLogin(name, 10);
  assert.equal(logIn("app"), undefined);
  assert.notEqual(logIn("app"), undefined);
  assert.equal(send("app", "read").outcome, "served");
  assert.equal(logIn("typo"), undefined);
  assert.deepEqual(
    top().clients.map(({ user }) => user),
    ["app", ""],
  );
});

test("kill spares the caller, and its block expires and never locks the operator out", () => {
  const { control, closed, connect, open, send, advance, kill } = setUp();
  open("app", connect(2));
  open("root", connect(9));
  assert.throws(() => kill({}), /specify/);
  assert.throws(() => kill({ address: "localhost" }), /not an IP address/);
  assert.throws(() => kill({ connection: 9 }), /connection of this request/);
  assert.equal(kill({ address: "10.0.0.1" }, { blockMs: 2000 }).count, 1);
  assert.deepEqual(closed, [2]);
  for (const kind of ["renewal", "admin"] as const) {
    assert.equal(send("app", kind).outcome, "waiting");
  }
  assert.equal(send("app", "health").outcome, "served");
  assert.equal(send("root", "admin").outcome, "served");
  const operator = connect(3);
  assert.equal(control.open(operator, "grpc").admitLogin("root", 10), undefined);
  assert.notEqual(control.open(operator, "grpc").admitLogin("root", 10), undefined);
  advance(2000);
  assert.equal(send("app", "read").outcome, "served");
  kill({ user: "app" }, { blockMs: 2000 });
  assert.equal(kill({ user: "app" }, { unblock: true }).blocks.length, 1);
  assert.equal(send("app", "read").outcome, "served");
});

test("watchers over a limit queue at its rate, up to a bound, and starve no other request", () => {
  const { send, advance } = setUp({ target: forPrefix("/a/"), requestsPerSecond: 2 });
  for (let count = 0; count < 10; count++) send("noisy", "write", key("/a/k"));
  const watchers = Array.from({ length: 70 }, () => send("app", "watch", key("/a/k")));
  const tally = () =>
    ["delayed", "rejected"].map(
      (name) => watchers.filter(({ outcome }) => outcome === name).length,
    );
  advance(5_000);
  assert.deepEqual(tally(), [12, 8]);
  assert.equal(send("app", "write", key("/a/k")).outcome, "served");
  advance(QUEUE_MS_MAX);
  assert.deepEqual(tally(), [62, 8]);
});

test("logins that may resume a watch queue over a limit", async () => {
  const { open, advance } = setUp({ target: forUser("app"), requestsPerSecond: 1 });
  const logins = [false, false, true].map(async (mayQueue) =>
    open("app").admitLogin("app", 10, mayQueue),
  );
  advance(DELAY_MS_MAX);
  const statuses = (await Promise.allSettled(logins)).map(({ status }) => status);
  assert.deepEqual(statuses, ["fulfilled", "rejected", "fulfilled"]);
});
