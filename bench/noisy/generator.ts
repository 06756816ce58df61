/** Runs the victim or the noise of test/clients/go/cmd/noisy as a process, and reads its reports. */
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { startCommand } from "../../test/harness/run-command.ts";

/** Totals since the start of the process. */
export interface Tally {
  readonly seconds: number;
  readonly succeeded: number;
  /** The number of failures with each message. */
  readonly errors: Readonly<Record<string, number>>;
}

export interface VictimTally extends Tally {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly isLeaseLost: boolean;
}

export function countErrors({ errors }: Tally): number {
  return Object.values(errors).reduce((sum, count) => sum + count, 0);
}

export class Generator<T extends Tally> {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #stderr: Promise<string>;

  private constructor([program = "", ...args]: readonly string[]) {
    this.#child = startCommand(program, args);
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
    this.#stderr = text(this.#child.stderr!);
    // `#read` reports a process that has exited, with the cause.
    this.#child.stdin!.on("error", () => undefined);
  }

  /** Resolves once the process has logged in and is sending requests. */
  static async start<T extends Tally>(command: readonly string[]): Promise<Generator<T>> {
    const generator = new Generator<T>(command);
    await generator.#read();
    return generator;
  }

  report(): Promise<T> {
    this.#child.stdin!.write("\n");
    return this.#read();
  }

  /** Resolves to the final report. */
  stop(): Promise<T> {
    this.#child.stdin!.end();
    return this.#read();
  }

  async #read(): Promise<T> {
    const line = await this.#lines.next();
    if (line.done === true) throw new Error(`the load generator failed: ${await this.#stderr}`);
    return JSON.parse(line.value) as T;
  }
}
