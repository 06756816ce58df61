/**
 * Compares the output of kvorumctl against Kvorum with the recorded output of etcdctl against etcd,
 * invocation by invocation. kvorumctl runs in-process wherever that makes no difference. `pnpm test golden`
 * always runs it as a subprocess, and also tests the other three combinations.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { SCENARIOS } from "./all-scenarios.ts";
import { compareEntries } from "./compare.ts";
import { DIFFERENCES } from "./differences.ts";
import { readRecorded } from "./recorded.ts";
import { invocationCount } from "./scenario.ts";
import { type Combination, runScenario } from "./session.ts";

const OURS: Combination = { ctl: "kvorumctl", server: "kvorum", inProcess: true };
const INVOCATIONS_MIN = 400;

// Scenarios mostly wait for processes, timeouts and member startup, so they can run concurrently.
describe("kvorumctl with Kvorum prints the same as etcdctl with etcd", { concurrency: 3 }, () => {
  for (const scenario of SCENARIOS) {
    test(`${scenario.name}: ${invocationCount(scenario)} invocations`, async () => {
      const entries = await runScenario(scenario, OURS);
      const recorded = readRecorded(scenario.name);
      assert.equal(compareEntries(scenario.name, OURS, recorded, entries).join("\n"), "");
      assert.equal(entries.length, recorded.length);
    });
  }
});

test("the scenarios have enough invocations, and no intentional difference is stale", () => {
  const counts = SCENARIOS.map(invocationCount);
  assert.ok(counts.reduce((sum, count) => sum + count, 0) >= INVOCATIONS_MIN);
  for (const { scenario, title, output } of DIFFERENCES) {
    const entry = readRecorded(scenario).find((item) => item.title === title);
    assert.ok(entry, `${scenario} has no ${title}`);
    assert.notEqual(entry.text, output);
  }
});
