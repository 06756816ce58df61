/** Supplies the shell with lines from a terminal, a file or a pipe. */
import { createReadStream } from "node:fs";
import type { Readable } from "node:stream";
import type { Io } from "../../io/io.ts";
import { withOsError } from "../../io/os-error.ts";
import { StdinLines } from "../../io/stdin-lines.ts";

export interface LineSource {
  /** Resolves to undefined at the end of the input. `label` names the block that the line continues. */
  next(label?: string): Promise<string | undefined>;
}

export class Script implements LineSource {
  readonly name: string;
  lineNumber = 0;
  readonly #lines: StdinLines;

  constructor(io: Io, file: string | undefined) {
    const stream: Readable = file === undefined ? io.stdin : createReadStream(file);
    this.name = file ?? "stdin";
    this.#lines = new StdinLines(stream);
  }

  async next(): Promise<string | undefined> {
    const lines = this.#lines;
    const line = await withOsError(
      "read",
      this.name,
      async () => (await lines.next()) ?? ((await lines.readLineOrRemainder()) || undefined),
    );
    this.lineNumber++;
    return line?.endsWith("\r") ? line.slice(0, -1) : line;
  }
}
