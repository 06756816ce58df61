/**
 * Kills members under load for the given number of rounds. In the second half, they restart from Raft snapshots.
 *
 * Usage: `pnpm test kill [--rounds 20]`
 */
import { parseArgs } from "node:util";
import { FREQUENT_SNAPSHOTS, runKillRounds } from "./kill-rounds.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "20" } } });
const rounds = Math.ceil(Number(values.rounds) / 2);
for (const flags of [{}, FREQUENT_SNAPSHOTS]) {
  await runKillRounds({ rounds, flags, log: (line) => console.log(line) });
}
process.exit(0);
