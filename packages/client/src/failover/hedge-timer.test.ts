import assert from "node:assert/strict";
import { test } from "node:test";
import { checkTimer, type EndpointView, type TimerAction, type Wait } from "./hedge-timer.ts";

const SILENT = { sentAt: -Infinity, receivedAt: -Infinity };
const PUT: Wait = {
  since: 0,
  halfTimeoutMs: 4000,
  hedges: 0,
  isWrite: true,
  canRepeat: true,
  duration: "short",
  requestBytes: 100,
};
const VIEW: EndpointView = {
  now: 600,
  isSuperseded: false,
  isReplaced: false,
  mayReachAnother: true,
  balancesRequests: false,
  isTransferring: false,
  handshakeMs: 1,
  calls: SILENT,
  writes: SILENT,
  readAt: 0,
  confirmation: undefined,
};
const READ = { isWrite: false, duration: "unknown" } as const;
const LARGE = { requestBytes: 1e6 };
const NO_ID = { canRepeat: false, duration: "unknown" } as const;
const FAILED = { isSuperseded: true, now: 6000 };

const CASES: readonly (readonly [string, Partial<Wait>, Partial<EndpointView>, TimerAction])[] = [
  ["a recent put", {}, { now: 400 }, "wait"],
  ["a put to a silent endpoint", {}, {}, "leave"],
  ["its hedge", { hedges: 1 }, {}, "probe"],
  ["its hedge behind a balancer", { hedges: 1 }, { balancesRequests: true }, "leave"],
  ["a put to a distant endpoint", {}, { handshakeMs: 300 }, "probe"],
  ["a put to the only member", {}, { mayReachAnother: false }, "probe"],
  ["a put to an overloaded endpoint", {}, { writes: { sentAt: -10, receivedAt: 590 } }, "probe"],
  ["a put that later ones overtake", {}, { writes: { sentAt: 580, receivedAt: 590 } }, "leave"],
  ["a slow read", READ, {}, "probe"],
  ["a read at half of its timeout", READ, { now: 4000 }, "leave"],
  ["a download", READ, { now: 4000, isTransferring: true }, "probe"],
  ["a read on a superseded endpoint", READ, FAILED, "leave"],
  ["an upload that fills its link", LARGE, { ...FAILED, confirmation: "full link" }, "confirm"],
  ["an upload over an idle link", LARGE, { ...FAILED, confirmation: "idle link" }, "leave"],
  ["an upload to an endpoint that is down", LARGE, { ...FAILED, confirmation: "down" }, "leave"],
  ["a write without an ID behind a balancer", NO_ID, { balancesRequests: true }, "wait"],
  ["a write without an ID whose probe has failed", NO_ID, FAILED, "confirm"],
  [
    "a write without an ID whose endpoint is down",
    NO_ID,
    { ...FAILED, confirmation: "down" },
    "leave",
  ],
  [
    "a membership change",
    { ...NO_ID, duration: "long" },
    { ...FAILED, confirmation: "down" },
    "wait",
  ],
];

for (const [name, wait, view, action] of CASES) {
  test(`${name}: ${action}`, () => {
    assert.equal(checkTimer({ ...PUT, ...wait }, { ...VIEW, ...view }), action);
  });
}
