/** Prompts for passwords without echoing them on a terminal. */
import { SilentExit } from "../ctl-error.ts";
import type { Host } from "../host/host.ts";
import { StdinLines } from "../host/stdin-lines.ts";

const INTERRUPT = "\u0003";
const EOF_CHARACTER = "\u0004";
const ERASE: ReadonlySet<string> = new Set(["\u007f", "\b"]);
const INTERRUPTED_STATUS = 255;

/** Reads lines in raw mode, in which the terminal does not echo input. */
class RawLineReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #pending = "";

  constructor(host: Host) {
    this.#chunks = host.stdin[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  async nextOrRest(): Promise<string> {
    let typed = "";
    for (;;) {
      for (const character of this.#pending) {
        this.#pending = this.#pending.slice(character.length);
        if (character === "\r" || character === "\n" || character === EOF_CHARACTER) return typed;
        if (character === INTERRUPT) throw new SilentExit(INTERRUPTED_STATUS);
        typed = ERASE.has(character) ? typed.slice(0, -1) : typed + character;
      }
      const chunk = await this.#chunks.next();
      if (chunk.done === true) return typed;
      this.#pending = chunk.value.toString();
    }
  }
}

/** Shows each prompt in order and returns the trimmed input. Stops after the first empty input. */
export async function promptPasswords(
  host: Host,
  prompts: readonly string[],
): Promise<readonly string[]> {
  const isTerminal = host.stdinIsTerminal;
  const lines = isTerminal ? new RawLineReader(host) : new StdinLines(host.stdin);
  if (isTerminal) process.stdin.setRawMode(true);
  try {
    const passwords: string[] = [];
    for (const prompt of prompts) {
      host.out(prompt);
      const input = await lines.nextOrRest();
      host.out("\n");
      passwords.push(input.trim());
      if (passwords.at(-1) === "") break;
    }
    return passwords;
  } finally {
    if (isTerminal) process.stdin.setRawMode(false);
  }
}
