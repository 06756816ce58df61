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
import { temporaryFolder } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher as commandLine } from "../harness/server-kind.ts";

const launcher = join(import.meta.dirname, "../../bin/compiled.js");

/** Creates a script that prints which code it runs, and returns a function that runs it. */
function program(content: string) {
  const folder = temporaryFolder("compiled");
  const file = join(folder, "program.cjs");
  const write = (text: string): void =>
    writeFileSync(file, `// ${Buffer.from(text).toString("hex")}\n(() => console.log("${text}"))`);
  write(content);
  const run = async (env: NodeJS.ProcessEnv = {}): Promise<string> => {
    const code = `require(${JSON.stringify(launcher)}).run(${JSON.stringify(file)})`;
    const { stdout, stderr } = await runCommand(process.execPath, ["-e", code], { env });
    return stdout + stderr;
  };
  return { folder, kept: join(folder, ".compiled"), write, run };
}

test("the code cache is saved, and used only for the same content", async () => {
  const { kept, write, run } = program("one");
  assert.equal(await run(), "one\n");
  const [first = ""] = readdirSync(kept);
  const bytes = readFileSync(join(kept, first));
  assert.equal(await run(), "one\n");
  assert.deepEqual(readFileSync(join(kept, first)), bytes);
  write("two");
  assert.equal(await run(), "two\n");
  assert.equal(readdirSync(kept).length, 2);
});

test("a corrupt code cache is rebuilt", async () => {
  const { kept, run } = program("one");
  await run();
  const file = join(kept, readdirSync(kept)[0]!);
  const whole = readFileSync(file);
  for (const damaged of [Buffer.alloc(0), whole.subarray(0, 100), Buffer.from(whole).fill(7, 90)]) {
    writeFileSync(file, damaged);
    assert.equal(await run(), "one\n");
    assert.deepEqual(readFileSync(file).subarray(0, 1), whole.subarray(0, 1));
    assert.ok(readFileSync(file).length >= whole.length / 2);
  }
});

test("a code cache in a directory writable by others is not used", async () => {
  const { kept, run } = program("one");
  mkdirSync(kept);
  chmodSync(kept, 0o777);
  await run();
  const file = join(kept, readdirSync(kept)[0]!);
  const before = statSync(file).ino;
  assert.equal(await run(), "one\n");
  const after = statSync(file).ino;
  assert.notEqual(after, before, "the cache was not rewritten, so the untrusted one was used");
});

test("the bundle runs even if the code cache cannot be saved", async () => {
  const { folder, kept, run } = program("one");
  writeFileSync(kept, "in the way");
  assert.equal(await run(), "one\n");
  assert.equal(await run({ HOME: kept }), "one\n");
  assert.equal(await run({ XDG_CACHE_HOME: join(folder, "cache") }), "one\n");
  assert.equal(readdirSync(join(folder, "cache/kvorum")).length, 1);
});

test("a failed cache write leaves no partial file", async () => {
  const { folder, kept, run } = program("one");
  const rename = join(folder, "no-rename.cjs");
  writeFileSync(rename, 'require("node:fs").renameSync = () => { throw new Error("disk full"); };');
  assert.equal(await run({ NODE_OPTIONS: `--require=${rename}` }), "one\n");
  assert.deepEqual(readdirSync(kept), []);
});

test("a process killed by a signal retains the code cache that it saved explicitly", async () => {
  const { folder, kept } = program("one");
  const run = `require(${JSON.stringify(launcher)}).run(${JSON.stringify(join(folder, "program.cjs"))})`;
  const end = 'process.kill(process.pid, "SIGKILL")';
  await runCommand(process.execPath, ["-e", `${run}; ${end}`]);
  assert.equal(existsSync(kept), false);
  await runCommand(process.execPath, ["-e", `${run}(); ${end}`]);
  assert.equal(readdirSync(kept).length, 1);
});

test("a bundle that is older than a module is not used", async () => {
  const folder = temporaryFolder("current");
  mkdirSync(join(folder, "bin"));
  copyFileSync(join(dirname(launcher), "is-current.js"), join(folder, "bin/is-current.cjs"));
  const bundle = join(folder, "bundle");
  writeFileSync(bundle, "");
  const ask = `console.log(require("./bin/is-current.cjs")(${JSON.stringify(bundle)}))`;
  const answer = async (): Promise<string> =>
    (await runCommand(process.execPath, ["-e", ask], { cwd: folder })).stdout.trim();
  assert.equal(await answer(), "false", "without build info, the bundle is not current");
  const compiled = ["proto", "client", "server"].map((name) => join(folder, "packages", name));
  for (const module of compiled) {
    mkdirSync(join(module, "dist"), { recursive: true });
    writeFileSync(join(module, "dist/.tsbuildinfo"), "");
    utimesSync(join(module, "dist/.tsbuildinfo"), 1, 1);
  }
  assert.equal(await answer(), "true");
  utimesSync(join(compiled[1]!, "dist/.tsbuildinfo"), 1, Date.now() / 1000 + 60);
  assert.equal(await answer(), "false");
});

test("a bundle handles non-ASCII characters", async () => {
  const [node = "", ...args] = commandLine("kvorum");
  for (const unit of ["µs", "μs", "us"]) {
    const flags = [`--warning-unary-request-duration=1${unit}`, "--help"];
    const { code, stderr } = await runCommand(node, [...args, ...flags]);
    assert.match(stderr, /^Usage:/);
    assert.equal(code, 0);
  }
});
