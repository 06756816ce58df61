/**
 * Sends the same requests to etcd and Kvorum, and compares every response.
 *
 *   pnpm test diff --calls 400 --seed 1 --seeds 50    50 sequences of 400 calls, seeds 1 to 50
 *   pnpm test diff --calls 400 --seed 17 --no-shrink  the first difference for a seed, without shrinking
 *   --survey                                          all differences for a seed in one run, without shrinking
 *   --api v2                                          the v2 API of etcd 3.5 (--enable-v2)
 *   --transport                                       calls that violate the gRPC protocol
 *   --json                                            JSON gateway requests instead of gRPC calls
 *   --access                                          changes of users, roles and passwords, and what each client may do
 *   --left kvorum                                     compare Kvorum with itself
 *   --logs                                            print the server logs with each difference
 *
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import type { ServerKind } from "../harness/server-kind.ts";
import { compareAccess } from "./access/compare-access.ts";
import { formatDifference, runSeed, type SeedOptions } from "./differential.ts";
import { generateSequence } from "./generate/sequence.ts";
import { transportSequence } from "./generate/transport.ts";
import { compareJsonBodies } from "./json-bodies.ts";
import { type Difference, runSequence } from "./run-sequence.ts";
import { ServerPair } from "./v2/differential.ts";

const { values } = parseArgs({
  options: {
    api: { type: "string", default: "v3" },
    calls: { type: "string", default: "400" },
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    left: { type: "string", default: "etcd" },
    right: { type: "string", default: "kvorum" },
    "no-shrink": { type: "boolean", default: false },
    survey: { type: "boolean", default: false },
    transport: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    access: { type: "boolean", default: false },
    logs: { type: "boolean", default: false },
  },
});

const options: SeedOptions = {
  calls: Number(values.calls),
  left: values.left as ServerKind,
  right: values.right as ServerKind,
  ...(values["no-shrink"] ? { shrinkRunsMax: 0 } : {}),
};
const first = Number(values.seed);
let failed = 0;

async function survey(seed: number): Promise<void> {
  const sequence = values.transport ? transportSequence() : generateSequence(seed, options.calls);
  let count = 0;
  const report = (difference: Difference): void => {
    count++;
    const singleStep = {
      ...sequence,
      steps: sequence.steps.slice(difference.index, difference.index + 1),
    };
    console.log(
      `step ${difference.index + 1} of ${formatDifference(singleStep, difference, options)}`,
    );
  };
  await runSequence(sequence, { ...options, survey: report });
  if (count > 0) failed++;
}

async function runJsonSeed(seed: number): Promise<void> {
  const found = await compareJsonBodies(seed, options.calls);
  for (const difference of found) console.log(difference);
  console.log(`seed ${seed}: ${found.length} JSON requests are handled differently`);
  if (found.length > 0) failed++;
}

const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => first + i);
const known = new Map<string, number>();
const v2 = values.api === "v2" ? await ServerPair.start(options.left, options.right) : undefined;

function count(found: ReadonlyMap<string, number>): void {
  for (const [name, times] of found) known.set(name, (known.get(name) ?? 0) + times);
}

for (const seed of seeds) {
  if (v2 !== undefined) {
    const { difference, ...result } = await v2.runSeed(seed, options.calls, options.shrinkRunsMax);
    count(result.known);
    console.log(difference ?? `seed ${seed}: no differences`);
    if (difference !== undefined) failed++;
    continue;
  }
  if (values.access) {
    const { fault, counts } = await compareAccess(seed, options.calls);
    count(counts);
    console.log(fault ?? `seed ${seed}: no differences`);
    if (fault !== undefined) failed++;
    continue;
  }
  if (values.json) {
    await runJsonSeed(seed);
    continue;
  }
  if (values.survey || values.transport) {
    await survey(seed);
    continue;
  }
  const started = performance.now();
  const result = await runSeed(seed, options);
  count(result.known);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  if (result.found === undefined) {
    console.log(`seed ${seed}: no differences, ${seconds} s`);
    continue;
  }
  failed++;
  const { sequence, difference } = result.found;
  console.log(`seed ${seed}: found a difference, ${seconds} s`);
  console.log(formatDifference(sequence, difference, options));
  if (values.logs) console.log(difference.logs);
}
await v2?.dispose();
for (const [name, times] of known) console.log(`known: ${name} (${times} times)`);
console.log(`${seeds.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
