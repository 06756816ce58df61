/**
 * Runs recovery simulations, one per seed: random kvorumctl commands under every kind of fault.
 *
 *   pnpm test sim-recovery --seeds 100    run seeds 1 to 100, and print the failures and what the runs covered
 *   pnpm test sim-recovery --seed 17      run one seed and print every event
 *
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import { loadRecovery } from "./recovery/load-recovery.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "10" },
    from: { type: "string", default: "1" },
    seed: { type: "string" },
  },
});

/** Every twentieth seed runs twice, and both runs must be identical. */
const REPEAT_EVERY = 20;

const { runRecoverySeed } = await loadRecovery();
const print = values.seed === undefined ? undefined : console.log;
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
const totals = new Map<string, number>();

/** Returns the first violation for a seed, or undefined. */
async function findViolation(seed: number): Promise<string | undefined> {
  const { counts, digest, violation } = await runRecoverySeed(seed, print);
  for (const [name, times] of counts) totals.set(name, (totals.get(name) ?? 0) + times);
  if (violation?.cause instanceof Error) print?.(violation.cause.stack);
  if (violation !== undefined || seed % REPEAT_EVERY !== 0 || print !== undefined) {
    return violation?.message;
  }
  return (await runRecoverySeed(seed)).digest === digest
    ? undefined
    : "two runs of this seed differ";
}

let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  const problem = await findViolation(seed);
  if (problem === undefined) continue;
  failed++;
  console.log(`seed ${seed}: ${problem}`);
}
const covered = [...totals].map(([name, total]) => `${name}: ${total}`);
console.log(covered.sort().join(", "));
console.log(`${count - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
