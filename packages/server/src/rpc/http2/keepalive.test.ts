import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../env/testing/manual-clock.ts";
import { Keepalive } from "./keepalive.ts";

const SECOND = 1000;

function setUp(timeoutMs: number) {
  const clock = new ManualClock();
  const heard: string[] = [];
  const options = { clock, minIntervalMs: 0, intervalMs: 80 * SECOND, timeoutMs };
  const note = (what: string) => () => void heard.push(what);
  const keepalive = new Keepalive(options, note("ping"), note("dead"));
  /** Advances the clock and returns the events that occurred. */
  const pass = (seconds: number): string[] => {
    for (let count = 0; count < seconds; count++) clock.advance(SECOND);
    return heard.splice(0);
  };
  return { keepalive, pass };
}

test("keepalive: a ping is sent within one interval of the client's last activity", () => {
  for (const at of [1, 39, 41, 69]) {
    const { keepalive, pass } = setUp(20 * SECOND);
    assert.deepEqual(pass(at), []);
    keepalive.active();
    assert.deepEqual(pass(69), [], `heard after ${at} s`);
    assert.deepEqual(pass(11), ["ping"], `heard after ${at} s`);
    keepalive.stop();
  }
});

test("keepalive: a client that acks pings stays connected, and one that does not is declared dead", () => {
  const { keepalive, pass } = setUp(20 * SECOND);
  for (let round = 0; round < 3; round++) {
    assert.deepEqual(pass(80), ["ping"]);
    keepalive.active();
  }
  assert.deepEqual(pass(80), ["ping"]);
  assert.deepEqual(pass(20), ["dead"]);
  keepalive.stop();
  assert.deepEqual(pass(200), []);
});

test("keepalive: without a timeout, pings continue", () => {
  const { keepalive, pass } = setUp(0);
  assert.deepEqual(pass(240), ["ping", "ping", "ping"]);
  keepalive.stop();
});
