import assert from "node:assert/strict";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { buildCodeCache } from "../../scripts/package/programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher as commandLine } from "../harness/server-kind.ts";

const root = join(import.meta.dirname, "../..");
const launcher = join(makeTempDir("code-cache"), "code-cache.cjs");
await buildCodeCache(root, dirname(launcher));

/** Creates a fake bundle that prints `content`, with helpers to rewrite it and run it through the code cache. */
function createBundle(content: string) {
  const dir = makeTempDir("compiled");
  const file = join(dir, "program.cjs");
  const write = (text: string): void =>
    writeFileSync(file, `(() => console.log("${text}"))\n// ${Buffer.from(text).toString("hex")}`);
  write(content);
  const run = async (env: NodeJS.ProcessEnv = {}): Promise<string> => {
    const code = `require(${JSON.stringify(launcher)}).run(${JSON.stringify(file)})`;
    const { stdout, stderr } = await runCommand(process.execPath, ["-e", code], { env });
    return stdout + stderr;
  };
  return { dir, cacheDir: join(dir, ".compiled"), write, run };
}

test("the code cache is saved, and used only for the same content", async () => {
  const { cacheDir, write, run } = createBundle("one");
  assert.equal(await run(), "one\n");
  const [first = ""] = readdirSync(cacheDir);
  const bytes = readFileSync(join(cacheDir, first));
  assert.equal(await run(), "one\n");
  assert.deepEqual(readFileSync(join(cacheDir, first)), bytes);
  write("two");
  assert.equal(await run(), "two\n");
  assert.equal(readdirSync(cacheDir).length, 2);
});

test("a bundle is read as UTF-8", async () => {
  assert.equal(await createBundle("1 μs").run(), "1 μs\n");
});

test("a corrupt code cache is rebuilt", async () => {
  const { cacheDir, run } = createBundle("one");
  await run();
  const file = join(cacheDir, readdirSync(cacheDir)[0]!);
  const intact = readFileSync(file);
  for (const corrupted of [
    Buffer.alloc(0),
    intact.subarray(0, 100),
    Buffer.from(intact).fill(7, 90),
  ]) {
    writeFileSync(file, corrupted);
    assert.equal(await run(), "one\n");
    assert.deepEqual(readFileSync(file).subarray(0, 1), intact.subarray(0, 1));
    assert.ok(readFileSync(file).length >= intact.length / 2);
  }
});

test("a code cache in a directory writable by others is not used", async () => {
  const { cacheDir, run } = createBundle("one");
  mkdirSync(cacheDir);
  chmodSync(cacheDir, 0o777);
  await run();
  const file = join(cacheDir, readdirSync(cacheDir)[0]!);
  const before = statSync(file).ino;
  assert.equal(await run(), "one\n");
  const after = statSync(file).ino;
  assert.notEqual(after, before, "the cache was not rewritten, so the untrusted one was used");
});

test("the bundle runs even if the code cache cannot be saved", async () => {
  const { dir, cacheDir, run } = createBundle("one");
  writeFileSync(cacheDir, "in the way");
  assert.equal(await run(), "one\n");
  assert.equal(await run({ HOME: cacheDir }), "one\n");
  assert.equal(await run({ XDG_CACHE_HOME: join(dir, "cache") }), "one\n");
  assert.equal(readdirSync(join(dir, "cache/kvorum")).length, 1);
});

test("a run that cannot save the code cache does not create one", async () => {
  const { dir, cacheDir, run } = createBundle("one");
  const spy = join(dir, "spy.cjs");
  writeFileSync(
    spy,
    'require("node:vm").Script.prototype.createCachedData = () => console.log("created");',
  );
  writeFileSync(cacheDir, "in the way");
  const env = { NODE_OPTIONS: `--require=${spy}` };
  assert.equal(await run({ ...env, HOME: cacheDir }), "one\n");
  assert.equal(await run({ ...env, HOME: dir }), "one\ncreated\n");
});

test("a failed cache write leaves no partial file", async () => {
  const { dir, cacheDir, run } = createBundle("one");
  const rename = join(dir, "no-rename.cjs");
  writeFileSync(rename, 'require("node:fs").renameSync = () => { throw new Error("disk full"); };');
  assert.equal(await run({ NODE_OPTIONS: `--require=${rename}` }), "one\n");
  assert.deepEqual(readdirSync(cacheDir), []);
});

test("a process killed by a signal retains the code cache that it saved explicitly", async () => {
  const { dir, cacheDir } = createBundle("one");
  const run = `require(${JSON.stringify(launcher)}).run(${JSON.stringify(join(dir, "program.cjs"))})`;
  const end = 'process.kill(process.pid, "SIGKILL")';
  await runCommand(process.execPath, ["-e", `${run}; ${end}`]);
  assert.equal(existsSync(cacheDir), false);
  await runCommand(process.execPath, ["-e", `${run}(); ${end}`]);
  assert.equal(readdirSync(cacheDir).length, 1);
});

test("a bundle that is older than a module is not used", async () => {
  const dir = makeTempDir("current");
  mkdirSync(join(dir, "bin"));
  copyFileSync(join(root, "bin/is-current.js"), join(dir, "bin/is-current.cjs"));
  const bundle = join(dir, "bundle");
  writeFileSync(bundle, "");
  const script = `console.log(require("./bin/is-current.cjs")(${JSON.stringify(bundle)}))`;
  const checkIsCurrent = async (): Promise<string> =>
    (await runCommand(process.execPath, ["-e", script], { cwd: dir })).stdout.trim();
  assert.equal(await checkIsCurrent(), "false", "without build info, the bundle is not current");
  const compiled = ["proto", "client", "server", "ctl"].map((name) => join(dir, "packages", name));
  for (const module of compiled) {
    mkdirSync(join(module, "dist"), { recursive: true });
    writeFileSync(join(module, "dist/.tsbuildinfo"), "");
    utimesSync(join(module, "dist/.tsbuildinfo"), 1, 1);
  }
  const manifests = ["package.json", "pnpm-lock.yaml"].map((name) => join(dir, name));
  for (const file of manifests) {
    writeFileSync(file, "{}");
    utimesSync(file, 1, 1);
  }
  assert.equal(await checkIsCurrent(), "true");
  for (const file of [...manifests, ...compiled.map((path) => join(path, "dist/.tsbuildinfo"))]) {
    utimesSync(file, 1, Date.now() / 1000 + 60);
    assert.equal(await checkIsCurrent(), "false", file);
    utimesSync(file, 1, 1);
  }
});

test("a bundle handles non-ASCII characters", async () => {
  const [node = "", ...args] = commandLine("kvorum");
  for (const unit of ["µs", "μs", "us"]) {
    const flags = [`--warning-unary-request-duration=1${unit}`, "--help"];
    const { code, stdout } = await runCommand(node, [...args, ...flags]);
    assert.match(stdout, /^Usage:/);
    assert.equal(code, 0);
  }
});
