/** Runs the two CLIs as subprocesses. kvorumctl can also run in-process, which is much faster. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { ChildProcess } from "node:child_process";
import { Readable } from "node:stream";
import type { Io } from "../../packages/ctl/src/io/io.ts";
import { unstyled } from "../../packages/ctl/src/io/style.ts";
import {
  type InvocationScope,
  setScopeSource,
} from "../../packages/ctl/src/advice/invocation-scope.ts";
import { run } from "../../packages/ctl/src/run.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import type { CommandLine } from "./scenario.ts";

/** Scenarios run concurrently, and a suggested command must name its own scenario's endpoint. */
const scopes = new AsyncLocalStorage<InvocationScope>();
setScopeSource(() => scopes.getStore());

export interface Outcome {
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** The exit status, or the signal that killed the process. */
  readonly exit: number | string;
}

export interface RunOptions {
  readonly input?: string | undefined;
  readonly pty?: boolean | undefined;
  readonly cwd: string;
}

const TIMEOUT_MS = 40_000;

export class RunningProcess {
  readonly #child: ChildProcess;
  readonly #stdout: Buffer[] = [];
  readonly #stderr: Buffer[] = [];
  readonly #exited: Promise<number | string>;
  readonly #title: string;

  constructor(program: readonly string[], command: CommandLine, { pty, cwd }: RunOptions) {
    const [file = "", ...baseArgs] = program;
    const env = minimalEnv(command.env);
    this.#title = command.args.join(" ");
    this.#child = startCommand(file, [...baseArgs, ...command.args], {
      env,
      cwd,
      pty: pty ?? false,
    });
    this.#child.stdout?.on("data", (chunk: Buffer) => this.#stdout.push(chunk));
    this.#child.stderr?.on("data", (chunk: Buffer) => this.#stderr.push(chunk));
    this.#child.stdin?.on("error", () => undefined); // The process may exit without reading its input.
    this.#exited = new Promise((resolve, reject) => {
      this.#child.once("error", reject);
      this.#child.once("close", (code, signal) => resolve(code ?? signal ?? ""));
    });
  }

  type(text: string): void {
    this.#child.stdin?.write(text);
  }

  endInput(): void {
    this.#child.stdin?.end();
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Waits until stdout or stderr matches the pattern. */
  async waitForOutput(pattern: RegExp): Promise<void> {
    const output = (): string => Buffer.concat([...this.#stdout, ...this.#stderr]).toString();
    try {
      await waitFor(() => pattern.test(output()), `${pattern}`, { intervalMs: 10 });
    } catch (error) {
      throw new Error(`${this.#title}: the output was\n${output()}`, { cause: error });
    }
  }

  async outcome(timeoutMs = TIMEOUT_MS): Promise<Outcome> {
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), timeoutMs);
    const exit = await this.#exited;
    clearTimeout(timer);
    return { stdout: Buffer.concat(this.#stdout), stderr: Buffer.concat(this.#stderr), exit };
  }
}

export function runProcess(
  program: readonly string[],
  command: CommandLine,
  options: RunOptions,
): Promise<Outcome> {
  const running = new RunningProcess(program, command, options);
  if (options.input !== undefined) running.type(options.input);
  running.endInput();
  return running.outcome();
}

class CapturingIo implements Io {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly stdin: Readable;
  readonly stdoutIsTerminal = false;
  readonly stderrIsTTY = false;
  readonly stdinIsTerminal = false;
  readonly stdout: Buffer[] = [];
  readonly stderr: Buffer[] = [];

  constructor({ args, env }: CommandLine, input: string) {
    this.args = args;
    this.env = minimalEnv(env);
    this.stdin = Readable.from(input === "" ? [] : [Buffer.from(input)]);
  }

  out(data: string | Uint8Array): void {
    this.stdout.push(Buffer.from(data as string));
  }

  err(text: string): void {
    this.stderr.push(Buffer.from(text));
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  loadStyle(): Promise<typeof unstyled> {
    return Promise.resolve(unstyled);
  }
}

export async function runInProcess(
  command: CommandLine,
  input = "",
  name?: string,
): Promise<Outcome> {
  const io = new CapturingIo(command, input);
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve("timed out"), TIMEOUT_MS);
  });
  const exit = await Promise.race([scopes.run({}, () => run(io, name)), timeout]);
  clearTimeout(timer);
  return { stdout: Buffer.concat(io.stdout), stderr: Buffer.concat(io.stderr), exit };
}

/** Returns the command line of kvorumctl under the name etcdctl. */
export function dropInEtcdctl(): string[] {
  return launcher("kvorumctl").map((word) => word.replace(/kvorumctl$/, "drop-in/etcdctl.js"));
}
