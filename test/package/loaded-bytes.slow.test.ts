/** The start of a short command takes time in proportion to the code that it loads. `pnpm bench --row cli` measures it. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { bundlePrograms } from "../harness/bundled-programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/run-command.ts";

const BYTES_MAX = 760_000;
const UNUSED_BUILTINS = ["child_process", "dns", "perf_hooks", "readline", "zlib"];
/** Reports the size of every script that is compiled, and the modules of Node.js that are loaded. */
const PROBE = `
  const session = new (require("node:inspector").Session)();
  const before = process.moduleLoadList.length;
  let bytes = 0;
  session.connect();
  session.on("Debugger.scriptParsed", ({ params }) => {
    if (!params.url.startsWith("node:")) bytes += params.length;
  });
  session.post("Debugger.enable");
  process.on("exit", () => {
    session.disconnect();
    console.error(JSON.stringify({ bytes, builtins: process.moduleLoadList.slice(before) }));
  });`;

const launchers = process.env["KVORUM_TEST_PROGRAMS"] ?? (await bundlePrograms());
const cluster = await Cluster.start({ size: 1 });
after(() => cluster.dispose());

/** Copies kvorumctl without its code cache, and returns the directory. */
function install(): string {
  const dir = makeTempDir("installed");
  const filter = (path: string): boolean => !/(\.compiled|\bnode)$/.test(path);
  for (const name of ["bin", "dist"]) {
    cpSync(join(launchers, "..", name), join(dir, name), { recursive: true, filter });
  }
  return dir;
}

async function runWith(preload: string, dir: string, line: string) {
  const file = join(dir, "preload.cjs");
  writeFileSync(file, preload);
  const args = [join(dir, "bin/kvorumctl"), `--endpoints=${cluster.endpoints}`, ...line.split(" ")];
  const result = await runCommand(process.execPath, ["--require", file, ...args]);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

test("the common commands load a bounded amount of code", async () => {
  const dir = install();
  for (const line of ["put k v", "get k", "lease grant 60", "member list"]) {
    const { stderr } = await runWith(PROBE, dir, line);
    const { bytes, builtins } = JSON.parse(stderr) as { bytes: number; builtins: string[] };
    assert.ok(bytes > BYTES_MAX / 2, `the probe saw only ${bytes} bytes`);
    assert.ok(bytes <= BYTES_MAX, `${line} loads ${bytes} bytes; import rare code dynamically`);
    const loaded = UNUSED_BUILTINS.filter((name) => builtins.includes(`NativeModule ${name}`));
    assert.deepEqual(loaded, [], line);
  }
});

test("a running command loads further code after an upgrade has deleted its files", async () => {
  const dir = install();
  const remove = `process.nextTick(() => require("node:fs").rmSync(__dirname + "/dist", { recursive: true }));`;
  assert.match((await runWith(remove, dir, "endpoint status -w table")).stdout, /RAFT TERM/);
});

test("a command uses the code cache from the installation, and does not replace it", async () => {
  const dir = install();
  const { code, stderr } = await runCommand(process.execPath, [join(dir, "dist/warm-cache.cjs")]);
  assert.equal(code, 0, stderr);
  const cacheDir = join(dir, "dist/.compiled");
  const file = join(cacheDir, readdirSync(cacheDir)[0]!);
  const stored = readFileSync(file);
  await runWith("", dir, "get k");
  assert.ok(readFileSync(file).equals(stored));
});
