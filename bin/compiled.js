/**
 * Runs a bundled program with the code that V8 made of it in an earlier run: compiling takes a third of a short
 * command's time, and of a member's start. The code is kept in the package's own folder, or in the user's cache
 * folder where the package may not be written. It is a copy: it may be missing, damaged or stale, and every failure
 * to read or write it is ignored.
 */
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const vm = require("node:vm");

const DIGEST_BYTES = 20;
/** The first byte of a kept file: how much of the code was compiled. Code of a run that reached more replaces it. */
const NOTHING = -1;
const OFFLINE = 0;
const CONNECTED = 1;
const SERVING = 2;

/** Where compiled code may be kept, best first, with the mode of a new folder: all may use the package's. */
function placesFor(folder, name) {
  const { XDG_CACHE_HOME: cache, HOME: home, LOCALAPPDATA: windowsCache } = process.env;
  const places = [{ file: path.join(folder, ".compiled", name), mode: 0o755 }];
  const own = cache || (home && path.join(home, ".cache")) || windowsCache;
  if (own) places.push({ file: path.join(own, "kvorum", name), mode: 0o700 });
  return places;
}

/** Code that somebody else could have written is not run. */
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

/** Whether it could be written. The name changes last, so that no other run reads half a file. */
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

/** On a full disk, each run would leave a part of its file. */
function removePart(file) {
  try {
    fs.rmSync(file);
  } catch {
    // There is none.
  }
}

/**
 * The file `program` holds a function, below a comment that names its content. Call the returned function once the
 * program serves: it keeps the code at once, because a signal may end the program.
 */
exports.run = function run(program) {
  const folder = path.dirname(program);
  const source = readProgram(program);
  const content = /^\/\/ ([0-9a-f]+)\n/.exec(source)?.[1];
  const places = placesFor(folder, `${process.version}-${process.arch}-${content}`);
  const { script, coverage } = compile(source, program, places);
  let kept = coverage;
  const keep = (reached) => {
    if (content === undefined || kept >= reached) return;
    kept = reached;
    const data = script.createCachedData();
    places.some((place) => write(place, reached, data));
  };
  process.once("exit", () => {
    const hasConnected = process.moduleLoadList.includes("NativeModule http2");
    keep(hasConnected ? CONNECTED : OFFLINE);
  });
  const moduleUrl = pathToFileURL(program);
  // Node 20 finds no way to import modules from code that was kept, so it is given one.
  const importBeside = (name) => import(new URL(name, moduleUrl));
  script.runInThisContext()(createRequire(program), importBeside, moduleUrl.href);
  return () => keep(SERVING);
};

/** npm installs a Git URL without building it when install scripts are disabled. */
function readProgram(program) {
  if (fs.existsSync(program)) return fs.readFileSync(program, "latin1");
  const name = path.basename(program, ".cjs");
  process.stderr.write(
    `${name} was installed without being built; reinstall it with --ignore-scripts=false\n`,
  );
  process.exit(1);
}

/** Kept code is not referred to afterwards: it would stay in memory as long as the program runs. */
function compile(source, filename, places) {
  let kept;
  for (const place of places) kept ??= read(place);
  const script = new vm.Script(source, { filename, cachedData: kept?.data });
  const isUsed = kept !== undefined && script.cachedDataRejected === false;
  return { script, coverage: isUsed ? kept.coverage : NOTHING };
}
