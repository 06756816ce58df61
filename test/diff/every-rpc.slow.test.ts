/** Compares the headers, trailers and end of stream of each RPC, including those that random sequences never call. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference } from "./differential.ts";
import { everyRpcSequence } from "./generate/every-rpc.ts";
import { transportSequence } from "./generate/transport.ts";
import { METHOD_PATHS } from "./methods.ts";
import { runSequence } from "./run-sequence.ts";

const OPTIONS = { left: "etcd", right: "kvorum" } as const;
const { skip } = await goTools("etcd");

test("the sequence calls every RPC", () => {
  const called = everyRpcSequence().steps.map((step) => ("path" in step ? step.path : ""));
  assert.deepEqual(
    METHOD_PATHS.filter((path) => !called.includes(path)),
    [],
  );
});

for (const [name, sequence] of [
  ["every RPC", everyRpcSequence()],
  ["a call that violates the protocol", transportSequence()],
] as const) {
  test(`${name} is answered as by etcd`, { skip }, async () => {
    const { difference } = await runSequence(sequence, OPTIONS);
    if (difference !== undefined) assert.fail(formatDifference(sequence, difference, OPTIONS));
  });
}
