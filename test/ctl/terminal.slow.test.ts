/** kvorumctl on terminals, in pipes, through symlinks and with a minimal environment. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { startCluster } from "../client/connect.ts";
import { minimalEnv, runCommand, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const [node = "", program = ""] = launcher("kvorumctl");
const directory = makeTempDir("ctl-terminal");
const COLOR_TERMINAL = { TERM: "xterm-256color" };
const ESCAPE = "\u001b[";
const stripColors = (text: string): string => text.replaceAll(/\p{Cc}\[\d+m/gu, "");
const cluster = await startCluster({ after }, { size: 1 });
const endpointsFlag = `--endpoints=${cluster.endpoints}`;

test("kvorumctl starts through a symlink from any directory", async () => {
  const link = join(directory, "ctl");
  symlinkSync(program, link);
  const env = minimalEnv({ PATH: `${join(node, "..")}:${process.env["PATH"]}` });
  const result = await runCommand(link, [endpointsFlag, "put", "link", "ok"], { env, cwd: "/" });
  assert.deepEqual([result.code, result.stdout, result.stderr], [0, "OK\n", ""]);
});

test("a command without output prints nothing, even on a terminal", async () => {
  for (const pty of [false, true]) {
    const result = await runCommand(node, [program, endpointsFlag, "get", "missing"], { pty });
    assert.deepEqual([result.code, result.stdout, result.stderr], [0, "", ""]);
  }
});

test("output is colored only on color terminals, and never with NO_COLOR", async () => {
  const sizedShell = 'stty rows 24 cols 90; exec "$0" "$@"';
  const health = [node, program, endpointsFlag, "endpoint", "health"];
  const run = async (
    env: NodeJS.ProcessEnv,
    pty: boolean,
    shell = sizedShell,
  ): Promise<boolean> => {
    const args = ["-c", pty ? shell : 'exec "$0" "$@"', ...health];
    const result = await runCommand("sh", args, { env: minimalEnv(env), pty });
    assert.match(stripColors(result.stdout), /is healthy: successfully/);
    return result.stdout.includes(ESCAPE);
  };
  assert.equal(await run(COLOR_TERMINAL, true), true);
  assert.equal(await run({ ...COLOR_TERMINAL, NO_COLOR: "1" }, true), false);
  assert.equal(await run({}, true), false);
  assert.equal(await run(COLOR_TERMINAL, false), false);
  // Programs that drive kvorumctl through a terminal do not set its size.
  assert.equal(await run(COLOR_TERMINAL, true, 'stty rows 0 cols 0; exec "$0" "$@"'), false);
});

test("a variable that conflicts with its flag gets a plain error on a terminal and etcdctl's log line in a pipe", async () => {
  const env = minimalEnv({ ETCDCTL_ENDPOINTS: "127.0.0.1:1" });
  const run = async (shell: string): Promise<string> => {
    const args = ["-c", `${shell} exec "$0" "$@"`, node, program, endpointsFlag, "get", "a"];
    const { code, stdout, stderr } = await runCommand("sh", args, { env, pty: shell !== "" });
    assert.equal(code, 1);
    return stdout + stderr;
  };
  assert.match(
    await run("stty rows 24 cols 90;"),
    /^Error: both ETCDCTL_ENDPOINTS and its flag are set/,
  );
  assert.match(
    await run(""),
    /^\{"level":"fatal".*"environment-variable":"ETCDCTL_ENDPOINTS"\}\n$/,
  );
});

test("tables fit the terminal, and are not truncated in a pipe", async () => {
  const table = [node, program, endpointsFlag, "endpoint", "status", "-w", "table"];
  const maxLineWidth = async (pty: boolean, columns: number): Promise<number> => {
    const args = ["-c", `${pty ? `stty rows 24 cols ${columns}; ` : ""}exec "$0" "$@"`, ...table];
    const { stdout } = await runCommand("sh", args, { env: minimalEnv({}), pty });
    assert.match(stdout, /127\.0\.0\.1:\d+/);
    return Math.max(...stdout.split(/\r?\n/).map((line) => line.length));
  };
  assert.ok((await maxLineWidth(true, 80)) <= 80);
  assert.ok((await maxLineWidth(true, 50)) <= 50);
  assert.ok((await maxLineWidth(false, 0)) > 200);
  assert.ok((await maxLineWidth(true, 0)) > 200);
});

test("keys and values that are not UTF-8 stay unchanged", async () => {
  const shell = `"$0" "$1" "$2" put "$(printf 'k\\377')" "$(printf 'v\\376')" && "$0" "$1" "$2" get --prefix k -w json`;
  const result = await runCommand("sh", ["-c", shell, node, program, endpointsFlag]);
  assert.match(result.stdout, /"key":"a\/8=".*"value":"dv4="/);
});

test("a slow reader gets the whole output", async () => {
  const value = "y".repeat(1_000_000);
  await runCommand(node, [program, endpointsFlag, "put", "slow"], { input: value });
  const shell = '"$0" "$1" "$2" get slow | { sleep 1; cat; }';
  const result = await runCommand("sh", ["-c", shell, node, program, endpointsFlag]);
  assert.equal(result.stdout.length, "slow\n".length + value.length + 1);
});

test("kvorumctl exits silently when a pipe closes early", async () => {
  await runCommand(node, [program, endpointsFlag, "put", "pipe"], { input: "x".repeat(500_000) });
  const shell = '"$0" "$1" "$2" get pipe | head -c 1';
  const result = await runCommand("sh", ["-c", shell, node, program, endpointsFlag]);
  assert.deepEqual([result.stdout, result.stderr], ["p", ""]);
});

test("snapshot save shows progress only on a terminal", async () => {
  mkdirSync(join(directory, "snapshots"));
  const path = join(directory, "snapshots", "s.db");
  const shell = `stty rows 24 cols 90; '${node}' '${program}' ${endpointsFlag} snapshot save ${path}`;
  const env = minimalEnv(COLOR_TERMINAL);
  const result = await runCommand("sh", ["-c", shell], { pty: true, env });
  assert.equal(result.code, 0);
  assert.match(result.stdout, /saving snapshot of/);
  assert.match(result.stdout, /Snapshot saved at .*s\.db/);
  const piped = await runCommand(node, [program, endpointsFlag, "snapshot", "save", path]);
  assert.doesNotMatch(piped.stderr, /saving snapshot of/);
  assert.deepEqual(readdirSync(join(directory, "snapshots")), ["s.db"]);
});

test("watch --live shows changes under a prefix and exits on q, even with CI set", async () => {
  const ctl = (...args: string[]): Promise<unknown> =>
    runCommand(node, [program, endpointsFlag, ...args]);
  await ctl("put", "live/first", "one");
  const env = minimalEnv({ CI: "true" });
  const child = startCommand(node, [program, endpointsFlag, "watch", "--live", "live/"], {
    pty: true,
    env,
  });
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  await waitFor(() => output.includes("live/first"), "the first key on the screen");
  await ctl("put", "live/second", "two");
  await waitFor(() => output.includes("live/second"), "the second key on the screen");
  await ctl("del", "live/first");
  await waitFor(() => output.includes("deleted"), "the deletion on the screen");
  const closed = new Promise((resolve) => child.once("close", resolve));
  child.stdin?.write("q");
  assert.equal(await closed, 0);
});

test("watch --live has no colors with NO_COLOR", async () => {
  const env = minimalEnv({ ...COLOR_TERMINAL, NO_COLOR: "1" });
  await runCommand(node, [program, endpointsFlag, "put", "plain/key", "value"]);
  const args = [program, endpointsFlag, "watch", "--live", "plain/"];
  const child = startCommand(node, args, { pty: true, env });
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  await waitFor(() => output.includes("plain/key"), "the key on the screen");
  const closed = new Promise((resolve) => child.once("close", resolve));
  child.stdin?.write("q");
  await closed;
  assert.doesNotMatch(output, /\p{Cc}\[[\d;]*m/u);
});

test("watch --live without a terminal suggests an alternative", async () => {
  const result = await runCommand(node, [program, endpointsFlag, "watch", "--live", "live/"]);
  assert.equal(result.code, 4);
  assert.equal(result.stdout, "");
  assert.match(result.stderr, /^Error: watch --live requires stdout to be a terminal; .*\n$/);
});
