/** Transpiles the repository once for all suites. Each suite would otherwise strip the types of all its imports again. */
import { readdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { makeTempDir } from "./cleanup.ts";

const root = join(import.meta.dirname, "../..");

/** Resolves to the Node.js flags that load TypeScript files from the result, which is removed when this process exits. */
export async function transpileSources(): Promise<string[]> {
  const packages = readdirSync(join(root, "packages")).map((name) => `packages/${name}/src`);
  const entryPoints = [...packages, "test", "scripts", "bench"].flatMap((dir) =>
    readdirSync(join(root, dir), { recursive: true, encoding: "utf8" })
      .filter((file) => /(?<!\.d)\.ts$/.test(file))
      .map((file) => ({ in: join(root, dir, file), out: join(dir, file) })),
  );
  const outdir = realpathSync(makeTempDir("transpiled"));
  await build({
    entryPoints,
    outdir,
    outExtension: { ".js": ".mjs" },
    format: "esm",
    platform: "node",
    target: "node26",
    tsconfig: join(root, "tsconfig.base.json"),
    sourcemap: "external",
    sourcesContent: false,
    logLevel: "error",
  });
  const loader = pathToFileURL(join(outdir, "test/harness/transpiled-loader.ts.mjs"));
  loader.searchParams.set("root", pathToFileURL(join(root, "/")).href);
  return ["--enable-source-maps", `--import=${loader.href}`];
}
