/** Runs a program under a lock in an interactive shell on a pseudo-terminal. `SEED` replays one drawn case. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test, type TestContext } from "node:test";
import { shellQuote } from "@kvorum/proto/text";
import { readProcess, readProcessTable } from "../../packages/ctl/src/io/process-table.ts";
import { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";
import { caseCount } from "../../packages/server/src/testing/cases.ts";
import { prefixRange } from "@kvorum/client";
import { connect, startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { KEYS } from "./screen.ts";

const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);
const client = connect({ after }, cluster);

/** Logs each signal. `$2` is the length of its cleanup, in steps of 50 ms. The cleanup starts no child, because the command signals every descendant. */
const PROGRAM = `
for name in HUP INT QUIT TERM; do trap "echo $name >>log; signaled=1" $name; done
mkfifo idle; exec 3<>idle; echo $$ >pid; echo $PPID >holder
case $1 in stdin) read -r line ;; prompt) read -r line </dev/tty ;; esac
echo "[$line]" >input
until [ "$signaled" ]; do read -rt 0.05 -u 3; done
for ((step = 0; step < \${2:-6}; step++)); do read -rt 0.05 -u 3; done
echo cleaned >>log`;

class Shell {
  readonly #dir = makeTempDir("job-control");
  readonly #child;
  #screen = "";

  constructor(t: TestContext) {
    const command = [...ctl.command, `--endpoints=${ctl.endpoints}`].map(shellQuote).join(" ");
    writeFileSync(join(this.#dir, "ctl"), `#!/bin/sh\nexec ${command} "$@"`, { mode: 0o755 });
    writeFileSync(join(this.#dir, "program"), PROGRAM);
    const options = { cwd: this.#dir, pty: true, env: minimalEnv({ SHELL: "bash", HISTFILE: "" }) };
    this.#child = startCommand("bash", ["--norc", "--noediting"], options);
    this.#child.stdout!.on("data", (chunk: Buffer) => (this.#screen += chunk.toString()));
    t.after(() => this.hangUp());
    this.type("ulimit -c 0\n");
  }

  write(name: string, text: string, mode = 0o644): void {
    writeFileSync(join(this.#dir, name), text, { mode });
  }

  /** Lets a command without the capability to signal other users run one here. */
  share(): void {
    chmodSync(this.#dir, 0o777);
  }

  type(text: string): void {
    this.#child.stdin!.write(text);
  }

  hangUp(): void {
    this.#child.kill("SIGKILL");
  }

  read(name: string): string {
    const path = join(this.#dir, name);
    return existsSync(path) ? readFileSync(path, "utf8").trim() : "";
  }

  async until<T>(condition: () => T, description: string): Promise<NonNullable<T>> {
    try {
      return await waitFor(condition, description, { timeoutMs: 60_000 });
    } catch (cause) {
      throw new Error(`no ${description}; the terminal shows:\n${this.#screen}`, { cause });
    }
  }

  file(name: string): Promise<string> {
    return this.until(() => this.read(name), `text in ${name}`);
  }

  async shows(text: string): Promise<void> {
    await this.until(() => this.#screen.includes(text), text);
  }
}

const SHAPES = {
  alone: (command: string) => command,
  "in a pipeline": (command: string) => `${command} | cat`,
  "under timeout": (command: string) => `timeout 600 ${command}`,
  "in a script": (command: string) => `bash -c '${command}; exit'`,
};
const SIGNALS = ["INT", "QUIT", "TERM", "HUP"] as const;
const SIGNAL_KEYS = { INT: KEYS.ctrlC, QUIT: "\u001c" };

interface Case {
  readonly isBackground: boolean;
  readonly shape: keyof typeof SHAPES;
  readonly reads: "nothing" | "stdin" | "prompt";
  readonly suspends: boolean;
  readonly signal: (typeof SIGNALS)[number];
  readonly target: "command" | "job" | "terminal";
}

function draw(seed: number): Case {
  const random = new Prng(seed);
  const pick = <T>(...choices: T[]): T => choices[random.nextInt(choices.length)]!;
  const isBackground = random.chance(0.3);
  const shape = pick(...(Object.keys(SHAPES) as Case["shape"][]));
  const signal = pick(...SIGNALS);
  const isFromTerminal = signal === "HUP" || (signal !== "TERM" && !isBackground);
  // The shell puts a job in the background when the command's parent stops.
  const canSuspend = !isBackground && (shape === "alone" || shape === "in a pipeline");
  return {
    isBackground,
    shape,
    signal,
    reads: pick("nothing", "stdin", "prompt"),
    suspends: canSuspend && random.chance(0.5),
    target: isFromTerminal && random.chance(0.5) ? "terminal" : pick("command", "job"),
  };
}

/** Returns the signal that the program must get. */
async function interrupt(shell: Shell, holder: number, drawn: Case): Promise<string> {
  const { isBackground, reads, signal, target } = drawn;
  const hasInput = !isBackground && reads !== "nothing";
  if (hasInput) shell.type("text\n");
  assert.equal(await shell.file("input"), hasInput ? "[text]" : "[]");
  const program = readProcess(Number(shell.read("pid")))!;
  const { group } = readProcess(holder)!;
  if (isBackground) assert.equal(program.session, program.pid);
  else assert.equal(program.group, group);
  if (drawn.suspends) {
    shell.type(KEYS.ctrlZ);
    await shell.shows("cannot be suspended");
    const isStopped = (): boolean =>
      readProcessTable().some((each) => each.group === group && each.isStopped);
    await shell.until(() => !isStopped(), "resumed pipeline");
  }
  const isKey = signal === "INT" || signal === "QUIT";
  if (target === "command") process.kill(holder, `SIG${signal}`);
  else if (target === "job") process.kill(-group, `SIG${signal}`);
  else if (isKey) shell.type(SIGNAL_KEYS[signal]);
  else shell.hangUp();
  if (isBackground) return isKey ? signal : "TERM";
  return target === "command" ? "TERM" : signal;
}

/** Checks that the program has had one signal and has finished its cleanup, and that the command has released. */
async function assertEnded(shell: Shell, signal: string, mayRepeat = false): Promise<void> {
  const holder = Number(shell.read("holder"));
  await shell.until(() => readProcess(holder)?.hasExited !== false, "exit of the command");
  const lines = shell.read("log").split("\n");
  assert.deepEqual(mayRepeat ? [...new Set(lines)] : lines, [signal, "cleaned"]);
  assert.deepEqual((await client.lease.leases()).leases, []);
}

async function check(t: TestContext, drawn: Case): Promise<void> {
  const shell = new Shell(t);
  const job = SHAPES[drawn.shape](
    `./ctl lock a --ttl 200 --grace 6 -- bash program ${drawn.reads}`,
  );
  shell.type(`${job}${drawn.isBackground ? " & wait" : ""}\n`);
  const holder = Number(await shell.file("holder"));
  const signal = await interrupt(shell, holder, drawn);
  // As under flock, the shell and the kernel both report a hangup, and `timeout` repeats a signal to its group.
  const isRepeated = signal === "HUP" || drawn.shape === "under timeout";
  await assertEnded(shell, signal, isRepeated && !drawn.isBackground && drawn.target !== "command");
  if (drawn.target === "terminal" && drawn.signal === "HUP") return;
  shell.type("echo yes >responds\n");
  await shell.file("responds");
}

const PLAIN: Case = {
  isBackground: false,
  shape: "alone",
  reads: "nothing",
  suspends: false,
  signal: "TERM",
  target: "job",
};
const KNOWN: readonly Case[] = [
  { ...PLAIN, shape: "in a pipeline", suspends: true, signal: "HUP", target: "terminal" },
  { ...PLAIN, isBackground: true, reads: "stdin" },
  { ...PLAIN, suspends: true, target: "command" },
  { ...PLAIN, reads: "prompt", signal: "INT", target: "terminal" },
];

const { SEED } = process.env;
const SEEDS = SEED ? [Number(SEED)] : Array.from({ length: caseCount(1, 60) }, (_, i) => i + 1);
const skip = spawnSync("script", ["--version"]).status !== 0 && "util-linux's script is missing";

describe("a program under a lock on a terminal", { skip }, () => {
  for (const each of KNOWN) test(JSON.stringify(each), (t) => check(t, each));
  for (const seed of SEEDS) {
    test(`seed ${seed}: ${JSON.stringify(draw(seed))}`, (t) => check(t, draw(seed)));
  }

  test("it reads the terminal under two locks in $(...), and the script does afterward", async (t) => {
    const shell = new Shell(t);
    const nested = "./ctl rwlock read b -- ./ctl rwlock read c -- head -n 1";
    shell.type(`a=$(sh -c '${nested}; head -n 1'); echo $a >lines\none\ntwo\n`);
    assert.equal(await shell.file("lines"), "one two");
  });

  for (const command of ["lock a", "lock a --grace 60"]) {
    test(`${command} under timeout gives it one SIGTERM, however long it cleans up`, async (t) => {
      const shell = new Shell(t);
      shell.type(`timeout 600 ./ctl ${command} -- bash program nothing 30\n`);
      await shell.file("input");
      process.kill(readProcess(Number(shell.read("holder")))!.parent, "SIGALRM");
      await assertEnded(shell, "TERM");
    });
  }

  test("timeout in a script gives it one SIGTERM in its own session", async (t) => {
    const shell = new Shell(t);
    shell.type("bash -c 'timeout 600 ./ctl lock a -- bash program; exit'\n");
    await shell.file("input");
    process.kill(readProcess(Number(shell.read("holder")))!.parent, "SIGALRM");
    await assertEnded(shell, "TERM");
  });

  test("kill %1 gives it one SIGTERM after Ctrl-Z has moved its script to the background", async (t) => {
    const shell = new Shell(t);
    shell.type("bash -c './ctl lead a --grace 60 -- bash program nothing 30; exit'\n");
    await shell.file("input");
    // The command may continue the job before the shell has seen it stop, which leaves it in the foreground.
    await shell.until(() => {
      const { group, foregroundGroup } = readProcess(Number(shell.read("holder")))!;
      if (group === foregroundGroup) shell.type(KEYS.ctrlZ);
      return group !== foregroundGroup;
    }, "move to the background");
    await shell.shows("cannot be suspended");
    shell.type("kill %1\n");
    await assertEnded(shell, "TERM");
  });

  test("Ctrl-C reaches it once after & and fg", async (t) => {
    const shell = new Shell(t);
    shell.type("./ctl lead a --grace 60 -- bash program &\n");
    await shell.file("input");
    shell.type("fg\n");
    const holder = Number(shell.read("holder"));
    await shell.until(() => readProcess(holder)!.foregroundGroup === holder, "foreground");
    shell.type(KEYS.ctrlC);
    await assertEnded(shell, "INT");
  });

  test("a lost lock terminates its descendants, but not its script or its pipeline", async (t) => {
    const shell = new Shell(t);
    const command = "./ctl lock a -- sh -c '(bash program &); sleep 600'";
    shell.write("script", `${command} | { cat; echo pipeline; } >rest; echo script >>rest`);
    shell.type("bash script; echo $? >status\n");
    await shell.file("input");
    await client.kv.deleteRange(prefixRange("a/"));
    assert.equal(await shell.file("status"), "0");
    assert.deepEqual(
      [shell.read("log"), shell.read("rest")],
      ["TERM\ncleaned", "pipeline\nscript"],
    );
  });

  test("top can use the terminal", {
    skip: spawnSync("top", ["-V"]).status !== 0 && "top is missing",
  }, async (t) => {
    const shell = new Shell(t);
    shell.type("TERM=xterm ./ctl lead a -- top; echo $? >status\n");
    await shell.shows("PID");
    shell.type("q");
    assert.equal(await shell.file("status"), "0");
  });

  const canChangeUser = spawnSync("setpriv", ["--reuid=65534", "true"]).status === 0;
  test("one Ctrl-C reaches sudo under each of two commands", {
    skip: !canChangeUser && "needs root",
  }, async (t) => {
    const shell = new Shell(t);
    shell.share();
    shell.write("sudo", '#!/bin/sh\nexec setpriv --reuid=65534 "$@"', 0o755);
    shell.write(
      "wait",
      'trap "echo INT >$1.log; exit" INT; echo up >$1.up; while sleep 0.05; do :; done',
    );
    // Without CAP_KILL, root may not signal another user, as a user may not signal sudo.
    const command =
      "setpriv --bounding-set=-kill ./ctl lock @ --grace 60 -- sh -c './sudo sh wait @; exit'";
    shell.type(`printf 'a\\nb\\n' | xargs -P 2 -I @ ${command}\n`);
    for (const name of ["a", "b"]) await shell.file(`${name}.up`);
    shell.type(KEYS.ctrlC);
    for (const name of ["a", "b"]) assert.equal(await shell.file(`${name}.log`), "INT");
    await shell.until(async () => (await ctl.out("lease", "list")).includes(" 0 "), "release");
  });

  test("it reads the terminal in kvorumctl shell, which then prompts again", async (t) => {
    const shell = new Shell(t);
    shell.type("HOME=. ./ctl shell\n");
    await shell.shows("> ");
    shell.type("rwlock read f -- sh -c 'echo yes >started; head -n 1 >input; echo $?ended'\r");
    await shell.file("started");
    shell.type("text\n");
    await shell.shows("0ended");
    assert.equal(shell.read("input"), "text");
    shell.type("lease list\r");
    await shell.shows("found 0 leases");
  });

  const canUnshare = spawnSync("unshare", ["-pf", "--mount-proc", "true"]).status === 0;
  test("Ctrl-Z does not stop it in a PID namespace", {
    skip: !canUnshare && "needs root",
  }, async (t) => {
    const shell = new Shell(t);
    const program = "sh -c 'echo yes >started; read line <fifo; echo $line >input'";
    shell.type(`mkfifo fifo; (until [ -s log ]; do sleep 0.05; done; echo text >fifo) &\n`);
    shell.type(`unshare -pf --mount-proc ./ctl rwlock read g -- ${program} 2>log\n`);
    await shell.file("started");
    shell.type(KEYS.ctrlZ);
    assert.equal(await shell.file("input"), "text");
  });

  test("Ctrl-C at its prompt is a failure, even if it exits with 0", async (t) => {
    const shell = new Shell(t);
    const program = `sh -c 'trap "exit 0" INT; head -n 1 >input; read line'`;
    shell.type(`./ctl rwlock read e -- ${program}\ntext\n`);
    await shell.file("input");
    shell.type(KEYS.ctrlC);
    await shell.shows("interrupted before the program finished");
  });
});
