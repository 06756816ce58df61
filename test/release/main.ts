/**
 * Says whether this commit can be released: builds the archive, and runs the parts of parts.ts on it. test/README.md
 * describes the options. With operands, the exit status covers only the selected steps; the verdict always covers all.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { listParts, selectParts } from "./parts.ts";
import { findObstacle, formatReport, judgePart } from "./report.ts";
import { Results } from "./results.ts";
import { runParts } from "./run-parts.ts";
import { readSource } from "./source.ts";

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
      keep: { type: "boolean", default: false },
      retry: { type: "boolean", default: false },
      report: { type: "boolean", default: false },
      seed: { type: "string" },
      scale: { type: "string" },
    },
  });
  for (const name of OVERRIDES) delete process.env[name];
  const logDir = join(dir, "logs");
  mkdirSync(logDir, { recursive: true });
  const options = { ...values, source: readSource(root), seed: parseCount("seed", values.seed) };
  const results = new Results(join(dir, "results.json"), options);
  const parts = listParts(results.seed, parseCount("scale", values.scale));
  const selected = selectParts(parts, words);
  const isNamed = words.length > 0;
  const pending = selected
    .map((part) => ({
      ...part,
      steps: part.steps.filter(({ name }) => results.needsRun(name, isNamed)),
    }))
    .filter(({ steps }) => steps.length > 0);
  if (!values.report && pending.length > 0) {
    console.log(`testing ${results.source} with --seed ${results.seed}`);
    results.save();
    await runParts(pending, results, logDir);
  }
  console.log(`\n${formatReport(parts, results)}`);
  if (isNamed) return selected.every((part) => judgePart(part, results) === "passed");
  return findObstacle(parts, results) === undefined;
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(`no verdict: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(2);
}
