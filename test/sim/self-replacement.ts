/**
 * Runs simulations of `--auto-join`, one per seed.
 *
 *   pnpm test sim-self-replacement --seeds 500     run seeds 1 to 500
 *   pnpm test sim-self-replacement --seed 17       run one seed and print every event
 *   pnpm test sim-self-replacement --plant         inject a bug, so that some seeds must find a second cluster
 *
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import { Simulation } from "./self-replacement/simulation.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "100" },
    from: { type: "string", default: "1" },
    seed: { type: "string" },
    plant: { type: "boolean", default: false },
  },
});

const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  try {
    const print = values.seed === undefined ? undefined : console.log;
    const simulation = new Simulation(seed, { print, plant: values.plant });
    console.log(`seed ${seed}: ${await simulation.run()}`);
  } catch (error) {
    failed++;
    console.log(`seed ${seed} failed: ${String(error)}`);
  }
}
console.log(`${count - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
