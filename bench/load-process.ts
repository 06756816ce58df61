/** A load generator that runs until its standard input ends, and reports in lines. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { startCommand } from "../test/harness/run-command.ts";

const REPORT_TIMEOUT_MS = 300_000;

export class LoadProcess {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  readonly #lines: AsyncIterator<string, undefined>;

  constructor([program = "", ...args]: readonly string[]) {
    this.#child = startCommand(program, args);
    this.#closed = once(this.#child, "close");
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
    this.#child.stderr!.pipe(process.stderr, { end: false });
  }

  writeLine(line: string): void {
    this.#child.stdin!.write(`${line}\n`);
  }

  async readLine(): Promise<string> {
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), REPORT_TIMEOUT_MS);
    const { value } = await this.#lines.next();
    clearTimeout(timer);
    if (value !== undefined) return value;
    throw new Error(`${this.#child.spawnargs.join(" ")} printed no report`);
  }

  async stop(): Promise<void> {
    this.#child.stdin!.end();
    await this.#closed;
  }
}
