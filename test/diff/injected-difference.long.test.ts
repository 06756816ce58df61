/**
 * Tests the differential tester itself. Two Kvorum servers respond identically. If one response is altered,
 * the run must detect it and shrink the sequence to the affected call and the steps that it depends on.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runSeed } from "./differential.ts";
import { methodPath } from "./methods.ts";
import { type CallStep, formatStep } from "./sequence.ts";
import type { CallResult } from "./side.ts";

const KVORUM_PAIR = { left: "kvorum", right: "kvorum" } as const;

/** Removes the version of the first key-value pair of a range. */
function withoutVersion(step: CallStep, response: CallResult): CallResult {
  if (step.path !== methodPath("Range")) return response;
  const text = JSON.stringify(response.messages);
  return {
    ...response,
    messages: JSON.parse(text.replace(/,"version":[^,}]+/, "")) as CallResult["messages"],
  };
}

describe("a differential run", () => {
  test("finds no difference between two servers of the same kind", async () => {
    const { found } = await runSeed(3, { ...KVORUM_PAIR, calls: 100 });
    assert.equal(found, undefined);
  });

  test("finds an altered response and shrinks the sequence to the steps that reproduce it", async () => {
    const options = { ...KVORUM_PAIR, calls: 120, inject: withoutVersion, shrinkRunsMax: 14 };
    const { found } = await runSeed(7, options);
    assert.ok(found !== undefined, "the sequence has no range that returns a key");
    const { sequence, difference } = found;
    const script = sequence.steps.map(formatStep).join("\n");
    assert.match(difference.mismatches[0]?.path ?? "", /^messages\[0\]\.kvs\[\d+\]\.version$/);
    assert.match(script.split("\n").at(-1) ?? "", /^\/etcdserverpb\.KV\/Range /);
    assert.ok(sequence.steps.length <= 12, script);
  });
});
