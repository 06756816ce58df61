/** The differential tests against the releases of etcd that most users migrate from. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference } from "./differential.ts";
import { EARLIER_DIFFERENCES, withoutChangedRequests } from "./earlier-releases.ts";
import { everyRpcSequence } from "./generate/every-rpc.ts";
import { generateSequence } from "./generate/sequence.ts";
import { runSequence } from "./run-sequence.ts";

const CALLS = 300;
const SEQUENCES = [
  ["every RPC", everyRpcSequence()],
  ...[2, 3, 4, 10, 11, 13, 15].map(
    (seed) => [`seed ${seed}`, generateSequence(seed, CALLS)] as const,
  ),
] as const;

for (const release of ["etcd-3.5", "etcd-3.6"] as const) {
  for (const [name, whole] of SEQUENCES) {
    test(`${release}, ${name}: all responses match, except for known differences`, async (t) => {
      const tools = await goTools(release);
      if (tools.skip !== false) return t.skip(tools.skip);
      const options = {
        left: "etcd",
        right: "kvorum",
        leftCommand: [tools.path[release]],
        knownDifferences: EARLIER_DIFFERENCES,
      } as const;
      const sequence = withoutChangedRequests(whole);
      const { difference } = await runSequence(sequence, options);
      if (difference !== undefined) assert.fail(formatDifference(sequence, difference, options));
    });
  }
}
