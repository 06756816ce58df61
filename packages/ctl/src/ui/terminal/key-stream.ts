/**
 * The stdin that ink reads. It delivers one character per chunk, because ink 6 decodes a chunk such as "abc\r" as a
 * single key.
 */
import { Readable } from "node:stream";

/** How long to wait for the rest of an escape sequence. ink itself waits for one event-loop iteration only. */
const ESCAPE_TIMEOUT_MS = 50;
// oxlint-disable-next-line no-control-regex -- matches escape sequences
const INCOMPLETE_SEQUENCE = /\x1b(?:O|\[[\d;]*)?$/;
/**
 * Matches CSI sequences with parameters, except Home, End, PgUp, PgDn and Shift+arrow. They are dropped because the UI
 * does not bind them, and ink 6 throws on some (Ctrl-F1) and confuses Delete with Backspace.
 */
// oxlint-disable-next-line no-control-regex -- matches escape sequences
const UNBOUND_SEQUENCES = /\x1b\[(?![145678]~|1;2[A-D])[\d;]+[@-~]/g;

export class KeyStream extends Readable {
  readonly isTTY = true;
  #pending = "";
  #timer: NodeJS.Timeout | undefined;

  constructor() {
    super({ objectMode: true, read: () => undefined });
  }

  readonly feed = (text: string): void => {
    clearTimeout(this.#timer);
    this.#pending += text;
    if (!INCOMPLETE_SEQUENCE.test(this.#pending)) this.#flush();
    else this.#timer = setTimeout(() => this.#flush(), ESCAPE_TIMEOUT_MS);
  };

  #flush(): void {
    for (const character of this.#pending.replace(UNBOUND_SEQUENCES, "")) this.push(character);
    this.#pending = "";
  }

  // No-ops that ink calls on its stdin. `Terminal` controls the real stdin.
  setRawMode(): void {}
  ref(): void {}
  unref(): void {}
}
