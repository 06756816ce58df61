import { Readable } from "node:stream";
import { ReadStream } from "node:tty";
import { badArguments } from "../../ctl-error.ts";
import type { Io } from "../../io/io.ts";

const STDIN = 0;

/** Gives each command a stream of its own, because a command closes its stdin, and so does Ctrl-D. */
export class CommandStdin {
  readonly #io: Io;
  #isPipeTaken: boolean;
  #stream: Readable | undefined;

  constructor(io: Io, { holdsScript = false }: { holdsScript?: boolean } = {}) {
    this.#io = io;
    this.#isPipeTaken = holdsScript;
  }

  readonly open = (): Readable => {
    if (this.#io.stdinIsTerminal) {
      this.#stream = new ReadStream(STDIN);
      return this.#stream;
    }
    if (!this.#isPipeTaken) {
      this.#isPipeTaken = true;
      return this.#io.stdin;
    }
    const error = badArguments(
      "stdin holds the script, or has already been read; pass the value or password as an argument",
    );
    return new Readable({
      read() {
        this.destroy(error);
      },
    });
  };

  close(): void {
    this.#stream?.destroy();
    this.#stream = undefined;
  }
}
