/**
 * Runs random edits, compactions and a member kill, with `undo` to random earlier points.
 *
 * Usage: `pnpm test undo [--seed 1] [--edits 1000] [--undos 10]`
 */
import { parseArgs } from "node:util";
import { runUndoWorkload } from "./undo-workload.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    edits: { type: "string", default: "1000" },
    undos: { type: "string", default: "10" },
  },
});
const [seed, edits, undos] = [values.seed, values.edits, values.undos].map(Number);
await runUndoWorkload({
  seed: seed ?? 1,
  edits: edits ?? 0,
  undos: undos ?? 0,
  log: (line) => console.log(line),
});
process.exit(0);
