import { Readable } from "node:stream";
import type { Io } from "../io/io.ts";
import { unstyled } from "../io/style.ts";

export class MemoryIo implements Io {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly stdin: Readable;
  readonly stdoutIsTerminal = false;
  readonly stderrIsTTY = false;
  readonly stdinIsTerminal = false;
  stdout = "";
  stderr = "";

  constructor(args: readonly string[], input = "", env: NodeJS.ProcessEnv = {}) {
    this.args = args;
    this.env = env;
    this.stdin = Readable.from([Buffer.from(input)]);
  }

  out(data: string | Uint8Array): void {
    this.stdout += typeof data === "string" ? data : Buffer.from(data).toString();
  }

  err(text: string): void {
    this.stderr += text;
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  loadStyle(): Promise<typeof unstyled> {
    return Promise.resolve(unstyled);
  }
}
