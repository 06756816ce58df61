import assert from "node:assert/strict";
import { test } from "node:test";
import {
  checkTimer,
  type EndpointView,
  isOverdue,
  type TimerAction,
  type Wait,
} from "./hedge-timer.ts";

const SILENT = { sentAt: -Infinity, receivedAt: -Infinity };
const PUT: Wait = {
  since: 0,
  halfTimeoutMs: 4000,
  hedges: 0,
  isWrite: true,
  canRepeat: true,
  isHarmless: true,
  isLong: false,
  requestBytes: 100,
};
const VIEW: EndpointView = {
  now: 600,
  isSuperseded: false,
  isReplaced: false,
  mayReachAnother: true,
  balancesRequests: false,
  hasBacklog: false,
  transferAt: -Infinity,
  handshakeMs: 1,
  calls: SILENT,
  writes: SILENT,
  readAt: 0,
  confirmation: undefined,
};
const READ = { isWrite: false } as const;
const LARGE = { requestBytes: 1e6 };
const NO_ID = { canRepeat: false, isHarmless: false } as const;
const BALANCED = { balancesRequests: true };
const HALF = { now: 4000 };
const FAILED = { isSuperseded: true, now: 6000 };

const CASES: readonly (readonly [string, Partial<Wait>, Partial<EndpointView>, TimerAction])[] = [
  ["a recent put", {}, { now: 400 }, "wait"],
  ["a slow put", {}, {}, "probe"],
  ["a put at half of its timeout", {}, HALF, "leave"],
  ["a put without a timeout", { halfTimeoutMs: Infinity }, { now: 5000 }, "leave"],
  ["a put in the client's backlog", {}, { ...HALF, hasBacklog: true }, "probe"],
  ["its hedge", { hedges: 1 }, HALF, "probe"],
  ["a repeatable put without an ID", { isHarmless: false }, HALF, "probe"],
  ["a slow put behind a balancer", {}, BALANCED, "leave"],
  ["its hedge behind a balancer", { hedges: 1 }, BALANCED, "leave"],
  ["a put to a distant balancer", {}, { ...BALANCED, handshakeMs: 300 }, "wait"],
  ["a put to the only member", {}, { ...HALF, mayReachAnother: false }, "probe"],
  [
    "a put to an overloaded endpoint",
    {},
    { ...HALF, writes: { sentAt: -10, receivedAt: 900 } },
    "probe",
  ],
  [
    "a put that later ones overtake",
    {},
    { ...HALF, writes: { sentAt: 3980, receivedAt: 3990 } },
    "leave",
  ],
  ["a slow read", READ, {}, "probe"],
  ["a read at half of its timeout", READ, { now: 4000 }, "leave"],
  ["a download", READ, { now: 4000, transferAt: 4000 }, "probe"],
  ["a download between two bursts", READ, { now: 4000, transferAt: 2500 }, "probe"],
  ["a stalled download", READ, { now: 6500, transferAt: 2500 }, "leave"],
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
  ["an upload without an ID", { ...NO_ID, ...LARGE }, { ...FAILED, confirmation: "down" }, "wait"],
  [
    "a stalled upload without an ID",
    { ...NO_ID, ...LARGE },
    { ...FAILED, confirmation: "down", now: 70_000 },
    "leave",
  ],
  ["a membership change", { ...NO_ID, isLong: true }, { ...FAILED, confirmation: "down" }, "wait"],
];

for (const [name, wait, view, action] of CASES) {
  test(`${name}: ${action}`, () => {
    assert.equal(checkTimer({ ...PUT, ...wait }, { ...VIEW, ...view }), action);
  });
}

test("a read on a superseded endpoint is given up only if its download has stalled", () => {
  const [read, view] = [
    { ...PUT, ...READ },
    { ...VIEW, ...FAILED },
  ];
  assert.equal(isOverdue(read, view), true);
  assert.equal(isOverdue(read, { ...view, transferAt: 5000 }), false);
});
