/**
 * Runs a bundle with the V8 code cache from an earlier run, because compilation takes a third of the run time
 * of a short command or of a member's startup. The cache is stored in the package directory, or in the user's
 * cache directory if the package is read-only. It may be missing, corrupt or stale, and all read and write
 * errors are ignored. The launchers load this module from a bundle of its own.
 */
import { isAscii } from "node:buffer";
import { createHash } from "node:crypto";
import {
  chmodSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";

interface Location {
  readonly file: string;
  readonly mode: number;
}

interface Cache {
  readonly data: Buffer;
  readonly coverage: number;
}

type Bundle = (
  require: NodeJS.Require,
  importBeside: (name: string) => unknown,
  url: string,
) => void;

const DIGEST_BYTES = 20;
/** The first byte of a cache file: how far the run got. A run that gets further replaces the cache. */
const NOTHING = -1;
const OFFLINE = 0;
const CONNECTED = 1;
const SERVING = 2;

/**
 * Returns the cache locations in order of preference, with their directory modes. The package's is
 * world-readable.
 */
function cacheLocations(directory: string, name: string): Location[] {
  const { XDG_CACHE_HOME: cache, HOME: home, LOCALAPPDATA: windowsCache } = process.env;
  const locations = [{ file: join(directory, ".compiled", name), mode: 0o755 }];
  const own = cache || (home && join(home, ".cache")) || windowsCache;
  if (own) locations.push({ file: join(own, "kvorum", name), mode: 0o700 });
  return locations;
}

/** Reports whether only the current user or root can write the file. Other cached code is never run. */
function isTrusted(file: string): boolean {
  if (process.getuid === undefined) return true;
  const { uid, mode } = statSync(file);
  return (uid === process.getuid() || uid === 0) && (mode & 0o022) === 0;
}

function digest(data: Buffer): Buffer {
  return createHash("sha1").update(data).digest();
}

function read({ file }: Location): Cache | undefined {
  try {
    if (!isTrusted(dirname(file)) || !isTrusted(file)) return undefined;
    const bytes = readFileSync(file);
    const data = bytes.subarray(1 + DIGEST_BYTES);
    if (!digest(data).equals(bytes.subarray(1, 1 + DIGEST_BYTES))) return undefined;
    return { data, coverage: bytes[0]! };
  } catch {
    return undefined;
  }
}

/** Returns true on success. Writes a temporary file and renames it, so other runs never read a partial file. */
function write({ file, mode }: Location, coverage: number, script: Script): boolean {
  const unfinished = `${file}.${process.pid}`;
  try {
    mkdirSync(dirname(file), { recursive: true, mode });
    // Serializing takes a tenth of a short command's run time, so an unwritable or full disk must fail before it.
    writeFileSync(unfinished, Buffer.of(coverage), { mode: 0o644 });
    const data = script.createCachedData();
    writeFileSync(unfinished, Buffer.concat([Buffer.of(coverage), digest(data), data]));
    chmodSync(unfinished, 0o644);
    renameSync(unfinished, file);
    return true;
  } catch {
    removePart(unfinished);
    return false;
  }
}

/** Removes a partial file. On a full disk, every run would otherwise leave one behind. */
function removePart(file: string): void {
  try {
    rmSync(file);
  } catch {
    // The file does not exist.
  }
}

/**
 * Runs the bundle `program`, which contains a function followed by a content hash in a comment. Call the
 * returned function once the server is serving: it saves the code cache immediately, because a signal may
 * kill the process.
 */
export function run(program: string): () => void {
  const directory = dirname(program);
  const source = readProgram(program);
  const content = /\/\/ ([0-9a-f]+)$/.exec(source.slice(-64))?.[1];
  const locations = cacheLocations(directory, `${process.version}-${process.arch}-${content}`);
  const { script, coverage } = compile(source, program, locations);
  let kept = coverage;
  const keep = (reached: number): void => {
    if (content === undefined || kept >= reached) return;
    kept = reached;
    locations.some((location) => write(location, reached, script));
  };
  process.once("exit", () => {
    const { moduleLoadList } = process as unknown as { moduleLoadList: string[] };
    const hasConnected = moduleLoadList.includes("NativeModule http2");
    keep(hasConnected ? CONNECTED : OFFLINE);
  });
  const moduleUrl = pathToFileURL(program);
  // Cached code cannot use dynamic imports, so pass in an import function.
  const importBeside = (name: string): unknown => import(new URL(name, moduleUrl).href);
  // The bundles share a directory, so this one's `require` serves them all.
  (script.runInThisContext() as Bundle)(require, importBeside, moduleUrl.href);
  return () => keep(SERVING);
}

function readProgram(program: string): string {
  const bytes = readFileSync(program);
  // Decoding as UTF-8 would cost 3 MB more memory.
  return bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
}

/** Keeps no reference to the cached data, which would otherwise stay in memory until the process exits. */
function compile(
  source: string,
  filename: string,
  locations: readonly Location[],
): { script: Script; coverage: number } {
  let kept: Cache | undefined;
  for (const location of locations) {
    // The user's cache may cover more than the package's, which the user cannot replace.
    if (kept === undefined || kept.coverage < CONNECTED) kept = read(location) ?? kept;
  }
  const script = new Script(source, { filename, cachedData: kept?.data });
  const used = script.cachedDataRejected === false ? kept : undefined;
  return { script, coverage: used?.coverage ?? NOTHING };
}
