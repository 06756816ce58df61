/**
 * Plants each bug of mutations.ts in a bundle of the simulations, and fails unless they find it.
 *
 * Usage: `pnpm test sim-mutations [PART-OF-A-NAME …]`
 */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import type * as Bundle from "./first-violation.ts";
import { type Edit, type Mutation, MUTATIONS } from "./mutations.ts";

const server = join(import.meta.dirname, "../../../packages/server");
/** The bundles find the server's dependencies from here. */
const outdir = join(server, "node_modules/.cache", `mutations-${process.pid}`);

function applyEdits(edits: readonly Edit[]): Plugin {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of edits) {
    const path = join(server, "src", file);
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

async function findBug(mutation: Mutation): Promise<string | undefined> {
  const outfile = join(outdir, `${mutation.name}.mjs`);
  await build({
    entryPoints: [join(import.meta.dirname, "first-violation.ts")],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    plugins: [applyEdits(mutation.edits)],
  });
  const { firstViolation } = (await import(pathToFileURL(outfile).href)) as typeof Bundle;
  return firstViolation(mutation);
}

const filters = process.argv.slice(2);
const selected = MUTATIONS.filter(
  ({ name }) => filters.length === 0 || filters.some((part) => name.includes(part)),
);
let failed = 0;
mkdirSync(outdir, { recursive: true });
try {
  for (const mutation of selected) {
    const found = await findBug(mutation);
    if (found === undefined) failed++;
    console.log(`${mutation.name}: ${found ?? "not found"}`);
  }
} finally {
  rmSync(outdir, { recursive: true });
}
console.log(`${selected.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 || selected.length === 0 ? 1 : 0;
