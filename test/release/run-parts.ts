/** Runs steps on the archive, and records each result as soon as it is known. */
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { runTool } from "../../scripts/archive/run-tool.ts";
import { occupyDefaultPeerPort } from "../harness/free-ports.ts";
import { prebuildTools } from "../harness/prebuild-tools.ts";
import { type Outcome, runSuite } from "../harness/suite-process.ts";
import { transpileSources } from "../harness/transpiled-sources.ts";
import { unpackArchive, type UnpackedArchive } from "../harness/unpacked-archive.ts";
import { buildArchive, buildPackage } from "../package/artifacts.ts";
import { readsProse } from "./reads-prose.ts";
import { findProblems, formatCommand, logName, type Results } from "./results.ts";
import { forEachStep } from "./schedule.ts";
import { readSource } from "./source.ts";
import { stepCounts } from "./step-counts.ts";
import type { Part, Step } from "./step.ts";
import { VM_ARTIFACTS } from "./task-parts.ts";

const root = join(import.meta.dirname, "../..");

async function buildVmArtifacts(archive: UnpackedArchive): Promise<void> {
  const dir = join(root, VM_ARTIFACTS);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { recursive: true });
  for (const file of [archive.file, await buildArchive("arm64"), await buildPackage("deb")]) {
    copyFileSync(file, join(dir, basename(file)));
  }
}

function runStep(
  step: Step,
  archive: UnpackedArchive,
  loaderFlags: readonly string[],
): Promise<Outcome> {
  const env = { ...archive.env, ...step.env };
  return runSuite({ ...step, node: archive.node, env }, loaderFlags);
}

export async function runParts(
  parts: readonly Part[],
  results: Results,
  logDir: string,
): Promise<void> {
  process.env["KVORUM_TEST_LONG"] = "1";
  const [archive, transpiled] = await Promise.all([unpackArchive(), transpileSources()]);
  const version = (await runTool(archive.node, ["--version"])).trim();
  console.log(`built ${basename(archive.file)} with Node.js ${version}`);
  const run = async (step: Step): Promise<void> => {
    const command = formatCommand(step);
    if (step.isScript) console.log(`       ${command}`);
    // Scripts, except the simulators, pass their loader flags into namespaces that may hide the transpiled files.
    const flags = step.isScript && !step.isCpuBound ? [] : transpiled;
    const outcome = await runStep(step, archive, flags);
    const { code, prose } = readSource(root);
    if (code !== results.source.code || (prose !== results.source.prose && readsProse(step))) {
      throw new Error(`the checkout changed during ${step.name}; see "git status"`);
    }
    const counts = stepCounts(outcome);
    const log = join(logDir, logName(results.record(step, counts, outcome.seconds)));
    writeFileSync(log, `${command}\n${outcome.output}`);
    const problems = findProblems(step.name, counts);
    const line = `${step.name}, ${outcome.seconds.toFixed(0)} s`;
    console.log(
      problems.length === 0 ? `ok     ${line}` : `not ok ${line}: ${problems[0]}; see ${log}`,
    );
  };
  for (const { name, steps } of parts) {
    await prebuildTools(steps, ["extended", "long", "differential"].includes(name));
    if (name === "vm") await buildVmArtifacts(archive);
  }
  occupyDefaultPeerPort();
  await forEachStep(parts, run);
}
