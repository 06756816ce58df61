/**
 * Runs a scenario on hosts in network namespaces. Needs Linux, root, iproute2 and nftables.
 *
 * Usage: `pnpm test:hosts lifecycle`, or `pnpm test:hosts faults [--seed N] [--rounds N] [--kind FAULT]... [--verbose]`
 */
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";
import { FAULT_KINDS, runFaults } from "./faults.ts";
import { runLifecycle } from "./lifecycle.ts";
import { createBridge } from "./network.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    isolated: { type: "boolean", default: false },
    seed: { type: "string", default: "1" },
    rounds: { type: "string" },
    kind: { type: "string", multiple: true },
    verbose: { type: "boolean", default: false },
  },
});
const kinds = values.kind ?? FAULT_KINDS;
const [seed, rounds] = [Number(values.seed), Number(values.rounds ?? kinds.length)];
if (!Number.isInteger(seed) || !Number.isInteger(rounds) || rounds < 1) {
  console.error("--seed must be an integer, and --rounds a positive integer");
  process.exit(2);
}
if (!kinds.every((kind) => FAULT_KINDS.includes(kind))) {
  console.error(`--kind must be one of: ${FAULT_KINDS.join(", ")}`);
  process.exit(2);
}
const log = (line: string): void => console.log(line);
const scenarios = new Map([
  ["lifecycle", () => runLifecycle(log)],
  ["faults", () => runFaults({ seed, rounds, kinds, isVerbose: values.verbose }, log)],
]);
const scenario = scenarios.get(positionals[0] ?? "");
if (scenario === undefined) {
  console.error(`name a scenario: ${[...scenarios.keys()].join(", ")}`);
  process.exit(2);
}

if (!values.isolated) {
  const reason = await netnsSkipReason();
  if (reason !== false) {
    console.error(`skipped: ${reason}`);
    process.exit(2);
  }
  // In namespaces of its own, the scenario reaches no other network and leaves no process or mount behind.
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1), "--isolated"];
  process.exit(spawnSync("unshare", [...UNSHARE_FLAGS, ...self], { stdio: "inherit" }).status ?? 1);
}

await createBridge();
await scenario();
process.exit(0);
