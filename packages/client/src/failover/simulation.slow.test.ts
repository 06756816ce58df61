/** Runs the first seeds of the simulator, and shows that it finds a planted violation of each rule. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { runSchedule } from "../testing/sim/run-schedule.ts";
import { type Attempt, CallPolicy, type Failure } from "./call-policy.ts";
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

/** Collects the errors in the bookkeeping of all calls, after each failed attempt. */
function checkPolicies(t: TestContext): Set<string> {
  const violations = new Set<string>();
  const onFailure = Reflect.get(CallPolicy.prototype, "onFailure");
  t.mock.method(
    CallPolicy.prototype,
    "onFailure",
    function (this: CallPolicy, attempt: Attempt, failure: Failure) {
      const action = onFailure.call(this, attempt, failure);
      const violation = action.kind === "fail" ? undefined : this.findViolation();
      if (violation !== undefined) violations.add(violation);
      return action;
    },
  );
  return violations;
}

test("no schedule violates a rule", async (t) => {
  const violations = checkPolicies(t);
  assert.equal(await findViolation(SEEDS), undefined);
  assert.deepEqual([...violations], []);
});

test("the simulator notices if a failure closes the other attempts of its write", async (t) => {
  const violations = checkPolicies(t);
  t.mock.method(WriteAttempts.prototype, "reject", (group: AttemptGroup) => (group.open = 0));
  for (let seed = 1; seed <= SEARCH_SEEDS && violations.size === 0; seed++) await runSchedule(seed);
  assert.deepEqual([...violations], ["CallPolicy: an attempt in flight is not open"]);
});

test("a status that a proxy has made up for one call does not end those that wait", async () => {
  assert.deepEqual((await runSchedule(244)).violations, []);
});

test("a write is resent after a proxy has had no route on a new connection", async () => {
  for (const seed of [27153, 217739]) assert.deepEqual((await runSchedule(seed)).violations, []);
});

test("the probes of spare connections do not stay in step with a round-robin proxy", async () => {
  assert.deepEqual((await runSchedule(117883)).violations, []);
});

test("a write whose stream a proxy has refused after a GOAWAY ends with an unknown outcome", async () => {
  assert.deepEqual((await runSchedule(319649)).violations, []);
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
