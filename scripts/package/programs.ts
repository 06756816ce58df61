/**
 * Bundles each executable into one script for `base/env/code-cache.ts`, which caches its compiled code between runs.
 * Otherwise most of the startup time would be spent resolving and compiling modules.
 */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import { build as bundle, type BuildOptions, type Plugin } from "esbuild";
import { buildModules, commonOptions, listInputs } from "./bundles.ts";
import { deferLibraryWork } from "./defer-library-work.ts";
import { lazyCodecs } from "./lazy-codecs.ts";
import { lazyImports } from "./lazy-imports.ts";
import { buildClient, buildEmbedding } from "./libraries.ts";
import { linkChunks } from "./link-chunks.ts";
import { narrowIndexes } from "./narrow-indexes.ts";
import { requireMatches } from "./require-matches.ts";

/**
 * These libraries are most of the daemon's code, but few members need them. Loading them lazily, from the file that
 * each group is bundled into, saves memory.
 */
const LAZY_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  "rare-libraries.cjs": [
    "@grpc/grpc-js/build/src/metadata.js",
    "@grpc/grpc-js/build/src/resolver-uds.js",
    "@grpc/grpc-js/build/src/transport.js",
    "@opentelemetry/api",
    "@opentelemetry/core",
    "@opentelemetry/exporter-trace-otlp-grpc",
    "@opentelemetry/resources",
    "@opentelemetry/sdk-trace",
    "jose",
    "yaml",
  ],
  "age-library.cjs": ["@noble/curves/ed25519.js", "age-encryption", "sshpk"],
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

/** Makes a bundle the function that `base/env/code-cache.ts` calls. */
const AS_FUNCTION = {
  banner: { js: "(function(require,importBeside,moduleUrl){" },
  footer: { js: "})" },
};

function scriptOptions(root: string, define?: Record<string, string>) {
  return {
    ...commonOptions(root),
    format: "cjs",
    // Cached code cannot use dynamic import, even for Node's built-in modules.
    supported: { "dynamic-import": false },
    define: { ...define, "import.meta.url": "moduleUrl" },
    write: false,
  } satisfies BuildOptions;
}

/** Bundles everything that the launchers load, and the libraries. Resolves to the source files. */
export async function buildPrograms(root: string, target: string): Promise<string[]> {
  const builds = [
    buildCodeCache,
    buildTuner,
    buildModules,
    buildEmbedding,
    buildClient,
    buildDaemon,
    buildCli,
  ];
  return (await Promise.all(builds.map((build) => build(root, target)))).flat();
}

export async function buildCodeCache(root: string, target: string): Promise<string[]> {
  const { metafile } = await bundle({
    ...commonOptions(root),
    format: "cjs",
    entryPoints: ["packages/server/src/base/env/code-cache.ts", "scripts/package/warm-cache.ts"],
    entryNames: "[name]",
    outExtension: { ".js": ".cjs" },
    outdir: target,
  });
  return listInputs(metafile);
}

async function buildTuner(root: string, target: string): Promise<string[]> {
  const { metafile } = await bundle({
    ...commonOptions(root),
    format: "cjs",
    define: { "import.meta.url": "__filename" },
    entryPoints: ["packages/server/src/base/env/tune-gc.ts"],
    outfile: join(target, "tune-gc.cjs"),
  });
  return listInputs(metafile);
}

/** Bundles the daemon into one file, and its rarely used libraries into others. */
async function buildDaemon(root: string, target: string): Promise<string[]> {
  const options = scriptOptions(root);
  const daemon = await bundle({
    ...options,
    ...AS_FUNCTION,
    write: false,
    entryPoints: { kvorum: "packages/server/src/main.ts" },
    outdir: target,
    plugins: [requireMatches(lazyLibraries)],
  });
  writeProgram(join(target, "kvorum.cjs"), daemon.outputFiles[0]!.text);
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

/** The entry point, and the modules that the most common commands import dynamically. */
const COMMON_CLI_SOURCES = [
  "packages/ctl/src/main.ts",
  "packages/ctl/src/session/session.ts",
  "packages/ctl/src/connection/read-tls-options.ts",
  "packages/ctl/src/printers/simple.ts",
  "packages/ctl/src/commands/kv/put.ts",
  "packages/ctl/src/commands/kv/get.ts",
  "packages/ctl/src/commands/lease/lease.ts",
  "packages/ctl/src/commands/cluster/member.ts",
  "packages/client/src/transport/dialer.ts",
];

export async function buildCli(root: string, target: string): Promise<string[]> {
  const options = {
    ...scriptOptions(root, commonOptions(root).define),
    // grpc-js needs the loader only to serve channelz.
    external: [...(commonOptions(root).external ?? []), "@grpc/proto-loader"],
  };
  const split = await bundle({
    ...options,
    format: "esm",
    splitting: true,
    supported: {},
    entryPoints: { kvorumctl: "packages/ctl/src/main.ts" },
    // The hash in a chunk's name covers the paths from here to its sources, which must be the same in every checkout.
    outdir: join(root, "dist"),
    inject: ["scripts/package/performance-now.ts"],
    plugins: [
      externalModules,
      fastNet,
      lazyStringWidth,
      deferLibraryWork,
      lazyCodecs,
      lazyImports,
      narrowIndexes,
    ].map(requireMatches),
  });
  const { script, pack } = await linkChunks(split, COMMON_CLI_SOURCES, options);
  writeFileSync(join(target, pack.file), pack.contents);
  writeProgram(
    join(target, "kvorumctl.cjs"),
    `${AS_FUNCTION.banner.js}${script}${AS_FUNCTION.footer.js}\n`,
  );
  return listInputs(split.metafile);
}

/** V8 validates cached code only by source length, so the last line holds a content hash that keys the cache. */
function writeProgram(file: string, text: string): void {
  const hash = createHash("sha256").update(text).digest("hex").slice(0, 16);
  writeFileSync(file, `${text}// ${hash}`);
}

const lazyLibraries: Plugin = {
  name: "lazy-libraries",
  setup(build) {
    for (const [pluginData, names] of Object.entries(LAZY_LIBRARIES)) {
      for (const path of names) {
        const filter = new RegExp(`^${path}$`);
        build.onResolve({ filter }, () => ({ path, namespace: "lazy-libraries", pluginData }));
      }
    }
    build.onResolve({ filter: /^/, namespace: "lazy-libraries" }, ({ path }) => external(path));
    build.onLoad({ filter: /^/, namespace: "lazy-libraries" }, ({ path, pluginData }) => ({
      contents: `module.exports = require("./${pluginData as string}")["${path}"]();`,
    }));
  },
};

/**
 * Keeps the ES modules that `buildModules` builds out of the CLI bundle. Each is replaced by a module that exports
 * `then`, so that importing it dynamically resolves to the module that the launcher imports.
 */
const externalModules: Plugin = {
  name: "external-modules",
  setup(build) {
    const filters = [
      /^@kvorum\/server\/offline$/,
      /\/ink-renderer\.ts$/,
      /\/grammar-completions\.ts$/,
      /\/schema-table\.ts$/,
    ];
    for (const filter of filters) {
      build.onResolve({ filter }, ({ path, kind }) =>
        kind === "dynamic-import"
          ? { path: basename(path, extname(path)), namespace: "external-modules" }
          : { errors: [{ text: `${path} is bundled separately; load it with import()` }] },
      );
    }
    build.onLoad({ filter: /^/, namespace: "external-modules" }, ({ path }) => ({
      contents: `export const then = (resolve, reject) => importBeside("./${path}.js").then(resolve, reject);`,
    }));
  },
};

/**
 * Node.js compiles a long regular expression on the first `isIPv6` call, which takes 5% of a short command's
 * run time. The client calls it for every address, so skip it for addresses with fewer than two colons.
 */
const fastNet: Plugin = {
  name: "fast-net",
  setup(build) {
    build.onResolve({ filter: /^(node:)?net$/ }, ({ namespace }) =>
      namespace === "fast-net"
        ? { path: "node:net", external: true }
        : { path: "net", namespace: "fast-net" },
    );
    build.onLoad({ filter: /^net$/, namespace: "fast-net" }, () => ({ contents: FAST_NET }));
  },
};

const FAST_NET = `
  const net = require("node:net");
  const isIPv6 = (text) => /:.*:/.test(text) && net.isIPv6(text);
  module.exports = Object.create(net, {
    isIPv6: { value: isIPv6, enumerable: true },
    isIP: { value: (text) => (net.isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0), enumerable: true },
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
