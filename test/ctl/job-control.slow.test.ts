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
import { startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { KEYS } from "./screen.ts";

const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);

/** Logs each signal. Its cleanup starts no child, because the command signals every descendant. */
const PROGRAM = `
for name in HUP INT QUIT TERM; do trap "echo $name >>log; signaled=1" $name; done
mkfifo idle; exec 3<>idle; echo $$ >pid; echo $PPID >holder
case $1 in stdin) read -r line ;; prompt) line=$(head -n 1 /dev/tty) ;; esac
echo "[$line]" >input
until [ "$signaled" ]; do read -rt 0.05 -u 3; done
for step in 1 2 3 4 5 6; do read -rt 0.05 -u 3; done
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
  const hasTerminal = !isBackground && reads !== "nothing";
  if (hasTerminal) shell.type("text\n");
  assert.equal(await shell.file("input"), hasTerminal ? "[text]" : "[]");
  if (drawn.suspends) {
    shell.type(KEYS.ctrlZ);
    await shell.shows("cannot be suspended");
    const { group } = readProcess(holder)!;
    const isStopped = (): boolean =>
      readProcessTable().some((each) => each.group === group && each.isStopped);
    await shell.until(() => !isStopped(), "resumed pipeline");
  }
  const isKey = signal === "INT" || signal === "QUIT";
  if (target === "command") process.kill(holder, `SIG${signal}`);
  else if (target === "job") process.kill(-readProcess(holder)!.group, `SIG${signal}`);
  else if (isKey) shell.type(SIGNAL_KEYS[signal]);
  else shell.hangUp();
  return isKey || (target === "terminal" && hasTerminal) ? signal : "TERM";
}

async function check(t: TestContext, drawn: Case): Promise<void> {
  const shell = new Shell(t);
  const job = SHAPES[drawn.shape](
    `./ctl lock a --ttl 200 --grace 60 -- bash program ${drawn.reads}`,
  );
  const isStalled = drawn.isBackground && drawn.reads === "prompt";
  shell.type(`${job}${drawn.isBackground ? " & wait" : ""}\n`);
  const holder = Number(await shell.file("holder"));
  const expected = isStalled ? "TERM" : await interrupt(shell, holder, drawn);
  await shell.until(() => readProcess(holder)?.hasExited !== false, "exit of the command");
  assert.equal(shell.read("log"), `${expected}\ncleaned`);
  assert.equal(await ctl.out("lease", "list"), "found 0 leases\n");
  if (isStalled) await shell.shows("run it in the foreground");
  else if (drawn.target === "terminal" && drawn.signal === "HUP") return;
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
  { ...PLAIN, isBackground: true, reads: "prompt" },
  { ...PLAIN, reads: "prompt", signal: "INT", target: "terminal" },
];

const { SEED } = process.env;
const SEEDS = SEED ? [Number(SEED)] : Array.from({ length: caseCount(2, 60) }, (_, i) => i + 1);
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

  test("it takes turns at the terminal with the rest of its pipeline", async (t) => {
    const shell = new Shell(t);
    const program = "sh -c 'head -n 1; until [ -e turn ]; do sleep 0.05; done; head -n 1'";
    const pager = "{ head -n 1; head -n 1 /dev/tty; touch turn; cat; }";
    shell.type(`./ctl rwlock read d -- ${program} | ${pager} | xargs >lines\none\ntwo\nthree\n`);
    assert.equal(await shell.file("lines"), "one two three");
  });

  /** A pager turns off canonical input when it starts. */
  const withPager = (command: string, pager: string): string =>
    `stty -icanon; ${command} | { ${pager}; }; stty icanon`;

  test("its script stays in the foreground when a pager reads the terminal after it", async (t) => {
    const shell = new Shell(t);
    const program = "sh -c 'head -c 1; until [ -e turn ]; do sleep 0.05; done'";
    const pager = "head -c 1 >keys; head -c 1 /dev/tty >>keys; touch turn";
    shell.write("script", withPager(`./ctl rwlock read h -- ${program}`, pager));
    shell.type("bash script; echo $? >status\n12\n");
    assert.equal(await shell.file("status"), "0");
    assert.equal(shell.read("keys"), "12");
  });

  for (const target of ["job", "command"] as const) {
    for (const signal of ["TERM", "INT"] as const) {
      test(`beside a script's pager, it gets SIG${signal} to the ${target} once`, async (t) => {
        const shell = new Shell(t);
        shell.write("script", withPager("./ctl lock a --grace 60 -- bash program", "cat"));
        shell.type("bash script\n");
        const holder = Number(await shell.file("holder"));
        await interrupt(shell, holder, { ...PLAIN, signal, target });
        await shell.until(() => readProcess(holder)?.hasExited !== false, "exit of the command");
        assert.equal(shell.read("log"), `${signal}\ncleaned`);
      });
    }
  }

  const canChangeUser = spawnSync("setpriv", ["--reuid=65534", "true"]).status === 0;
  for (const [place, wrap] of [
    ["directly", (command: string) => command],
    ["from a script", (command: string) => `bash -c '${command}; exit'`],
  ] as const) {
    test(`one Ctrl-C reaches a process of another user that it runs ${place}`, {
      skip: !canChangeUser && "needs root",
    }, async (t) => {
      const shell = new Shell(t);
      shell.share();
      // Without CAP_KILL, root may not signal another user, as a user may not signal sudo.
      const command = "setpriv --bounding-set=-kill ./ctl lock a --grace 60 --";
      shell.type(`${command} ${wrap("setpriv --reuid=65534 bash program")}\n`);
      await shell.file("input");
      const pid = Number(shell.read("pid"));
      const isLent = (): boolean => readProcess(pid)!.foregroundGroup === readProcess(pid)!.group;
      await shell.until(isLent, "terminal for the program");
      shell.type(KEYS.ctrlC);
      await shell.shows("Error: ");
      assert.equal(shell.read("log"), "INT\ncleaned");
      assert.equal(await ctl.out("lease", "list"), "found 0 leases\n");
    });
  }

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
    const command = "setpriv --bounding-set=-kill ./ctl lock @ --grace 60 -- ./sudo sh wait @";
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
