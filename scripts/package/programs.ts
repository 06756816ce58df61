/**
 * Bundles each executable into one file for `bin/compiled.js`, which caches its compiled code between runs.
 * Otherwise most of the startup time would be spent resolving and compiling modules.
 */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import { build as bundle, type BuildOptions, type Plugin } from "esbuild";
import { commonOptions, listInputs, QUIET_AWS_SDK, WITH_SOURCE_MAP } from "./bundles.ts";
import { type Layout, writeLineTable } from "./line-tables.ts";

/**
 * These libraries are most of the daemon's code, but few members need them. Loading them lazily, from the file that
 * each group is bundled into, saves memory.
 */
const LAZY_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  "rare-libraries.cjs": [
    "@grpc/grpc-js",
    "@opentelemetry/api",
    "@opentelemetry/core",
    "@opentelemetry/exporter-trace-otlp-grpc",
    "@opentelemetry/resources",
    "@opentelemetry/sdk-trace",
    "jose",
    "yaml",
  ],
  "age-library.cjs": ["age-encryption"],
  "aws-signer.cjs": ["aws4fetch"],
  "aws-credentials.cjs": ["@aws-sdk/credential-provider-node"],
  "x509-libraries.cjs": [
    "@peculiar/asn1-rsa",
    "@peculiar/asn1-schema",
    "@peculiar/asn1-x509",
    "@peculiar/x509",
    "asn1js",
    "reflect-metadata",
  ],
};

/** Bundles the daemon into one file, and its rarely used libraries into others. */
export async function buildDaemon(root: string, target: string): Promise<string[]> {
  const options = {
    ...commonOptions(root),
    format: "cjs",
    // Cached code cannot use dynamic import.
    supported: { "dynamic-import": false },
    define: { ...QUIET_AWS_SDK, "import.meta.url": "moduleUrl" },
    write: false,
  } satisfies BuildOptions;
  const daemon = await bundle({
    ...options,
    ...WITH_SOURCE_MAP,
    entryPoints: { kvorum: "packages/server/src/main.ts" },
    outdir: target,
    plugins: [lazyLibraries],
  });
  const file = join(target, "kvorum.cjs");
  const code = daemon.outputFiles.find(({ path }) => path.endsWith(".js"))!;
  writeLineTable(file, code, daemon.outputFiles, writeProgram(file, code.text));
  const inputs = listInputs(daemon.metafile);
  for (const [fileName, names] of Object.entries(LAZY_LIBRARIES)) {
    const libraries = await bundle({
      ...options,
      stdin: {
        contents: names.map((name) => `exports["${name}"] = () => require("${name}");`).join("\n"),
        resolveDir: join(root, "packages/server"),
      },
      nodePaths: [join(root, "packages/client/node_modules")],
      outfile: join(target, fileName),
    });
    writeFileSync(join(target, fileName), libraries.outputFiles[0]!.text);
    inputs.push(...listInputs(libraries.metafile));
  }
  return inputs;
}

export async function buildCli(root: string, target: string): Promise<string[]> {
  const options = commonOptions(root);
  const { metafile, outputFiles } = await bundle({
    ...options,
    format: "cjs",
    // yargs-parser passes this URL to `createRequire` when it loads.
    define: { ...options.define, "import.meta.url": "moduleUrl" },
    entryPoints: { kvorumctl: "packages/ctl/src/main.ts" },
    outdir: target,
    write: false,
    plugins: [externalModules, fastNet, lazyStringWidth],
  });
  // Cached code cannot use dynamic import, even for Node's built-in modules.
  const text = outputFiles[0]!.text.replaceAll(/\bimport\((?="(?:\.\/|node:))/g, "importBeside(");
  writeProgram(join(target, "kvorumctl.cjs"), text);
  return listInputs(metafile);
}

/**
 * V8 validates cached code only by source length, so the cache is keyed by a content hash. Non-ASCII characters are
 * escaped because the launcher reads the file as latin1, and esbuild does not escape them in regular expressions.
 */
function writeProgram(file: string, text: string): Layout {
  const escape = (code: string): string => code.replaceAll(/[^\0-\x7f]/g, escapeCodeUnit);
  const ascii = escape(text);
  const hash = createHash("sha256").update(ascii).digest("hex").slice(0, 16);
  const head = `// ${hash}\n(function(require,importBeside,moduleUrl){`;
  writeFileSync(file, `${head}${ascii}\n})`);
  return { start: head.length, escape };
}

function escapeCodeUnit(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

const lazyLibraries: Plugin = {
  name: "rarely",
  setup(build) {
    build.onResolve({ filter: /^[@a-z]/ }, ({ path }) => {
      const group = Object.entries(LAZY_LIBRARIES).find(([, names]) => names.includes(path));
      return group && { path, namespace: "rarely", pluginData: group[0] };
    });
    build.onResolve({ filter: /^/, namespace: "rarely" }, ({ path }) => external(path));
    build.onLoad({ filter: /^/, namespace: "rarely" }, ({ path, pluginData }) => ({
      contents: `module.exports = require("./${pluginData as string}")["${path}"]();`,
    }));
  },
};

/** Keeps the modules that `buildModules` builds out of the CLI bundle. */
const externalModules: Plugin = {
  name: "elsewhere",
  setup(build) {
    build.onResolve({ filter: /^@kvorum\/server\/offline$/ }, () => external("./offline.js"));
    const modules = /\/(ink-renderer|grammar-completions)\.tsx?$/;
    build.onResolve({ filter: modules }, ({ path }) =>
      external(`./${basename(path, extname(path))}.js`),
    );
  },
};

/**
 * Node 20 compiles a long regular expression on the first `isIPv6` call, which takes 5% of a short command's
 * run time. grpc-js calls it for every address, so skip it for addresses without a colon.
 */
const fastNet: Plugin = {
  name: "quick-net",
  setup(build) {
    build.onResolve({ filter: /^(node:)?net$/ }, ({ namespace }) =>
      namespace === "quick-net"
        ? { path: "node:net", external: true }
        : { path: "net", namespace: "quick-net" },
    );
    build.onLoad({ filter: /^net$/, namespace: "quick-net" }, () => ({ contents: FAST_NET }));
  },
};

const FAST_NET = `
  const net = require("node:net");
  module.exports = Object.create(net, {
    isIPv6: { value: (text) => String(text).includes(":") && net.isIPv6(text), enumerable: true },
  });
`;

/** Initializes string-width on first use. It creates an `Intl.Segmenter` at import, which ASCII tables do not need. */
const lazyStringWidth: Plugin = {
  name: "lazy-string-width",
  setup(build) {
    build.onResolve({ filter: /^string-width$/ }, ({ path, importer, resolveDir }) =>
      basename(importer) === "display-width.ts"
        ? { path, namespace: "lazy-string-width", pluginData: resolveDir }
        : undefined,
    );
    build.onLoad({ filter: /^/, namespace: "lazy-string-width" }, ({ pluginData }) => ({
      contents: 'export default (text) => require("string-width").default(text);',
      resolveDir: pluginData as string,
    }));
  },
};

function external(path: string): { path: string; external: true } {
  return { path, external: true };
}
