/**
 * Plants each bug of mutations.ts in a bundle of the simulations, and fails unless they find it.
 *
 * Usage: `pnpm test sim-mutations [PART-OF-A-NAME …]`
 */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { findClientViolation } from "../../linearizability/find-client-violation.ts";
import type { Library } from "../../linearizability/workload.ts";
import type * as Bundle from "./first-violation.ts";
import { type Edit, type Mutation, MUTATIONS } from "./mutations.ts";

const PACKAGES = join(import.meta.dirname, "../../../packages");

function applyEdits(root: string, edits: readonly Edit[]): Plugin {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of edits) {
    const path = join(root, "src", file);
    const parts = (sources.get(path) ?? readFileSync(path, "utf8")).split(find);
    if (parts.length !== 2) throw new Error(`${file} must contain this exactly once: ${find}`);
    sources.set(path, parts.join(replace));
  }
  return {
    name: "mutation",
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? undefined : { contents, loader: "ts" };
      }),
  };
}

async function loadMutated(
  root: string,
  entryPoint: string,
  { name, edits }: Mutation,
): Promise<unknown> {
  // The bundle finds the package's dependencies from here.
  const outfile = join(root, "node_modules/.cache", `mutation-${process.pid}-${name}.mjs`);
  await build({
    entryPoints: [entryPoint],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    plugins: [applyEdits(root, edits)],
  });
  return import(pathToFileURL(outfile).href).finally(() => rmSync(outfile));
}

async function findBug(mutation: Mutation): Promise<string | undefined> {
  const { simulation, symptom } = mutation;
  if (simulation === "client") {
    const root = join(PACKAGES, "client");
    const library = await loadMutated(root, join(root, "src/index.ts"), mutation);
    return findClientViolation(library as Library, symptom);
  }
  const entryPoint = join(import.meta.dirname, "first-violation.ts");
  const bundle = await loadMutated(join(PACKAGES, "server"), entryPoint, mutation);
  return (bundle as typeof Bundle).firstViolation(simulation, mutation);
}

const filters = process.argv.slice(2);
const selected = MUTATIONS.filter(
  ({ name }) => filters.length === 0 || filters.some((part) => name.includes(part)),
);
let failed = 0;
for (const mutation of selected) {
  const found = await findBug(mutation);
  if (found === undefined) failed++;
  console.log(`${mutation.name}: ${found ?? "not found"}`);
}
console.log(`${selected.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 || selected.length === 0 ? 1 : 0;
