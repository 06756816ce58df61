/**
 * Runs the same applications through the same faults on Kvorum and on its references, and fails if they fare worse on Kvorum.
 *
 * Usage: `pnpm test safeguards [--seed 1] [--filled] [--limit-mib N] [--release VERSION] [DISTURBANCE …]`
 *        `pnpm test safeguards --combinations N [--seed 1] [--compare-all] [--release VERSION] [FACTOR …]`
 *        `pnpm test safeguards [--release VERSION] STATE …`
 *
 * The first form runs one disturbance at a time, beside etcd. The seed draws the data, the order and the targets. `--filled`
 * runs only Kvorum, at two thirds of its data budget, and allows no failure but the listed exceptions. The limit is 256 MiB,
 * or 512 with `--filled`.
 *
 * The second form runs the combinations of N seeds that have the named factors, beside etcd and 0.7.0. The references can
 * only excuse failures, so they run a combination only if it has any, or with `--compare-all`.
 *
 * The third form runs the named states of `states/states.ts` beside etcd, without the other factors of a combination.
 *
 * `--release` tests an earlier release instead of the checkout.
 */
import { parseArgs } from "node:util";
import { serverCommand } from "../harness/server-kind.ts";
import { releaseCommand } from "../upgrade/released-build.ts";
import { drawCombinations, FACTORS, formatCombination } from "./combinations/draw-combination.ts";
import { runCombination } from "./combinations/run-combination.ts";
import { DISTURBANCES } from "./disturbances.ts";
import { Evidence } from "./evidence.ts";
import { type Failure, formatFailures } from "./failure.ts";
import { fillForComparison, fillTwoThirds } from "./fill.ts";
import { findReached, formatReached } from "./probes.ts";
import { findPrograms } from "./programs.ts";
import { drawPlan, runPlan, type Step } from "./run-plan.ts";
import { runStates } from "./states/run-states.ts";
import { STATES } from "./states/states.ts";
import { Testbed, type TestbedOptions } from "./testbed.ts";
import { findRegressions, findViolations } from "./verdict.ts";

/** Bystanders must fare as well as on this release. */
const REFERENCE_RELEASE = "0.7.0";
/** A restart with four fifths of this leaves the 256 MiB that a busy member needs. */
const COMBINATION_LIMIT_MIB = 320;

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    filled: { type: "boolean", default: false },
    "limit-mib": { type: "string" },
    release: { type: "string" },
    combinations: { type: "string" },
    "compare-all": { type: "boolean", default: false },
  },
});
const isCombined = values.combinations !== undefined;
const hasOnlyStates = !isCombined && names.length > 0 && names.every((name) => name in STATES);
const known = Object.keys(isCombined ? FACTORS : DISTURBANCES);
if (!hasOnlyStates && !names.every((name) => known.includes(name))) {
  console.error(`a ${isCombined ? "factor" : "disturbance"} must be one of: ${known.join(", ")}`);
  process.exit(2);
}
const seed = Number(values.seed);
const defaultLimitMib = isCombined ? COMBINATION_LIMIT_MIB : values.filled ? 512 : 256;
const limitMib = Number(values["limit-mib"] ?? defaultLimitMib);
const results: { name: string; violations: Failure[] }[] = [];
const reached: string[] = [];

async function findKvorum(release: string | undefined): Promise<TestbedOptions> {
  const command = await (release === undefined ? serverCommand("kvorum") : releaseCommand(release));
  return { kind: "kvorum", command, limitMib, label: release ?? "kvorum" };
}

async function findEtcd(): Promise<TestbedOptions> {
  return { kind: "etcd", command: await serverCommand("etcd"), limitMib };
}

/** Only the server under test counts for the probes. */
async function runTested<T>(run: (options: TestbedOptions) => Promise<T>): Promise<T> {
  const evidence = new Evidence();
  const result = await run({ ...(await findKvorum(values.release)), evidence });
  reached.push(...findReached(evidence));
  return result;
}

async function runSteps(plan: readonly Step[], options: TestbedOptions): Promise<Failure[][]> {
  const bed = await Testbed.start(options);
  try {
    const store = await (values.filled ? fillTwoThirds : fillForComparison)(bed, seed);
    const failures = await runPlan(bed, plan);
    await store.verify(bed.client);
    return failures;
  } finally {
    await bed.dispose();
  }
}

async function compareDisturbances(): Promise<void> {
  const plan = drawPlan(seed).filter(({ name }) => names.length === 0 || names.includes(name));
  const kvorum = await runTested((options) => runSteps(plan, options));
  const etcd = values.filled ? [] : await runSteps(plan, await findEtcd());
  for (const [i, { name }] of plan.entries()) {
    results.push({ name, violations: findViolations(name, kvorum[i]!, etcd[i] ?? []) });
  }
}

async function compareStates(): Promise<void> {
  const kvorum = await runTested((options) => runStates(names, options));
  const etcd = await runStates(names, await findEtcd());
  for (const [i, name] of names.entries()) {
    results.push({ name, violations: findViolations(name, kvorum[i]!, etcd[i]!) });
  }
}

async function compareCombinations(): Promise<void> {
  for (const combination of drawCombinations(seed, Number(values.combinations), names)) {
    const failures = await runTested((options) => runCombination(combination, options));
    const references: Failure[][] = [];
    if (values["compare-all"] || findRegressions(combination.names, failures, []).length > 0) {
      const servers = [await findKvorum(REFERENCE_RELEASE)];
      if (!combination.names.some((name) => FACTORS[name]!.isKvorumOnly))
        servers.push(await findEtcd());
      for (const server of servers) references.push(await runCombination(combination, server));
    }
    const violations = findRegressions(combination.names, failures, references);
    results.push({ name: formatCombination(combination), violations });
  }
}

await findPrograms();
if (hasOnlyStates) await compareStates();
else await (isCombined ? compareCombinations() : compareDisturbances());
for (const { name, violations } of results) {
  const verdict = violations.length > 0 ? "not ok" : "ok    ";
  console.log([`${verdict} ${name}`, ...formatFailures(violations)].join("\n"));
}
console.log(formatReached(reached).join("\n"));
const failed = results.filter(({ violations }) => violations.length > 0).length;
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exit(failed > 0 ? 1 : 0);
