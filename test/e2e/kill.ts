/**
 * Kills members under load for the given number of rounds.
 *
 * Usage: `pnpm test kill [--rounds 20]`
 */
import { parseArgs } from "node:util";
import { runKillRounds } from "./kill-rounds.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "20" } } });
await runKillRounds({ rounds: Number(values.rounds), log: (line) => console.log(line) });
process.exit(0);
