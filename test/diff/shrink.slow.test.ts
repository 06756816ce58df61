import assert from "node:assert/strict";
import { test } from "node:test";
import { generateSequence } from "./generate/sequence.ts";
import { type Sequence, formatStep, type Step } from "./sequence.ts";
import { shrink, simplerValues } from "./shrink.ts";

const PUT = "/etcdserverpb.KV/Put";
const TXN = "/etcdserverpb.KV/Txn";

const isCall = (step: Step, path: string): boolean => step.do === "call" && step.path === path;

/** Reports whether a put precedes a transaction that contains a range with a limit. */
function hasPutThenLimit({ steps }: Sequence): Promise<boolean> {
  const put = steps.findIndex((step) => isCall(step, PUT));
  const txn = steps.findLastIndex(
    (step) => isCall(step, TXN) && formatStep(step).includes('"limit":3'),
  );
  return Promise.resolve(put >= 0 && put < txn && txn === steps.length - 1);
}

test("a sequence is shrunk to the steps and arguments that matter", async () => {
  const sequence = generateSequence(4, 200);
  const last: Step = {
    do: "call",
    path: TXN,
    request: {
      compare: [{ key: "a", version: 1 }],
      success: [
        { request_put: { key: "b" } },
        { request_range: { key: "a", limit: 3, keys_only: true } },
      ],
    },
  };
  const steps = [...sequence.steps, last, ...sequence.steps];
  const shortest = await shrink(
    { ...sequence, steps },
    sequence.steps.length,
    hasPutThenLimit,
    400,
  );
  assert.deepEqual(shortest.steps.map(formatStep), [
    `${PUT} {}`,
    `${TXN} {"success":[{"request_range":{"limit":3}}]}`,
  ]);
});

test("the run budget is respected", async () => {
  let runs = 0;
  const counted = (): Promise<boolean> => Promise.resolve(++runs < 0);
  await shrink(generateSequence(1, 100), 50, counted, 7);
  assert.equal(runs, 7);
});

test("references and booleans are not replaced by other values", () => {
  assert.deepEqual(simplerValues({ $rev: -3 }), []);
  assert.deepEqual(simplerValues(true), []);
});
