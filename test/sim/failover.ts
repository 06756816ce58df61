/** Runs the simulator of the client's failover policy. With `--seed`, it prints the events of that schedule. */
import { parseArgs } from "node:util";
import { runSchedule } from "../../packages/client/src/testing/sim/run-schedule.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "2000" },
    from: { type: "string", default: "1" },
    seed: { type: "string" },
  },
});
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
if (!Number.isInteger(first) || !Number.isInteger(count) || count < 1) {
  throw new Error("--seeds, --from and --seed take a positive integer");
}

let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  const { violations, log } = await runSchedule(seed);
  if (values.seed !== undefined) console.log(log.join("\n"));
  for (const violation of violations) console.log(`seed ${seed} (${log[0]}): ${violation}`);
  if (violations.length > 0) failed++;
}
console.log(`${count} schedules, ${failed} with a violation`);
process.exitCode = failed > 0 ? 1 : 0;
