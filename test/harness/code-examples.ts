/** Finds and runs the `js` and `ts` blocks of a page. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { transform } from "esbuild";
import { runCommand, type RunResult } from "./run-command.ts";

const root = join(import.meta.dirname, "../..");
const HEADING_OR_BLOCK = /^#+ (.*)$|^```(.*)\n([\s\S]*?)^```/gm;

export interface Example {
  /** The nearest heading. Further blocks under it are numbered, as in "Watches (2)". */
  readonly title: string;
  readonly code: string;
  /** False for a block marked `ts no-run`, which needs more than a cluster. Its types are still checked. */
  readonly isRun: boolean;
}

export function readExamples(page: string): Example[] {
  const text = readFileSync(join(root, page), "utf8");
  const examples: Example[] = [];
  let section = { heading: "", count: 0 };
  for (const [, heading, info = "", code = ""] of text.matchAll(HEADING_OR_BLOCK)) {
    if (heading !== undefined) section = { heading, count: 0 };
    if (!/^[jt]s\b/.test(info)) continue;
    section.count += 1;
    const title = section.count === 1 ? section.heading : `${section.heading} (${section.count})`;
    examples.push({ title, code, isRun: !info.endsWith(" no-run") });
  }
  assert.equal(examples.length, text.match(/```[jt]s\b/g)?.length, `the examples of ${page}`);
  return examples;
}

/** Runs an example on the sources. */
export async function runExample(code: string): Promise<RunResult> {
  const { code: input } = await transform(code, { loader: "ts" });
  const flags = ["--conditions=source", "--input-type=module"];
  return runCommand(process.execPath, flags, { cwd: root, input, timeoutMs: 120_000 });
}
