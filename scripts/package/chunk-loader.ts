/** Runs inside the script that `link-chunks.ts` builds, and replaces its `require`. */
import { openSync, readFileSync, readSync } from "node:fs";
import { runInThisContext } from "node:vm";

/** A chunk is a range of the pack file, or a function of the script that returns its exports. */
type Chunks = Readonly<Record<string, readonly [start: number, end: number] | (() => unknown)>>;

interface Layout {
  readonly file: string;
  readonly getChunks: () => Chunks;
}

type Load = (name: string) => unknown;
type PackedChunk = (module: object, require: Load, importBeside: Load, url: string) => void;

/** The common commands import these modules of Node.js, but seldom call them. */
const LAZY_BUILTINS = /^(node:)?(dns|dns\/promises|fs\/promises|module|os|timers\/promises|zlib)$/;

/** Opens the file at once, because an upgrade may delete it while the program runs. */
function openPack(file: URL): (start: number, end: number) => string {
  if (process.platform === "win32") {
    // Windows would not let an upgrade rename the directory of an open file.
    const contents = readFileSync(file);
    return (start, end) => contents.toString("utf8", start, end);
  }
  const descriptor = openSync(file, "r");
  return (start, end) => {
    const bytes = Buffer.allocUnsafe(end - start);
    return bytes.toString("utf8", 0, readSync(descriptor, bytes, 0, bytes.length, start));
  };
}

function loadOnUse(load: () => object): object {
  let loaded: object | undefined;
  const get = (): object => (loaded ??= load());
  return new Proxy(
    {},
    {
      get: (_, key): unknown => Reflect.get(get(), key),
      has: (_, key) => key in get(),
      ownKeys: () => Reflect.ownKeys(get()),
      getOwnPropertyDescriptor: (_, key) => {
        const descriptor = Reflect.getOwnPropertyDescriptor(get(), key);
        return descriptor && { ...descriptor, configurable: true };
      },
    },
  );
}

export function createChunkLoader(
  { file, getChunks }: Layout,
  loadExternal: Load,
  importBeside: Load,
  moduleUrl: string,
): Load {
  const read = openPack(new URL(file, moduleUrl));
  const loaded = new Map<string, unknown>();
  let chunks: Chunks | undefined;
  return function load(name) {
    if (loaded.has(name)) return loaded.get(name);
    if (name === "process") return process;
    if (LAZY_BUILTINS.test(name)) return loadOnUse(() => loadExternal(name) as object);
    const chunk = name.startsWith("./") ? (chunks ??= getChunks())[name] : undefined;
    if (chunk === undefined) return loadExternal(name);
    if (typeof chunk === "function") return chunk();
    const module = { exports: {} };
    const evaluate = runInThisContext(read(...chunk), name) as PackedChunk;
    evaluate(module, load, importBeside, moduleUrl);
    loaded.set(name, module.exports);
    return module.exports;
  };
}
