/** Loads TypeScript files, under their own URLs, from the output of transpiled-sources.ts. It runs from that output. */
import { existsSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const self = new URL(import.meta.url);
const root = self.searchParams.get("root")!;

registerHooks({
  load(url, context, nextLoad) {
    if (!url.startsWith(root) || !url.endsWith(".ts")) return nextLoad(url, context);
    const output = new URL(`../../${url.slice(root.length)}.mjs`, self);
    // A test may have written the file.
    if (!existsSync(output)) return nextLoad(url, context);
    const source = `${readFileSync(output, "utf8")}//# sourceMappingURL=${output.pathname}.map`;
    return { format: "module", source, shortCircuit: true };
  },
});
