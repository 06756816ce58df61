/** Bundles the package's ES modules. `programs.ts` bundles the executables, and `libraries.ts` the entry points. */
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build as bundle, type BuildOptions, type Metafile, type Plugin } from "esbuild";
import * as realTimers from "./real-timers.ts";
import { requireMatches } from "./require-matches.ts";

/** Native libraries are installed rather than bundled. ink imports its devtools only in development mode. */
const EXTERNAL = [
  "@harperfast/rocksdb-js",
  "classic-level",
  "bcrypt",
  "koffi",
  "react-devtools-core",
];

export function commonOptions(root: string): BuildOptions & { metafile: true } {
  return {
    absWorkingDir: root,
    bundle: true,
    metafile: true,
    platform: "node",
    target: "node26",
    conditions: ["source"],
    external: EXTERNAL,
    define: { "process.env.NODE_ENV": '"production"' },
    // Names stay, for stack traces and profiles. `keepNames` would restore them whenever a closure is created, which
    // is slow.
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: "none",
    logLevel: "warning",
  };
}

/** CommonJS libraries call `require` for Node's built-in modules. */
const REQUIRE =
  'import{createRequire as __createRequire}from"node:module";const require=__createRequire(import.meta.url);';

export const REAL_TIMERS = join(import.meta.dirname, "real-timers.ts");

/** The server loads on first use, when the timers may be fake. It takes the ones that the entry point has captured. */
const sharedTimers: Plugin = {
  name: "shared-timers",
  setup(build) {
    const lines = Object.keys(realTimers).map((name) => {
      const local = name.replace(".", "_");
      return `const ${local} = timers["${name}"]; export { ${local} as "${name}" };`;
    });
    const contents = `import timers from "./real-timers.cjs"; ${lines.join("")}`;
    build.onLoad({ filter: /real-timers\.ts$/ }, () => ({ contents }));
    build.onResolve({ filter: /real-timers\.cjs$/ }, ({ path }) => ({ path, external: true }));
  },
};

/** Bundles the daemon's worker threads, the embedded server, and rarely used parts of the CLI. */
export async function buildModules(root: string, target: string): Promise<string[]> {
  const { metafile, outputFiles } = await bundle({
    ...commonOptions(root),
    write: false,
    format: "esm",
    splitting: true,
    banner: { js: REQUIRE },
    inject: [REAL_TIMERS],
    plugins: [requireMatches(sharedTimers)],
    entryPoints: {
      "snapshot-thread": "packages/server/src/store/snapshot-file/snapshot-thread.ts",
      "age-thread": "packages/server/src/base/age/age-thread.ts",
      "audit-thread": "packages/server/src/features/audit/audit-thread.ts",
      "sha256-thread": "packages/server/src/base/env/sha256-thread.ts",
      embed: "packages/server/src/daemon/embed/index.ts",
      offline: "packages/server/src/daemon/offline/index.ts",
      "ink-renderer": "packages/ctl/src/ui/terminal/ink-renderer.ts",
      "grammar-completions": "packages/ctl/src/completion/grammar-completions.ts",
      "schema-table": "packages/ctl/src/kubernetes/schema-table.ts",
    },
    // The hash in a chunk's name covers the paths from here to its sources, which must be the same in every checkout.
    outdir: join(root, "dist"),
  });
  for (const { path, contents } of outputFiles)
    writeFileSync(join(target, basename(path)), contents);
  return listInputs(metafile);
}

export function listInputs(metafile: Metafile): string[] {
  return Object.values(metafile.outputs).flatMap((output) =>
    Object.entries(output.inputs).flatMap(([path, { bytesInOutput }]) =>
      bytesInOutput > 0 ? [path] : [],
    ),
  );
}
