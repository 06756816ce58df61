import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";

const POOL_THREADS = 16;
const threadsSkip = existsSync("/proc/self/task")
  ? false
  : "needs /proc/self/task to count threads";

const tuner = join(dirname(launcher("kvorum").at(-1)!), "tune-gc.js");
const TUNE_GC = `require(${JSON.stringify(tuner)})({ memoryBytes: Infinity, cores: 2 })`;

test("a member has a recognizable name, and a thread pool that long reads cannot exhaust", {
  skip: threadsSkip,
}, async () => {
  const cluster = await Cluster.start({ size: 1, kind: "kvorum" });
  after(() => cluster.dispose());
  const threads = readdirSync(`/proc/${cluster.member(0).pid}/task`);
  assert.ok(threads.length > POOL_THREADS, `${threads.length} threads in total`);
  assert.match(readFileSync(`/proc/${cluster.member(0).pid}/comm`, "utf8"), /^kvorum\n/);
});

test("both binaries start through a symlink from any directory", async () => {
  const dir = makeTempDir("links");
  for (const [name, args] of [
    ["kvorum", ["--version"]],
    ["kvorumctl", ["version"]],
  ] as const) {
    const link = join(dir, name);
    symlinkSync(launcher(name).at(-1)!, link);
    const { code, stdout } = await runCommand(process.execPath, [link, ...args], { cwd: dir });
    assert.equal(code, 0);
    assert.match(stdout, /3\.7/);
  }
});

for (const name of ["kvorum", "kvorumctl"] as const) {
  const file = launcher(name).at(-1)!;

  test(`${name} has a shebang line that busybox env and npm's Windows shims understand`, () => {
    assert.equal(readFileSync(file, "utf8").split("\n", 1)[0], "#!/usr/bin/env node");
  });

  test(`${name} explains the fix if it was installed without being built`, async () => {
    const bin = join(makeTempDir("unbuilt"), "bin");
    cpSync(dirname(file), bin, { recursive: true });
    const { code, stderr } = await runCommand(process.execPath, [join(bin, name)]);
    assert.equal(code, 1);
    assert.match(stderr, /^.* --ignore-scripts=false\n$/);
  });

  for (const version of ["12.22.12", "24.24.0", "26.13.1"]) {
    test(`on Node.js ${version}, ${name} names the version that it needs and exits with 1`, async () => {
      const preload = join(makeTempDir("old-node"), "version.cjs");
      const versions = `{ value: { ...process.versions, node: "${version}" } }`;
      writeFileSync(preload, `Object.defineProperty(process, "versions", ${versions});`);
      const argument = name === "kvorum" ? "--version" : "version";
      const { code, stderr } = await runCommand(process.execPath, ["-r", preload, file, argument]);
      assert.equal(code, 1);
      assert.match(stderr, new RegExp(`^${name} needs Node.js 26.14 or newer; this is .*\n$`));
    });
  }
}

test("V8 recognizes every flag that the daemon sets", async () => {
  // Some flags are set by timers, which would not keep the process alive.
  const script = `
    const { setTimeout: setTimer } = globalThis;
    const callbacks = [];
    globalThis.setTimeout = (callback, ms) => (callbacks.push(callback), setTimer(callback, ms));
    ${TUNE_GC};
    setImmediate(() => [...callbacks].forEach((callback) => callback()));`;
  const { code, stderr } = await runCommand(process.execPath, ["-e", script]);
  assert.deepEqual([code, stderr], [0, ""]);
});

test("the young generation grows only under frequent collections, and shrinks after a burst", async () => {
  const script = `
    const { setTimeout: setTimer } = globalThis;
    globalThis.setTimeout = (callback, ms) => setTimer(callback, ms / 20);
    const { setTimeout: pause } = require("node:timers/promises");
    const isLarge = () => v8.getHeapSpaceStatistics().some(
      (space) => space.space_name === "new_space" && space.space_size > 8 * 1024 * 1024);
    const live = [];
    const allocate = (count) => { for (let i = 0; i < count; i++) live[i % 50000] = { i }; };
    ${TUNE_GC};
    (async () => {
      allocate(1e6);
      console.log(isLarge());
      for (; !isLarge(); await pause(1)) allocate(2e5);
      // V8 by itself would not shrink it at this allocation rate.
      for (; isLarge(); await pause(20)) allocate(4000);
    })();`;
  const { code, stdout, stderr } = await runCommand(process.execPath, ["-e", script]);
  assert.deepEqual([code, stdout, stderr], [0, "false\n", ""]);
});

test("shrinking after a burst keeps the optimized code", async () => {
  const script = `
    const { setTimeout: setTimer } = globalThis;
    const timers = [];
    globalThis.setTimeout = (callback) => (timers.push(callback), setTimer(() => {}, 1e6));
    const { setTimeout: pause } = require("node:timers/promises");
    class Request { id = 1; }
    let last;
    const serve = () => (last = new Request()).id;
    const isOptimized = () => %ActiveTierIsTurbofan(serve);
    let collections = 0;
    new PerformanceObserver((list) => {
      collections += list.getEntries().filter(({ detail }) => detail.kind === 4).length;
    }).observe({ entryTypes: ["gc"] });
    ${TUNE_GC};
    (async () => {
      %PrepareFunctionForOptimization(serve);
      for (let i = 0; i < 100; i++) serve();
      %OptimizeFunctionOnNextCall(serve);
      serve();
      last = undefined;
      const wasOptimized = isOptimized();
      timers[0]();
      while (collections === 0) await pause(5);
      console.log(wasOptimized, isOptimized());
    })();`;
  const args = ["--allow-natives-syntax", "-e", script];
  const { code, stdout, stderr } = await runCommand(process.execPath, args);
  assert.deepEqual([code, stdout, stderr], [0, "true true\n", ""]);
});

test("worker threads do not lift the young generation's limit", async () => {
  const script = `
    const youngMib = () => v8.getHeapSpaceStatistics().find(
      (space) => space.space_name === "new_space").space_size / 2 ** 20;
    const live = [];
    // Node.js 24 also counts pinned pages until the next full collection, so this returns the smallest size.
    const allocate = async (rounds) => {
      let smallest = Infinity;
      for (let i = 0; i < rounds * 3000; i++) {
        live[i % 100000] = { i, list: [i] };
        if (i % 3000 !== 0) continue;
        await new Promise(setImmediate);
        smallest = Math.min(smallest, youngMib());
      }
      return smallest;
    };
    ${TUNE_GC.replace("Infinity", "256 * 2 ** 20")};
    (async () => {
      await allocate(300);
      for (let i = 0; i < 3; i++) {
        await events.once(new worker_threads.Worker("", { eval: true }), "exit");
        await allocate(200);
      }
      console.log(await allocate(300));
    })();`;
  const { code, stdout, stderr } = await runCommand(process.execPath, ["-e", script]);
  assert.deepEqual([code, stderr], [0, ""]);
  assert.ok(Number(stdout) < 16, `it grew to ${stdout} MiB`);
});

test("heap sizing survives running out of file descriptors", async () => {
  const script = `
    const { setTimeout: setTimer } = globalThis;
    let checks = 0;
    globalThis.setTimeout = (callback) => setTimer(() => (callback(), checks++), 1);
    const { stdout } = process;
    ${TUNE_GC};
    try { for (;;) fs.openSync("/dev/null"); } catch {}
    const timer = setInterval(() => checks > 3 && (stdout.write("alive"), clearInterval(timer)), 5);`;
  const args = ["-c", 'ulimit -n 64 && exec "$@"', "sh", process.execPath, "-e", script];
  const { code, stdout, stderr } = await runCommand("sh", args);
  assert.deepEqual([code, stdout, stderr], [0, "alive", ""]);
});
