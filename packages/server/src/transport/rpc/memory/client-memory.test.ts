import assert from "node:assert/strict";
import { Socket } from "node:net";
import { test } from "node:test";
import { ManualClock, runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import type { Charge } from "./client-account.ts";
import { ClientMemory } from "./client-memory.ts";
import { getConnectionUsage } from "../connection-usage.ts";

const KIB = 1024;
const BUDGET = 10_000 * KIB;

class TestClient {
  readonly socket: Socket;
  readonly streams: Charge[] = [];
  isServed = false;

  /** Opens one stream of each size, in KiB. */
  constructor(memory: ClientMemory, sizes: readonly number[], host: string) {
    this.socket = Object.defineProperty(new Socket(), "remoteAddress", { value: host });
    memory.accept(this.socket, false, () => {
      this.isServed = true;
      const usage = getConnectionUsage(this.socket);
      Object.assign(usage, { host, lastRequestMs: 1, openRequests: sizes.length });
      for (const size of sizes) {
        const stream: Charge = usage.account!.charge(size * KIB, (bytes) =>
          usage.account!.resize(stream, Math.max(0, stream.bytes - Math.ceil(bytes))),
        );
        this.streams.push(stream);
      }
    });
  }

  isRefused(stream: number, watcher: "first" | "further" = "further"): boolean {
    return getConnectionUsage(this.socket).account!.refusesWatcher(this.streams[stream]!, watcher);
  }
}

function createMember() {
  const clock = new ManualClock();
  const rejections = new Set<string>();
  const memory = new ClientMemory(clock, (reason) => rejections.add(reason));
  memory.setBudget({ heap: BUDGET, process: BUDGET });
  const connect = (sizes: readonly number[], host = "shared") =>
    new TestClient(memory, sizes, host);
  const settle = async (): Promise<void> => {
    await runEventLoop(5);
    clock.advance(250);
    await runEventLoop(5);
  };
  return { memory, rejections, connect, settle };
}

const times = <T>(length: number, create: () => T): T[] => Array.from({ length }, create);

test("clients within the budget are left alone, however unequal they are", async () => {
  const { memory, rejections, connect, settle } = createMember();
  const clients = [connect([4000]), ...times(100, () => connect([6]))];
  await settle();
  assert.equal(memory.pressure, undefined);
  assert.equal(rejections.size, 0);
  assert.equal(clients[0]!.isRefused(0), false);
  for (const { socket } of clients) socket.destroy();
  await settle();
  assert.deepEqual(memory.used, { heap: 0, process: 0 });
});

test("only the stream that leaks watchers is refused, and it shrinks with the budget", async () => {
  const { memory, rejections, connect, settle } = createMember();
  const [other, leaking] = [connect([600]), connect([6, 6900, 6])];
  await settle();
  assert.equal(other.isRefused(0), false);
  assert.equal(leaking.isRefused(1), true);
  assert.equal(leaking.isRefused(2, "first"), false);
  assert.equal(rejections.size, 0);

  // Half the budget takes memory only from the leaking stream.
  memory.setBudget({ heap: BUDGET / 2, process: BUDGET });
  await settle();
  assert.ok(memory.used.heap <= BUDGET / 2);
  assert.equal(other.streams[0]!.bytes, 600 * KIB);
  assert.equal(leaking.streams[0]!.bytes, 6 * KIB);
  assert.equal(leaking.streams[2]!.bytes, 6 * KIB);

  // The whole budget ends the refusals.
  memory.setBudget({ heap: BUDGET, process: BUDGET });
  await settle();
  assert.equal(memory.pressure, undefined);
  assert.equal(leaking.isRefused(1), false);
});

test("a connection that leaks streams loses the newest, but not its keep-alive stream", async () => {
  const { memory, connect, settle } = createMember();
  const [leaking, other] = [connect([...times(2000, () => 6), 3]), connect([6])];
  await settle();
  assert.ok(memory.used.process <= BUDGET);
  assert.equal(leaking.streams[0]!.bytes, 6 * KIB, "the oldest stream stays");
  assert.equal(leaking.streams[1999]!.bytes, 0, "the newest leaked stream is ended");
  assert.equal(leaking.streams[2000]!.bytes, 3 * KIB, "the keep-alive stream stays");
  assert.equal(leaking.isRefused(0, "first"), true);
  assert.equal(other.isRefused(0, "first"), false);
});

test("leaked connections are closed, and not those that are older or used differently", async () => {
  const { memory, connect, settle } = createMember();
  const others = [connect([6])];
  times(150, () => connect([6]));
  others.push(connect([]), connect([6, 3]), connect([6], "other"), connect([1500]));
  times(300, () => connect([6]));
  await settle();
  assert.ok(memory.used.process <= BUDGET);
  assert.equal(memory.pressure?.cause, "connections");
  assert.equal(memory.pressure?.source, "shared");
  assert.ok(others.every(({ socket }) => !socket.destroyed));
  assert.equal(others.at(-1)!.isRefused(0), false);
});

test("evicted clients return at a limited rate, and a later client overtakes them", async () => {
  const { connect, settle } = createMember();
  const leaked = times(450, () => connect([6]));
  await settle();
  const returning = times(200, () => connect([6]));
  const operator = connect([]);
  assert.ok(connect([], "other").isServed);
  await settle();
  assert.ok(operator.isServed);
  assert.ok(!returning[100]!.isServed);
  for (const { socket } of leaked) socket.destroy();
  for (let round = 0; round < 5; round++) await settle();
  assert.ok([...returning, connect([])].every(({ isServed }) => isServed));
});

test("pacing ends once no connection has had to be closed for a while", async () => {
  const { memory, connect, settle } = createMember();
  times(450, () => connect([6]));
  for (let round = 0; round < 50; round++) await settle();
  assert.ok(memory.pressure !== undefined);
  assert.ok(connect([]).isServed);
});

test("leaks of different sizes do not get the small connections closed", async () => {
  const { rejections, connect, settle } = createMember();
  times(100, () => connect([6]));
  for (const size of [2400, 1900, 1000, 500]) connect([size]);
  await settle();
  assert.deepEqual([...rejections], ["stream_memory"]);
});

test("a leak of watchers is shed before steady connections that take more than it", async () => {
  const { memory, rejections, connect, settle } = createMember();
  const steady = times(230, () => connect([6]));
  const steadyBytes = memory.used.process;

  // One stream grows, and then the budget shrinks.
  const leaking = connect([700]);
  await settle();
  const { account } = getConnectionUsage(leaking.socket);
  account!.resize(leaking.streams[0]!, 1600 * KIB);
  await settle();
  memory.setBudget({ heap: BUDGET, process: 0.92 * BUDGET });
  await settle();
  assert.deepEqual([...rejections], ["stream_memory"]);
  assert.equal(memory.unrestrained?.process, steadyBytes);
  assert.ok(steady.every(({ socket }) => !socket.destroyed));

  // The leaking client leaves.
  leaking.socket.destroy();
  await settle();
  await settle();
  assert.equal(memory.unrestrained, undefined);
});

test("a connection that is larger than many that leak is not refused", async () => {
  const { connect, settle } = createMember();
  const [other, [leaking]] = [connect([1100]), times(20, () => connect([300]))];
  await settle();
  assert.equal(other.isRefused(0), false);
  assert.equal(leaking!.isRefused(0), true);
});
