/**
 * Plants each bug of mutations.ts in a bundle of the simulations, and fails unless they find it.
 *
 * Usage: `pnpm test sim-mutations [PART-OF-A-NAME …]`
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { findClientViolation } from "../../linearizability/find-client-violation.ts";
import type { Library } from "../../linearizability/workload.ts";
import type * as Bundle from "./first-violation.ts";
import { mutatedSources, packageDir } from "./mutated-sources.ts";
import { type Mutation, MUTATIONS } from "./mutations.ts";

function replaceSources(sources: ReadonlyMap<string, string>): Plugin {
  return {
    name: "mutation",
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? undefined : { contents, loader: "ts" };
      }),
  };
}

async function loadMutated(entryPoint: string, mutation: Mutation): Promise<unknown> {
  // The bundle finds the package's dependencies from here.
  const outfile = join(
    packageDir(mutation),
    "node_modules/.cache",
    `mutation-${process.pid}-${mutation.name}.mjs`,
  );
  await build({
    entryPoints: [entryPoint],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    plugins: [replaceSources(mutatedSources(mutation))],
  });
  return import(pathToFileURL(outfile).href).finally(() => rmSync(outfile));
}

async function findBug(mutation: Mutation): Promise<string | undefined> {
  const { simulation, symptom } = mutation;
  if (simulation === "client") {
    const library = await loadMutated(join(packageDir(mutation), "src/index.ts"), mutation);
    return findClientViolation(library as Library, symptom);
  }
  const entryPoint = join(import.meta.dirname, "first-violation.ts");
  const bundle = await loadMutated(entryPoint, mutation);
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
// A planted bug can stall a simulated restore for good, and an open archive reader keeps the process alive.
process.exit(failed > 0 || selected.length === 0 ? 1 : 0);
