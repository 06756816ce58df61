/**
 * Bundles the entry points that applications import. Each is one CommonJS file, which Jest can load, and an ES module
 * that re-exports it, so that `import` and `require` share their classes.
 */
import { writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { build as bundle, type BuildOptions, type Plugin } from "esbuild";
import { commonOptions, listInputs, REAL_TIMERS } from "./bundles.ts";
import { requireMatches } from "./require-matches.ts";

async function buildEntry(
  root: string,
  target: string,
  name: string,
  own: BuildOptions,
): Promise<string[]> {
  // The layout stays, for debugging. The syntax is simplified, because the minifier of webpack 5.114 miscompiles the
  // optional calls in grpc-js as TypeScript emits them.
  const options = { ...commonOptions(root), minifyWhitespace: false, ...own };
  const outfile = join(target, `${name}.cjs`);
  await bundle({ ...options, format: "cjs", outfile });
  // esbuild lists the exports only of an ES module.
  const { metafile } = await bundle({ ...options, format: "esm", metafile: true, write: false });
  const names = Object.values(metafile.outputs).flatMap((output) => output.exports);
  writeFileSync(
    join(target, `${name}.js`),
    `export { ${names.join(", ")} } from "./${name}.cjs";\n`,
  );
  return listInputs(metafile);
}

/** Bundles the client with grpc-js, whose calls of `require` would fail in an application's ESM bundle. */
export function buildClient(root: string, target: string, name = "client"): Promise<string[]> {
  return buildEntry(root, target, name, {
    entryPoints: ["scripts/package/client-entry.ts"],
    inject: [REAL_TIMERS],
    plugins: [withoutRequire].map(requireMatches),
  });
}

/** Bundles the entry point of `kvorum`. `buildModules` bundles the server that it loads. */
export async function buildEmbedding(root: string, target: string): Promise<string[]> {
  const outfile = join(target, "real-timers.cjs");
  await bundle({ ...commonOptions(root), format: "cjs", entryPoints: [REAL_TIMERS], outfile });
  return buildEntry(root, target, "index", {
    entryPoints: ["scripts/package/embed-entry.ts"],
    plugins: [requireMatches(externalServer)],
  });
}

const externalServer: Plugin = {
  name: "external-server",
  setup(build) {
    build.onResolve({ filter: /\/embed\/index\.ts$/ }, () => ({
      path: "./embed.js",
      external: true,
    }));
    build.onResolve({ filter: /\/real-timers\.ts$/ }, () => ({
      path: "./real-timers.cjs",
      external: true,
    }));
  },
};

/** Loads Node's modules with `process.getBuiltinModule`, which works in both formats, and which bundlers leave alone. */
const withoutRequire: Plugin = {
  name: "without-require",
  setup(build) {
    build.onResolve({ filter: /^\w/ }, ({ path }) =>
      isBuiltin(path) ? { path: path.replace(/^node:/, ""), namespace: "builtin" } : undefined,
    );
    build.onLoad({ filter: /^/, namespace: "builtin" }, ({ path }) => {
      const module = `process.getBuiltinModule("node:${path}")`;
      // Fake timers also replace the exports of the timer modules.
      return {
        contents: `module.exports = ${path.startsWith("timers") ? `{ ...${module} }` : module};`,
      };
    });
    // grpc-js needs the loader only to serve channelz.
    build.onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path }) => ({
      path,
      namespace: "empty",
    }));
    build.onLoad({ filter: /^/, namespace: "empty" }, () => ({ contents: "" }));
  },
};
