/**
 * Sends requests that are derived from the .proto files to three members, which must survive them and agree.
 *
 *   pnpm test schema --seed 1 --seeds 3   every case, on three clusters
 *   --one-in N                            a sample of the cases
 *   --rpc REGEXP                          only the RPCs whose path matches
 *   --outcomes                            print how each RPC responded
 *
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import { checkRequests } from "./check-requests.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    "one-in": { type: "string", default: "1" },
    rpc: { type: "string", default: "" },
    outcomes: { type: "boolean", default: false },
  },
});

const seeds = Array.from({ length: Number(values.seeds) }, (_none, i) => Number(values.seed) + i);
let failed = 0;
for (const seed of seeds) {
  const log = (line: string): void =>
    console.log(`seed ${seed}, ${Math.round(process.uptime())} s: ${line}`);
  try {
    const outcomes = await checkRequests({
      seed,
      oneIn: Number(values["one-in"]),
      rpc: values.rpc,
      log,
    });
    for (const [path, counts] of values.outcomes ? outcomes : []) {
      for (const [outcome, count] of counts) console.log(`${path}\t${count}\t${outcome}`);
    }
  } catch (error) {
    console.log(error);
    failed++;
  }
}
console.log(`${seeds.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
