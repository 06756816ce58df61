/**
 * Loads the recovery simulation as one bundle, in which kvorumctl and the client library are linked against a simulated
 * host (`host/`). They use Node's timers, sockets and files directly, and their lazy imports would complete at times
 * that a seed cannot control.
 */
import { createRequire, isBuiltin } from "node:module";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { compileFunction } from "node:vm";
import { build, type Plugin } from "esbuild";
import type * as globals from "./host/globals.ts";
import type * as substitutes from "./host/substitutes.ts";
import type * as recovery from "./run-recovery-seed.ts";

const ROOT = join(import.meta.dirname, "../../..");
const SUBSTITUTES = join(import.meta.dirname, "host/substitutes.ts");
const GLOBALS = join(import.meta.dirname, "host/globals.ts");

type Substitute = keyof typeof substitutes;

/** The exports that are replaced, for importers anywhere in `packages/`. */
const REPLACED_IN_FILES: Readonly<Record<string, readonly Substitute[]>> = {
  "client/src/diagnostics/probe-endpoint.ts": ["probeEndpoint"],
  "client/src/transport/load-dialer.ts": ["loadDialer"],
  "ctl/src/io/signals.ts": ["trapSignals"],
  "ctl/src/io/work-directory.ts": ["withWorkDirectory"],
  "proto/src/disk/disk-space.ts": ["measureDisk"],
  "server/src/base/env/node-env.ts": ["createNodeEnv"],
  "server/src/base/object-store/open-store.ts": ["openObjectStore"],
  "server/src/member/peer/remote-cluster.ts": ["queryRemoteCluster"],
  "server/src/store/storage/engines.ts": ["createEngines", "tryLock"],
};

/** The exports that are replaced for kvorumctl and the client library. */
const REPLACED_IN_NODE: Readonly<Record<string, readonly Substitute[]>> = {
  "node:crypto": ["randomBytes"],
  "node:fs": ["existsSync", "statSync"],
  "node:http": ["request"],
  "node:timers/promises": ["setTimeout"],
};

const REPLACED_GLOBALS: Readonly<Record<string, keyof typeof globals>> = {
  setTimeout: "startTimeout",
  setInterval: "startInterval",
  clearTimeout: "clearTimer",
  clearInterval: "clearTimer",
  "AbortSignal.timeout": "abortAfter",
  "Date.now": "wallMs",
  "performance.now": "monotonicMs",
  "Math.random": "random",
};

const NAMESPACE = "substitute";
/** Joins an importer and a third-party package, which is loaded from that importer's location on first use. */
const SEPARATOR = "::";
const FILE_NAMES = Object.keys(REPLACED_IN_FILES).map((path) => basename(path));
/** Spares the plugin most imports, each of which costs a round trip to esbuild's process. */
const MAY_BE_REPLACED = new RegExp(`^[^.]|/(?:${FILE_NAMES.join("|")})$`);
const IS_BUNDLED = /^(?:\.|\/|@kvorum\/)/;

function findReplaced(path: string, importer: string): readonly Substitute[] | undefined {
  const packages = join(ROOT, "packages/");
  if (!importer.startsWith(packages)) return undefined;
  if (path.startsWith(packages)) return REPLACED_IN_FILES[path.slice(packages.length)];
  return /^(?:ctl|client)\//.test(importer.slice(packages.length))
    ? REPLACED_IN_NODE[path]
    : undefined;
}

const substitute: Plugin = {
  name: NAMESPACE,
  setup(bundler) {
    bundler.onResolve({ filter: MAY_BE_REPLACED }, ({ path: specifier, importer, resolveDir }) => {
      const path = specifier.startsWith(".") ? join(resolveDir, specifier) : specifier;
      const names = findReplaced(path, importer);
      if (names !== undefined) {
        return { path: `replaced:${path}`, namespace: NAMESPACE, pluginData: { path, names } };
      }
      if (IS_BUNDLED.test(specifier)) return undefined;
      return { path: isBuiltin(path) ? path : `${importer}${SEPARATOR}${path}`, external: true };
    });
    bundler.onLoad({ filter: /./, namespace: NAMESPACE }, ({ pluginData }) => {
      const { path, names } = pluginData as { path: string; names: readonly string[] };
      const [original, replacement] = [path, SUBSTITUTES].map((file) => JSON.stringify(file));
      const contents = `export * from ${original}; export { ${names.join()} } from ${replacement};`;
      return { contents, resolveDir: ROOT };
    });
  },
};

export async function loadRecovery(): Promise<typeof recovery> {
  // The server finds its native dependencies from its own location.
  const location = join(ROOT, "packages/server/src/index.ts");
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, "run-recovery-seed.ts")],
    bundle: true,
    write: false,
    platform: "node",
    format: "cjs",
    conditions: ["source"],
    supported: { "dynamic-import": false },
    inject: [GLOBALS],
    define: {
      ...REPLACED_GLOBALS,
      "import.meta.url": JSON.stringify(pathToFileURL(location).href),
    },
    plugins: [substitute],
    logLevel: "error",
  });
  const module = { exports: {} };
  const evaluate = compileFunction(outputFiles[0]!.text, ["module", "require"], {
    filename: "recovery-bundle.js",
  });
  const load = (id: string): unknown => {
    const [specifier = "", importer = location] = id.split(SEPARATOR).reverse();
    return createRequire(importer)(specifier);
  };
  Reflect.apply(evaluate, undefined, [module, load]);
  return module.exports as typeof recovery;
}
