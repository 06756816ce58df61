/**
 * Tests the differential tester itself. Two Kvorum servers respond identically. If one response is altered,
 * the run must detect it and shrink the sequence to the affected call and the steps that it depends on.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runSeed } from "./differential.ts";
import { pathOf } from "./methods.ts";
import { type CallStep, showStep } from "./programme.ts";
import type { Answer } from "./side.ts";

const BOTH = { left: "kvorum", right: "kvorum" } as const;

/** Removes the version of the first key-value pair of a range. */
function withoutVersion(step: CallStep, answer: Answer): Answer {
  if (step.path !== pathOf("Range")) return answer;
  const text = JSON.stringify(answer.messages);
  return {
    ...answer,
    messages: JSON.parse(text.replace(/,"version":[^,}]+/, "")) as Answer["messages"],
  };
}

describe("a differential run", () => {
  test("finds no difference between two servers of the same kind", async () => {
    const { found } = await runSeed(3, { ...BOTH, calls: 100 });
    assert.equal(found, undefined);
  });

  test("finds an altered response and shrinks the sequence to the steps that reproduce it", async () => {
    const options = { ...BOTH, calls: 120, plant: withoutVersion, shrinkRunsMax: 14 };
    const { found } = await runSeed(7, options);
    assert.ok(found !== undefined, "the sequence has no range that returns a key");
    const { programme, difference } = found;
    const script = programme.steps.map(showStep).join("\n");
    assert.match(difference.mismatches[0]?.path ?? "", /^messages\[0\]\.kvs\[\d+\]\.version$/);
    assert.match(script.split("\n").at(-1) ?? "", /^\/etcdserverpb\.KV\/Range /);
    assert.ok(programme.steps.length <= 12, script);
  });
});
