/**
 * Runs a bundle with the V8 code cache from an earlier run, because compilation takes a third of the run time
 * of a short command or of a member's startup. The cache is stored in the package directory, or in the user's
 * cache directory if the package is read-only. It may be missing, corrupt or stale, and all read and write
 * errors are ignored.
 */
const { isAscii } = require("node:buffer");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const vm = require("node:vm");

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
function cacheLocations(directory, name) {
  const { XDG_CACHE_HOME: cache, HOME: home, LOCALAPPDATA: windowsCache } = process.env;
  const locations = [{ file: path.join(directory, ".compiled", name), mode: 0o755 }];
  const own = cache || (home && path.join(home, ".cache")) || windowsCache;
  if (own) locations.push({ file: path.join(own, "kvorum", name), mode: 0o700 });
  return locations;
}

/** Reports whether only the current user or root can write the file. Other cached code is never run. */
function isTrusted(file) {
  if (process.getuid === undefined) return true;
  const { uid, mode } = fs.statSync(file);
  return (uid === process.getuid() || uid === 0) && (mode & 0o022) === 0;
}

function digest(data) {
  return createHash("sha1").update(data).digest();
}

function read({ file }) {
  try {
    if (!isTrusted(path.dirname(file)) || !isTrusted(file)) return undefined;
    const bytes = fs.readFileSync(file);
    const data = bytes.subarray(1 + DIGEST_BYTES);
    if (!digest(data).equals(bytes.subarray(1, 1 + DIGEST_BYTES))) return undefined;
    return { data, coverage: bytes[0] };
  } catch {
    return undefined;
  }
}

/** Returns true on success. Writes a temporary file and renames it, so other runs never read a partial file. */
function write({ file, mode }, coverage, data) {
  const unfinished = `${file}.${process.pid}`;
  try {
    fs.mkdirSync(path.dirname(file), { recursive: true, mode });
    fs.writeFileSync(unfinished, Buffer.concat([Buffer.of(coverage), digest(data), data]));
    fs.chmodSync(unfinished, 0o644);
    fs.renameSync(unfinished, file);
    return true;
  } catch {
    removePart(unfinished);
    return false;
  }
}

/** Removes a partial file. On a full disk, every run would otherwise leave one behind. */
function removePart(file) {
  try {
    fs.rmSync(file);
  } catch {
    // The file does not exist.
  }
}

/**
 * Runs the bundle `program`, which contains a function followed by a content hash in a comment. Call the
 * returned function once the server is serving: it saves the code cache immediately, because a signal may
 * kill the process.
 */
exports.run = function run(program) {
  const directory = path.dirname(program);
  const source = readProgram(program);
  const content = /\/\/ ([0-9a-f]+)$/.exec(source.slice(-64))?.[1];
  const locations = cacheLocations(directory, `${process.version}-${process.arch}-${content}`);
  const { script, coverage } = compile(source, program, locations);
  let kept = coverage;
  const keep = (reached) => {
    if (content === undefined || kept >= reached) return;
    kept = reached;
    const data = script.createCachedData();
    locations.some((location) => write(location, reached, data));
  };
  process.once("exit", () => {
    const hasConnected = process.moduleLoadList.includes("NativeModule http2");
    keep(hasConnected ? CONNECTED : OFFLINE);
  });
  const moduleUrl = pathToFileURL(program);
  // Node 20 cannot resolve dynamic imports from cached code, so pass in an import function.
  const importBeside = (name) => import(new URL(name, moduleUrl));
  script.runInThisContext()(createRequire(program), importBeside, moduleUrl.href);
  return () => keep(SERVING);
};

/** npm installs a Git URL without building it when install scripts are disabled. */
function readProgram(program) {
  if (fs.existsSync(program)) {
    const bytes = fs.readFileSync(program);
    // Decoding as UTF-8 would cost 3 MB more memory.
    return bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
  }
  const name = path.basename(program, ".cjs");
  process.stderr.write(
    `${name} was installed without being built; reinstall it with --ignore-scripts=false\n`,
  );
  process.exit(1);
}

/** Keeps no reference to the cached data, which would otherwise stay in memory until the process exits. */
function compile(source, filename, locations) {
  let kept;
  for (const location of locations) kept ??= read(location);
  const script = new vm.Script(source, { filename, cachedData: kept?.data });
  const isUsed = kept !== undefined && script.cachedDataRejected === false;
  return { script, coverage: isUsed ? kept.coverage : NOTHING };
}
