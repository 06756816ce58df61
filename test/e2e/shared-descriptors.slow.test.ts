/** The programs leave the modes of shared descriptors alone, and a slow reader does not stop them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { minimalEnv, runCommand, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const skip = process.platform !== "linux" && "needs /proc";
const WAIT = { timeoutMs: 60_000 };
const [node = "", ...kvorumctl] = launcher("kvorumctl");
const [endpoint = "", peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
const CTL = [...kvorumctl, `--endpoints=${endpoint}`, "--command-timeout=60s"];

function assertBlocking(pid: number | undefined): void {
  for (const fd of [0, 1, 2]) {
    const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${fd}`, "utf8"))![1]!;
    assert.equal(Number.parseInt(flags, 8) & constants.O_NONBLOCK, 0, `descriptor ${fd}`);
  }
}

/** Returns the Node.js flags that load `code` before the launcher. */
function preload(code: string): string[] {
  const file = join(makeTempDir("preload"), "preload.cjs");
  writeFileSync(file, code);
  return ["--require", file];
}

describe("shared descriptors", { skip }, () => {
  let member: ReturnType<typeof startCommand>;
  const put = async (key: string): Promise<boolean> => {
    const request = { method: "POST", body: JSON.stringify({ key: btoa(key) }) };
    return (await (await fetch(`${endpoint}/v3/kv/put`, request)).text()).includes("revision");
  };
  before(async () => {
    // Node.js connects a child's standard descriptors to sockets. Nothing reads the member's yet.
    member = startCommand(node, [
      ...launcher("kvorum").slice(1),
      ...[`--data-dir=${makeTempDir("member")}`, "--warning-unary-request-duration=1ns"],
      ...[`--listen-client-urls=${endpoint}`, `--advertise-client-urls=${endpoint}`],
      ...[`--listen-peer-urls=${peer}`, "--log-level=debug"],
    ]);
    await waitFor(() => put("key"), "the member", WAIT);
  });
  after(() => member.kill("SIGKILL"));

  test("a member serves while nobody reads its log, and the lines arrive later", async () => {
    for (let count = 0; count < 100; count++) await put("x".repeat(10_000));
    await put("the last key");
    assertBlocking(member.pid);
    let log = "";
    member.stderr!.on("data", (chunk: Buffer) => (log += chunk.toString()));
    await waitFor(() => log.includes("the last key"), "the queued lines", WAIT);
  });

  test("kvorumctl reads a socket as its input arrives", async () => {
    const watch = startCommand(node, [...CTL, "watch", "--interactive"]);
    after(() => watch.kill("SIGKILL"));
    watch.stdin!.write("watch key --rev 1\n");
    await once(watch.stdout!, "data");
    assertBlocking(watch.pid);
  });

  const HIDE_KOFFI = `
    const Module = require("node:module"), load = Module._load;
    Module._load = (name, ...rest) => load(name === "koffi" ? "./missing" : name, ...rest);`;
  for (const hasKoffi of [true, false]) {
    test(`a large value passes through pipes and sockets ${hasKoffi ? "with" : "without"} koffi`, async () => {
      const value = `${hasKoffi}`.repeat(200_000);
      const ctl = [node, ...(hasKoffi ? [] : preload(HIDE_KOFFI)), ...CTL];
      const script = '"$@" put a >&2; "$@" get a --print-value-only | "$@" put b >&2; "$@" get b';
      const options = { input: value, ...WAIT };
      const { stdout, stderr } = await runCommand("sh", ["-ec", script, "sh", ...ctl], options);
      assert.ok(stdout === `b\n${value}\n\n`, `${stdout.length} bytes; ${stderr}`);
    });
  }

  for (const [name, end] of [
    ["exits", "echo >fifo"],
    ["is terminated", "kill $!"],
  ] as const) {
    test(`kvorumctl keeps a terminal mode that another process has set when it ${name}`, async () => {
      const script = `mkfifo fifo; exec 3<&0; "$@" --cacert=fifo get a <&3 & exec 4>fifo
        stty -echo; ${end}; exec 4>&-; wait; stty -a`;
      const options = { cwd: makeTempDir("terminal"), pty: true, ...WAIT };
      const { stdout } = await runCommand("sh", ["-c", script, "sh", node, ...CTL], options);
      assert.match(stdout, / -echo /);
    });
  }
});

test("a debugger that SIGUSR1 has opened during startup is closed, and --inspect keeps it", {
  skip,
}, async () => {
  const report = 'process.on("exit", () => console.log("open:", inspector.url() !== undefined));';
  const code = `const inspector = require("node:inspector"); ${report}`;
  const early = `${code} process.kill(process.pid, "SIGUSR1"); while (!inspector.url());`;
  for (const [flags, isOpen] of [
    [["--inspect-port=0", ...preload(early)], false],
    [["--inspect=0", ...preload(code)], true],
  ] as const) {
    const args = [...flags, ...kvorumctl, "version"];
    const { stdout } = await runCommand(node, args, { env: minimalEnv(), ...WAIT });
    assert.match(stdout, new RegExp(`open: ${isOpen}`));
  }
});
