/** Reads lines from the terminal. It releases the terminal between lines, because commands use it too. */
import { type CompleterResult, createInterface } from "node:readline";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { callbackify } from "node:util";
import { HISTORY_LINES } from "./history.ts";
import type { LineSource } from "./line-source.ts";

export interface PromptOptions {
  readonly label: () => string;
  readonly history: readonly string[];
  readonly complete: (line: string) => Promise<CompleterResult>;
}

export class Prompt implements LineSource {
  readonly #options: PromptOptions;
  /** Pasted text can hold several lines, the start of another, and Ctrl-D, which is undefined. */
  #lines: (string | undefined)[] = [];
  #unfinished = "";

  constructor(options: PromptOptions) {
    this.#options = options;
  }

  /** Ctrl-C discards the line, and within a block ends the input. */
  async next(block?: string): Promise<string | undefined> {
    if (this.#lines.length === 0) await this.#read(block);
    return this.#lines.shift();
  }

  /** Drops the pasted lines that have not run, and returns their number. */
  discard(): number {
    const count = this.#lines.filter(Boolean).length;
    this.#lines = this.#lines.filter((line) => line === undefined);
    this.#unfinished = "";
    return count;
  }

  async #read(block: string | undefined): Promise<void> {
    const { label, history, complete } = this.#options;
    if (process.stdin.readableEnded) return;
    // Readline tells pasted tabs from typed ones only for the first interface on a stream.
    const setRawMode = (isRaw: boolean): void => void process.stdin.setRawMode(isRaw);
    // ink leaves stdin unreferenced, which would let the process exit at the prompt.
    const input = process.stdin.ref().pipe(Object.assign(new PassThrough(), { setRawMode }));
    const editor = createInterface({
      input,
      output: process.stderr,
      prompt: `${block ?? label()}> `,
      history: [...history],
      historySize: HISTORY_LINES,
      completer: callbackify(complete),
    });
    let [isCanceled, isDone] = [false, false];
    await new Promise<void>((resolve) => {
      const accept = (line: string | undefined): void => {
        this.#lines.push(line);
        resolve();
      };
      const cancel = (line: string | undefined): void => {
        if (isDone) return;
        isCanceled = true;
        process.stderr.write("\n");
        accept(line);
      };
      editor
        .on("line", accept)
        .on("SIGINT", () => cancel(block === undefined ? "" : undefined))
        .on("SIGCONT", () => editor.prompt(true))
        .on("close", () => cancel(undefined));
      editor.prompt();
      editor.write(this.#unfinished);
    });
    this.#unfinished = isCanceled ? "" : editor.line;
    isDone = true;
    editor.close();
    process.stdin.unpipe(input).pause();
    // Node.js stops reading a paused stdin only in the next iteration.
    await setImmediate();
  }
}
