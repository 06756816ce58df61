/**
 * Links the ES modules that esbuild has split a program into. The chunks that the common commands need become one
 * script, which V8's code cache covers. Every other chunk becomes a function in a pack file, which `chunk-loader.ts`
 * compiles on first use.
 */
import { createHash } from "node:crypto";
import { basename, join } from "node:path";
import { build, type BuildOptions, type Metafile, type OutputFile, transform } from "esbuild";

type Chunk = Metafile["outputs"][string] & { readonly text: string };
type Chunks = ReadonlyMap<string, Chunk>;

interface Pack {
  readonly file: string;
  readonly contents: Buffer;
  readonly ranges: Record<string, [start: number, end: number]>;
}

const toSpecifier = (path: string): string => `./${basename(path)}`;

const REQUIRED_CHUNK = /__requireChunk\(import\(("[^"]*")\)\)/g;

/** Returns an expression that loads a module synchronously, from a chunk of its own. esbuild splits only at `import()`. */
export const requireChunk = (path: string): string =>
  `__requireChunk(import(${JSON.stringify(path)}))`;

/** The first of `commonSources` is the program's entry point. `options` apply to the script. */
export async function linkChunks(
  split: { readonly metafile: Metafile; readonly outputFiles: readonly OutputFile[] },
  commonSources: readonly string[],
  options: BuildOptions & { write: false },
): Promise<{ script: string; pack: Pack }> {
  const texts = new Map(split.outputFiles.map(({ path, text }) => [toSpecifier(path), text]));
  const chunks = new Map<string, Chunk>();
  for (const [path, output] of Object.entries(split.metafile.outputs)) {
    const { entryPoint = "" } = output;
    if (split.metafile.inputs[entryPoint]?.format === "cjs") {
      throw new Error(`import() of ${entryPoint} loses its exports; re-export them from a module`);
    }
    const text = texts.get(toSpecifier(path))!.replace(REQUIRED_CHUNK, "require($1)");
    if (text.includes("__requireChunk")) {
      throw new Error(`${path} has a call that ${REQUIRED_CHUNK} misses; update the build`);
    }
    chunks.set(toSpecifier(path), { ...output, text });
  }
  const common = findStaticImports(chunks, commonSources);
  const pack = await packChunks(new Map([...chunks].filter(([name]) => !common.has(name))));
  return { script: await linkScript(common, pack, options), pack };
}

/** Returns the chunks of `sources` in their order, followed by all chunks that those import statically. */
function findStaticImports(chunks: Chunks, sources: readonly string[]): Chunks {
  const found = new Map<string, Chunk>();
  for (const source of sources) {
    const entry =
      [...chunks].find(([, { entryPoint }]) => entryPoint === source) ??
      [...chunks].find(([, { inputs }]) => source in inputs);
    if (entry === undefined) throw new Error(`the program lacks ${source}; update the build`);
    found.set(...entry);
  }
  for (const { imports } of found.values()) {
    for (const { path, kind, external } of imports) {
      const name = toSpecifier(path);
      if (kind === "import-statement" && external !== true) found.set(name, chunks.get(name)!);
    }
  }
  return found;
}

async function packChunks(chunks: Chunks): Promise<Pack> {
  const functions = await Promise.all([...chunks.values()].map(toFunction));
  const ranges: Pack["ranges"] = {};
  let end = 0;
  for (const [index, name] of [...chunks.keys()].entries()) {
    ranges[name] = [end, (end += functions[index]!.length)];
  }
  const contents = Buffer.concat(functions);
  // The hash keeps a script from reading the pack of another build.
  const hash = createHash("sha256").update(contents).digest("hex").slice(0, 16);
  return { file: `chunks-${hash}.pack`, contents, ranges };
}

async function toFunction({ text }: Chunk): Promise<Buffer> {
  const { code } = await transform(text, {
    format: "cjs",
    supported: { "dynamic-import": false },
    minifyWhitespace: true,
  });
  return Buffer.from(`(function(module,require,importBeside,moduleUrl){"use strict";${code}})\n`);
}

async function linkScript(
  chunks: Chunks,
  { file, ranges }: Pack,
  options: BuildOptions & { write: false },
): Promise<string> {
  const names = [...chunks.keys()];
  const linked = names.map((name) => `"${name}": () => require("exports:${name}")`);
  const contents = `"use strict";
    import { createChunkLoader } from "./scripts/package/chunk-loader.ts";
    const layout = { file: "${file}", getChunks: () => ({ ...${JSON.stringify(ranges)}, ${linked.join()} }) };
    require = createChunkLoader(layout, require, importBeside, moduleUrl);
    require("${names[0]}");`;
  const { outputFiles } = await build({
    ...options,
    stdin: { contents, resolveDir: join(import.meta.dirname, "../..") },
    plugins: [
      {
        name: "chunks",
        setup(linker) {
          linker.onResolve({ filter: /^exports:/ }, ({ path }) => ({
            path: path.slice("exports:".length),
            namespace: "exports",
          }));
          linker.onResolve({ filter: /^\.\/.*\.js$/ }, ({ path }) =>
            chunks.has(path) ? { path, namespace: "chunk" } : { path, external: true },
          );
          linker.onLoad({ filter: /^/, namespace: "chunk" }, ({ path }) => ({
            contents: chunks.get(path)!.text,
          }));
          linker.onLoad({ filter: /^/, namespace: "exports" }, ({ path }) => ({
            contents: formatExports(path, chunks.get(path)!),
          }));
        },
      },
    ],
  });
  // This pass shortens only local names. Those of top-level functions and of methods stay, for stack traces.
  return (await transform(outputFiles[0]!.text, { minify: true, target: "node26" })).code;
}

/** esbuild would create every chunk's exports object at startup. This module creates one when a packed chunk asks. */
function formatExports(name: string, { exports }: Chunk): string {
  const getters = exports.map((key) => `get ${key}() { return chunk.${key}; }`);
  return `import * as chunk from "${name}"; module.exports = { __esModule: true, ${getters.join()} };`;
}
