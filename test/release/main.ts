/**
 * Says whether this commit can be released: builds the archive, and runs the parts of parts.ts on it. test/README.md
 * describes the options. With operands, the table and the exit status cover only the selected steps, and there is no
 * verdict.
 */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { listParts, selectParts } from "./parts.ts";
import { findObstacle, formatReport, formatVerdict, judgePart } from "./report.ts";
import { formatCommand, Results } from "./results.ts";
import { runParts } from "./run-parts.ts";
import { defaultSeed, readSource } from "./source.ts";

const root = join(import.meta.dirname, "../..");
const dir = join(root, "node_modules/.cache/release");
/** Left over in a shell, each of these would change what a passed step means. */
const OVERRIDES = [
  "KVORUM_TEST_SERVER",
  "KVORUM_TEST_ENGINE",
  "KVORUM_TEST_NODE_OPTIONS",
  "REWRITE",
  "SEED",
];

function parseCount(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new Error(`--${flag} must be from 1 to 999999999`);
  return Number(text);
}

async function main(): Promise<boolean> {
  const { values, positionals: words } = parseArgs({
    allowPositionals: true,
    options: {
      fresh: { type: "boolean", default: false },
      full: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      retry: { type: "boolean", default: false },
      report: { type: "boolean", default: false },
      seed: { type: "string" },
      scale: { type: "string" },
    },
  });
  for (const name of OVERRIDES) delete process.env[name];
  const logDir = join(dir, "logs");
  mkdirSync(logDir, { recursive: true });
  const source = readSource(root);
  const seed = parseCount("seed", values.seed) ?? defaultSeed(source);
  const parts = listParts({ seed, isFull: values.full, scale: parseCount("scale", values.scale) });
  const selected = selectParts(parts, words);
  if (values.list) {
    for (const { name, steps } of selected) {
      for (const step of steps) console.log(`${name}\t${step.name}\t${formatCommand(step)}`);
    }
    return true;
  }
  if (values.fresh) rmSync(join(dir, "results"), { recursive: true, force: true });
  const results = new Results(join(dir, "results"), source);
  const pending = selected
    .map((part) => ({
      ...part,
      steps: part.steps.filter((step) => results.needsRun(step, values.retry)),
    }))
    .filter(({ steps }) => steps.length > 0);
  const title = `${source.commit} with --seed ${seed}${values.full ? " --full" : ""}`;
  if (!values.report && pending.length > 0) {
    console.log(`testing ${title}`);
    await runParts(pending, results, logDir);
    console.log(`this run took ${(process.uptime() / 60).toFixed(1)} minutes`);
  }
  console.log(`\nresults of ${title}\n${formatReport(selected, results)}`);
  if (words.length > 0) return selected.every((part) => judgePart(part, results) === "passed");
  console.log(formatVerdict(parts, results));
  return findObstacle(parts, results) === undefined;
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(`no verdict: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(2);
}
