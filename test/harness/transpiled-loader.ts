/** Loads TypeScript files, under their own URLs, from the output of transpiled-sources.ts. It runs from that output. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";
import type * as Esbuild from "esbuild";

const self = new URL(import.meta.url);
const root = self.searchParams.get("root")!;

function readOutput(url: string): string {
  const output = new URL(`../../${url.slice(root.length)}.mjs`, self);
  if (url.startsWith(root) && existsSync(output)) {
    return `${readFileSync(output, "utf8")}//# sourceMappingURL=${output.pathname}.map`;
  }
  // A test has written or copied this file.
  const { transformSync } = createRequire(root)("esbuild") as typeof Esbuild;
  const loader = url.endsWith("x") ? "tsx" : "ts";
  return transformSync(readFileSync(new URL(url)), { loader, jsx: "automatic" }).code;
}

registerHooks({
  load: (url, context, nextLoad) =>
    /\.tsx?$/.test(url)
      ? { format: "module", source: readOutput(url), shortCircuit: true }
      : nextLoad(url, context),
});
