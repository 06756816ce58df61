import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { startCommand } from "../harness/run-command.ts";
import { PermanentError } from "../harness/wait-for.ts";

/** A running client that prints lines of JSON. */
export class GoProgram<Report> {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #errors: Promise<string>;

  constructor(path: string, args: readonly string[]) {
    this.#child = startCommand(path, args);
    this.#child.stdin!.on("error", () => undefined); // `report` says why it has exited.
    this.#errors = text(this.#child.stderr!);
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
  }

  /** Asks for the next line. Kills the program if it does not come in time. */
  async report(timeoutMs: number): Promise<Report> {
    this.#child.stdin!.write("\n");
    const timer = setTimeout(() => this.kill(), timeoutMs);
    const line = await this.#lines.next();
    clearTimeout(timer);
    if (line.done !== true) return JSON.parse(line.value) as Report;
    throw new PermanentError(`${this.#child.spawnfile} has hung or exited: ${await this.#errors}`);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}
