/** Feeds events to the state machine of the endpoints, with no timer and no socket. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { parseEndpoint } from "../net/endpoint.ts";
import type { Connection } from "../transport/connection.ts";
import { EndpointChoice } from "./endpoint-choice.ts";
import { EndpointHealth, type HealthActions, Rank } from "./endpoint-health.ts";
import { EndpointSet } from "./endpoint-set.ts";
import { tickAttempts } from "./tick-attempts.ts";

const TICK_MS = 250;
const NO_LEADER = EtcdError.from(EtcdErrors.noLeader);

function setUp(...names: string[]) {
  const opened: { health: EndpointHealth; at: number; actions: string[] }[] = [];
  const outdated = new Set<Connection>();
  const warnings: string[] = [];
  let now = 0;
  const endpoints: EndpointSet = new EndpointSet(
    { endpoints: names, log: (_, message) => void warnings.push(message) },
    {
      random: () => 0,
      defer: () => undefined,
      remove: () => undefined,
      addressOf: (name) => name,
      hasOldCertificates: (connection) => outdated.has(connection),
      open: (name, backends) => {
        const actions: string[] = [];
        const recorder = new Proxy({} as HealthActions, {
          get: (_, action) => () => actions.push(String(action)),
        });
        const state = { endpoint: parseEndpoint(name, false), isReady: true, bytesRead: 0 };
        const limitMs = (): number => endpoints.probeLimitMs;
        const health = new EndpointHealth(state as Connection, backends, recorder, limitMs);
        opened.push({ health, at: now, actions });
        return health;
      },
    },
  );
  const tick = (elapsedMs = TICK_MS): void => {
    now += elapsedMs;
    endpoints.onTick({ now, activeMs: TICK_MS, runningMs: 0, hasAttempts: () => false });
    endpoints.onChange(now);
  };
  const endProbe = (health: EndpointHealth, result: EtcdError | number, memberId = 1n): void => {
    health.probe(0, now);
    health.onIdentified({ clusterId: 7n, memberId }, now);
    if (typeof result === "number") health.onChecked(undefined, result, now);
    else health.onCheckFailed(result, now);
    endpoints.onChange(now);
  };
  return { endpoints, opened, outdated, warnings, tick, endProbe, now: () => now };
}

test("a stall of the process counts as one tick of a probe", () => {
  const { endpoints, tick } = setUp("a:1");
  const health = endpoints.get("a:1");
  health.probe(0, 0);
  tick(10_000);
  assert.equal(health.rank, Rank.healthy);
  for (let count = 0; count < 3; count++) tick();
  assert.equal(health.rank, Rank.unresponsive);
});

for (const [latencyMs, expected] of [
  [5, true],
  [900, false],
] as const) {
  test(`a probe of ${latencyMs} ms elsewhere supersedes one that has taken 1 s: ${expected}`, () => {
    const { endpoints, tick, endProbe, now } = setUp("a:1", "b:1");
    const health = endpoints.get("a:1");
    health.probe(0, 0);
    for (let count = 0; count < 4; count++) tick();
    endProbe(endpoints.get("b:1"), latencyMs, 2n);
    const views: boolean[] = [];
    const attempts = new Set([
      ({ isSuperseded }: { isSuperseded: boolean }) => (views.push(isSuperseded), "wait"),
    ]);
    tickAttempts(endpoints, health, attempts, now());
    assert.deepEqual(views, [expected]);
  });
}

test("spares follow at growing intervals, until one leads to a healthy member", () => {
  const { endpoints, opened, tick, endProbe, now } = setUp("a:1");
  const slot = endpoints.slot("a:1");
  const first = slot.current;
  endProbe(first, NO_LEADER);
  const waitForSpare = (): EndpointHealth => {
    while (slot.connections.length === 1) {
      slot.redial(now());
      tick();
    }
    return slot.connections[1]!;
  };
  for (let count = 0; count < 10; count++) endProbe(waitForSpare(), NO_LEADER);
  assert.equal(slot.current, first);
  assert.deepEqual(
    opened.slice(1).map(({ at }, i) => at - opened[i]!.at),
    [250, 250, 250, 500, 750, 1000, 1500, 2250, 3500, 5000],
  );
  assert.ok(opened.slice(1).every(({ actions }) => actions.includes("close")));
  const spare = waitForSpare();
  endProbe(spare, 5, 2n);
  assert.deepEqual([slot.current === spare, first.isRetired], [true, true]);
});

test("a connection with old certificates serves until a spare does as well, and keeps its calls", () => {
  const { endpoints, outdated, warnings, tick, endProbe } = setUp("a:1");
  const slot = endpoints.slot("a:1");
  const first = slot.current;
  endProbe(first, 5);
  outdated.add(first.connection);
  tick();
  tick();
  endProbe(slot.connections[1]!, NO_LEADER);
  assert.equal(slot.current, first);
  assert.deepEqual(warnings, ["failed to connect with the new certificates"]);
  tick();
  endProbe(slot.connections[1]!, 5);
  assert.deepEqual(
    [slot.current === first, first.isRetired, slot.needsTicks],
    [false, false, false],
  );
});

for (const isBusy of [true, false]) {
  test(`a spare to the same member replaces only a silent connection (busy: ${isBusy})`, () => {
    const { endpoints, tick, endProbe, now } = setUp("a:1");
    const slot = endpoints.slot("a:1");
    const first = slot.current;
    endProbe(first, EtcdError.from(EtcdErrors.contextDeadlineExceeded));
    slot.redial(now());
    tick();
    if (isBusy) first.onResponse(0, true, now());
    endProbe(slot.connections[1]!, 5);
    assert.equal(slot.current === first, isBusy);
  });
}

for (const event of ["names its cluster", "stops responding"]) {
  test(`a call that is refused as foreign moves on when that endpoint ${event}`, () => {
    const { endpoints, tick, endProbe, now } = setUp("a:1", "b:1");
    const [foreign, own] = [endpoints.get("a:1"), endpoints.get("b:1")];
    endProbe(foreign, 5);
    foreign.onFailure(EtcdError.from(EtcdErrors.clusterIdMismatch));
    tick();
    endProbe(own, 5, 2n);
    const choice = new EndpointChoice(
      endpoints,
      { canFallBack: true, waitMs: 0 },
      Infinity,
      Infinity,
    );
    assert.equal(choice.pick(now()), undefined);
    if (event === "names its cluster") foreign.onIdentified({ clusterId: 8n, memberId: 3n }, now());
    else for (let count = 0; count < 4; count++) tick();
    assert.equal(choice.pick(now()), own);
  });
}

test("a write waits for a better connection to a balancer whose probes time out, and then takes it", () => {
  const { endpoints, endProbe } = setUp("proxy:1");
  const health = endpoints.get("proxy:1");
  endProbe(health, 1, 1n);
  endProbe(health, EtcdError.from(EtcdErrors.contextDeadlineExceeded), 2n);
  const demand = { isWrite: true, canFallBack: false, waitMs: Infinity };
  const choice = new EndpointChoice(endpoints, demand, 5000, Infinity);
  assert.equal(choice.pick(10_000), undefined);
  assert.equal(choice.pick(12_000), health);
});
