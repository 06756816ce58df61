/** One process of an example. The examples print lines of the form "topic: value". */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { minimalEnv, startCommand } from "../../harness/run-command.ts";
import { PermanentError, waitFor } from "../../harness/wait-for.ts";

export const PROGRAMS = ["live-config", "service-discovery", "leader-job"] as const;
export type Program = (typeof PROGRAMS)[number];

export class Instance {
  readonly program: Program;
  readonly name: string;
  readonly lines: string[] = [];
  readonly #child: ChildProcess;
  #stderr = "";
  #exit: number | string | undefined;

  constructor(program: Program, name: string, cwd: string, settings: NodeJS.ProcessEnv) {
    this.program = program;
    this.name = name;
    const env = minimalEnv({ ...settings, INSTANCE: name, ADDRESS: `${name}:80` });
    const args = ["--import=./stall.mjs", `dist/${program}.js`];
    this.#child = startCommand(process.execPath, args, { cwd, env });
    createInterface(this.#child.stdout!).on("line", (line) => this.lines.push(line));
    this.#child.stderr!.on("data", (chunk: Buffer) => (this.#stderr += chunk.toString()));
    this.#child.once("close", (code, signal) => (this.#exit = code ?? signal!));
  }

  /** Returns the latest value of a topic whose values are JSON. */
  latest(topic: string): unknown {
    const line = this.lines.findLast((text) => text.startsWith(`${topic}: `));
    return line && JSON.parse(line.slice(topic.length + 2));
  }

  checkRunning(): void {
    if (this.#exit === undefined && this.#stderr === "") return;
    throw new PermanentError(`${this.name} failed (exit status ${this.#exit}): ${this.#stderr}`);
  }

  /** Blocks the event loop until `resume`. A leader stalls in the middle of its write. */
  async stall(): Promise<void> {
    this.#child.kill(this.latest("leader") === true ? "SIGHUP" : "SIGUSR2");
    await waitFor(() => this.latest("stalled"), `${this.name} to stall`);
  }

  async resume(): Promise<void> {
    this.#child.stdin!.write("\n");
    await waitFor(() => !this.latest("stalled"), `${this.name} to resume`);
  }

  async stop(): Promise<void> {
    this.checkRunning();
    await waitFor(() => this.latest("started"), `${this.name} to start`, { timeoutMs: 90_000 });
    this.#child.kill("SIGTERM");
    await waitFor(() => this.#exit !== undefined, `${this.name} to exit`);
    assert.deepEqual([this.name, this.#exit, this.#stderr], [this.name, 0, ""]);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}
