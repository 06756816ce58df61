/**
 * Applies every corruption in corruptions.ts to the data directory of a stopped member, and starts a member on each
 * result.
 *
 * Usage: `pnpm test corruption [--keys 600] [--flips 300] [--seed 1] [--at-once 2] [--flips-only]`
 */
import { parseArgs } from "node:util";
import { runCorruptionCases } from "./corruption-cases.ts";
import { truncations, bitFlips, removals } from "./corruptions.ts";
import { MANY_KEYS, prepareStore } from "./prepared-store.ts";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "600" },
    flips: { type: "string", default: "300" },
    seed: { type: "string", default: "1" },
    "at-once": { type: "string", default: "2" },
    "flips-only": { type: "boolean", default: false },
  },
});
const log = (line: string): void => console.log(line);
const keys = Number(values.keys);
for (const isKilled of [false, true]) {
  const store = await prepareStore({ keys, valueBytes: keys > MANY_KEYS ? 100 : 1500, isKilled });
  const { dataDir, files } = store;
  const flipOptions = { count: Math.ceil(Number(values.flips) / 2), seed: Number(values.seed) };
  const others = values["flips-only"] ? [] : [...removals(files), ...truncations(dataDir, files)];
  const corruptions = [...others, ...bitFlips(dataDir, files, flipOptions)];
  log(`${corruptions.length} corruptions of a member that was ${isKilled ? "killed" : "stopped"}`);
  const counts = await runCorruptionCases(store, corruptions, {
    concurrency: Number(values["at-once"]),
    log,
  });
  log([...counts].map(([outcome, count]) => `${count} ${outcome}`).join(", "));
  await store.cluster.dispose();
}
process.exit(0);
