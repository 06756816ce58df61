/**
 * Runs cluster simulations, one per seed.
 *
 *   pnpm test sim --seeds 500     run seeds 1 to 500 and print the failures and the cases of writes with IDs
 *   pnpm test sim --seed 17       run one seed and print every event
 *   pnpm test sim --plant         inject bugs, which the checks must detect
 *   pnpm test sim --backup        give every seed continuous backup and live restores
 *   pnpm test sim --links         give every seed slow links, and check progress under load
 *   pnpm test sim --old           start every seed with its counters just below their limits
 *   pnpm test sim --write-ids     send only writes with IDs, and add authentication and rescues
 *   pnpm test sim --bystanders    let one client misbehave, bound the waits of the others, and list the safeguards not reached
 *
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import {
  PLANTED_BUGS,
  type PlantedBug,
  runSeed,
  type SeedResult,
} from "../../packages/server/src/testing/sim/run-seed.ts";
import { runWriteIdSeed } from "../../packages/server/src/testing/sim/write-ids/run-write-id-seed.ts";
import { BystanderRuns } from "./bystander-runs.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "30" },
    from: { type: "string", default: "1" },
    seed: { type: "string" },
    plant: { type: "boolean", default: false },
    links: { type: "boolean", default: false },
    old: { type: "boolean", default: false },
    "write-ids": { type: "boolean", default: false },
    bystanders: { type: "boolean", default: false },
    backup: { type: "boolean", default: false },
  },
});

const forced = { forcesBackup: values.backup, forcesLinks: values.links, forcesAge: values.old };
const bystanders = values.bystanders ? new BystanderRuns() : undefined;
const simulate = bystanders?.run ?? (values["write-ids"] ? runWriteIdSeed : runSeed);
const totals = new Map<string, number>();

/** Every twentieth seed runs twice, and both runs must be identical. */
const REPEAT_EVERY = 20;

function formatResult(result: SeedResult): string {
  const { seed, members, committed, acknowledged, reads, txns, events, digest } = result;
  const summary = `${members} members, ${committed} entries, ${acknowledged} writes acknowledged, ${reads} reads, ${txns} expensive requests, ${events} events`;
  return `seed ${seed}: ${summary}, ${digest}`;
}

async function runOne(seed: number): Promise<boolean> {
  const plant = values.plant ? PLANTED_BUGS[0] : undefined;
  const options = { seed, plant, ...forced, print: console.log };
  const result = await simulate(options);
  console.log("members" in result ? formatResult(result as SeedResult) : result.digest);
  if (result.violation !== undefined) console.log(result.violation.stack);
  return result.violation === undefined;
}

/** Returns the first violation for a seed, or undefined. */
async function findViolation(seed: number): Promise<string | undefined> {
  const result = await simulate({ seed, ...forced });
  for (const [name, times] of result.counts) totals.set(name, (totals.get(name) ?? 0) + times);
  if (result.violation !== undefined) return result.violation.message;
  if (seed % REPEAT_EVERY !== 0) return undefined;
  const rerun = await simulate({ seed, ...forced });
  return rerun.digest === result.digest ? undefined : "two runs of this seed differ";
}

async function runMany(first: number, count: number): Promise<number> {
  let failed = 0;
  for (let seed = first; seed < first + count; seed++) {
    const problem = await findViolation(seed);
    if (problem === undefined) continue;
    failed++;
    console.log(`seed ${seed}: ${problem}`);
  }
  const covered = [...totals].map(([name, total]) => `${name}: ${total}`);
  if (covered.length > 0) console.log(covered.sort().join(", "));
  return failed;
}

/** Runs seeds with an injected fault. At least one must fail, or the checks are ineffective. */
async function detectInjectedFault(
  plant: PlantedBug,
  first: number,
  count: number,
): Promise<number> {
  for (let seed = first; seed < first + count; seed++) {
    const { violation } = await runSeed({ seed, plant, ...forced });
    if (violation === undefined) continue;
    console.log(`seed ${seed} detects ${plant}: ${violation.message}`);
    return 0;
  }
  console.log(`${plant} was not detected in ${count} seeds`);
  return 1;
}

const first = Number(values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
let failed = 0;
if (values.seed !== undefined) failed = (await runOne(Number(values.seed))) ? 0 : 1;
else if (values.plant) {
  for (const plant of PLANTED_BUGS) failed += await detectInjectedFault(plant, first, count);
} else failed = await runMany(first, count);
if (bystanders !== undefined) console.log(bystanders.formatSummary());
console.log(`${count - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
