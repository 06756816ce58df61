/** Runs the first seeds of the simulator, and shows that it finds a planted violation of each rule. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { runSchedule } from "../testing/sim/run-schedule.ts";
import { CallPolicy } from "./call-policy.ts";
import { EndpointBackends } from "./endpoint-backends.ts";
import { HealthMonitor } from "./health-monitor.ts";
import { Router } from "./router.ts";
import { type AttemptGroup, WriteAttempts } from "./write-attempts.ts";

const SEEDS = 100;
/** A search ends at its first violation. */
const SEARCH_SEEDS = 5000;

async function findViolation(seeds: number, rule = ""): Promise<string | undefined> {
  for (let seed = 1; seed <= seeds; seed++) {
    const violation = (await runSchedule(seed)).violations.find((text) => text.startsWith(rule));
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}

test("no schedule violates a rule", async () => {
  assert.equal(await findViolation(SEEDS), undefined);
});

test("a status that a proxy has made up for one call does not end those that wait", async () => {
  assert.deepEqual((await runSchedule(244)).violations, []);
});

test("a seed always gives the same schedule", async () => {
  assert.deepEqual(await runSchedule(7), await runSchedule(7));
});

const BUGS: readonly (readonly [rule: string, bug: string, plant: (t: TestContext) => unknown])[] =
  [
    [
      "a call keeps one write ID",
      "a refusal permits a new ID",
      (t) =>
        t.mock.method(
          WriteAttempts.prototype,
          "refuse",
          function (this: WriteAttempts, group: AttemptGroup) {
            this.discard(group);
          },
        ),
    ],
    [
      '"not applied" is true',
      "only the last error decides the outcome",
      (t) =>
        t.mock.method(
          CallPolicy.prototype,
          "isOutcomeUnknown",
          (error: Error) => !/canceled|callback/.test(error.message),
        ),
    ],
    [
      "a call waits through transient errors",
      "the status of a proxy is final",
      (t) => {
        const original = Reflect.get(CallPolicy.prototype, "onFailure");
        const planted: CallPolicy["onFailure"] = function (this: CallPolicy, attempt, failure) {
          const action = original.call(this, attempt, failure);
          return failure.error.message.includes("HTTP")
            ? { kind: "fail", error: failure.error }
            : action;
        };
        t.mock.method(CallPolicy.prototype, "onFailure", planted);
      },
    ],
    [
      "a stream resumes",
      "no timer watches a stream",
      (t) => t.mock.method(HealthMonitor.prototype, "track", () => () => undefined),
    ],
    [
      "slowness adds no load",
      "every slow write is hedged",
      (t) => t.mock.getter(EndpointBackends.prototype, "balancesRequests", () => true),
    ],
    [
      "closing is final",
      "the connections stay open",
      (t) => t.mock.method(Router.prototype, "close", () => undefined),
    ],
  ];

for (const [rule, bug, plant] of BUGS) {
  test(`the simulator notices if ${bug}`, async (t) => {
    plant(t);
    assert.ok(await findViolation(SEARCH_SEEDS, rule));
  });
}
