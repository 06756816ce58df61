/** Prompts for passwords without echoing them on a terminal. */
import { SilentExit } from "../ctl-error.ts";
import { reserveStdin } from "../io/inherited-input.ts";
import { sharedLines } from "../io/shared-lines.ts";
import type { Io } from "../io/io.ts";

const CTRL_C = "\u0003";
const CTRL_D = "\u0004";
const BACKSPACE_CHARACTERS: ReadonlySet<string> = new Set(["\u007f", "\b"]);
const INTERRUPTED_STATUS = 255;

/** Reads lines in raw mode, in which the terminal does not echo input. */
class RawLineReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #pending = "";

  constructor(io: Io) {
    this.#chunks = io.stdin[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  async readLineOrRemainder(): Promise<string> {
    let typed = "";
    for (;;) {
      for (const character of this.#pending) {
        this.#pending = this.#pending.slice(character.length);
        if (character === "\r" || character === "\n" || character === CTRL_D) return typed;
        if (character === CTRL_C) throw new SilentExit(INTERRUPTED_STATUS);
        typed = BACKSPACE_CHARACTERS.has(character) ? typed.slice(0, -1) : typed + character;
      }
      const chunk = await this.#chunks.next();
      if (chunk.done === true) return typed;
      this.#pending = chunk.value.toString();
    }
  }
}

/** Shows each prompt in order and returns the trimmed input. Stops after the first empty input. */
export async function promptPasswords(
  io: Io,
  prompts: readonly string[],
): Promise<readonly string[]> {
  const isTerminal = io.stdinIsTerminal;
  const lines = isTerminal ? new RawLineReader(io) : sharedLines(io);
  // etcdctl prompts on stdout. If that is redirected, the user would not see what the command waits for.
  const isHidden = isTerminal && !io.stdoutIsTerminal && io.stderrIsTTY;
  const show = (text: string): void => {
    io.out(text);
    if (isHidden) io.err(text);
  };
  if (isTerminal) process.stdin.setRawMode(true);
  else reserveStdin();
  try {
    const passwords: string[] = [];
    for (const prompt of prompts) {
      show(prompt);
      const input = await lines.readLineOrRemainder();
      show("\n");
      passwords.push(input.trim());
      if (passwords.at(-1) === "") break;
    }
    return passwords;
  } finally {
    if (isTerminal) process.stdin.setRawMode(false);
  }
}
