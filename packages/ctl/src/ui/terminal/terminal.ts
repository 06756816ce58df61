/**
 * The terminal while a program fills its screen. However the program ends, the terminal gets back its lines, its
 * cursor and its usual input.
 */
import type { Size } from "../frame.ts";
import { type Key, readKeys } from "./keyboard.ts";

const ESCAPE = "\u001b[";
/** Another screen, no cursor, and no new line when a row is full. */
const ENTER = `${ESCAPE}?1049h${ESCAPE}?25l${ESCAPE}?7l`;
const LEAVE = `${ESCAPE}?7h${ESCAPE}?25h${ESCAPE}?1049l`;
/** The shell's prompt gets a line of its own. */
const LEAVE_PLAIN = "\r\n";
/** For pseudo-terminals without a size. */
const [COLUMNS_DEFAULT, ROWS_DEFAULT] = [80, 24];
/** A process that still runs so long after SIGTSTP has not been stopped. */
const STOP_MS = 100;
const SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP"] as const;

/** True for a terminal that prints lines and may know no escape sequences: it says so, or does not say what it is. */
export function isPlainTerminal({ TERM = "" }: NodeJS.ProcessEnv): boolean {
  // Windows' own terminals know them, and set no TERM.
  return TERM === "dumb" || (TERM === "" && process.platform !== "win32");
}

export interface TerminalEvents {
  readonly onKey: (key: Key) => void;
  /** The screen is empty: it has another size, or was used by another program. */
  readonly onBlank: () => void;
}

export class Terminal {
  readonly #events: TerminalEvents;
  readonly #isPlain: boolean;
  #stopReading: (() => void) | undefined;

  /** A plain terminal prints lines, and knows no escape sequences. */
  constructor(events: TerminalEvents, isPlain = false) {
    this.#events = events;
    this.#isPlain = isPlain;
  }

  get size(): Size {
    const { columns, rows } = process.stdout;
    return { columns: columns || COLUMNS_DEFAULT, rows: rows || ROWS_DEFAULT };
  }

  get isOpen(): boolean {
    return this.#stopReading !== undefined;
  }

  open(): void {
    if (this.isOpen) return;
    this.#stopReading = readKeys(process.stdin, this.#events.onKey);
    if (!this.#isPlain) process.stdout.write(ENTER);
    process.stdout.on("resize", this.#events.onBlank);
    for (const signal of SIGNALS) process.once(signal, this.#onSignal);
    // The monitor comes before Node prints the error, which would be lost with the other screen.
    process.once("uncaughtExceptionMonitor", this.close);
    process.once("exit", this.close);
    this.#events.onBlank();
  }

  readonly close = (): void => {
    if (this.#stopReading === undefined) return;
    this.#stopReading();
    this.#stopReading = undefined;
    process.stdout.write(this.#isPlain ? LEAVE_PLAIN : LEAVE);
    process.stdout.off("resize", this.#events.onBlank);
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
    process.off("uncaughtExceptionMonitor", this.close);
    process.off("exit", this.close);
  };

  write(text: string): void {
    if (this.isOpen) process.stdout.write(text);
  }

  /** Gives the terminal to another program as long as `work` runs. */
  async lend<T>(work: () => Promise<T>): Promise<T> {
    this.close();
    try {
      return await work();
    } finally {
      this.open();
    }
  }

  /** Stops like other programs at Ctrl-Z. The shell's `fg` goes on. Without such a shell, nothing stops. */
  suspend(): void {
    this.close();
    const resume = (): void => {
      clearTimeout(timer);
      process.off("SIGCONT", resume);
      this.open();
    };
    const timer = setTimeout(resume, STOP_MS);
    process.once("SIGCONT", resume);
    process.kill(process.pid, "SIGTSTP");
  }

  /** Ends with the signal, so that the parent sees the usual status. */
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    this.close();
    process.kill(process.pid, signal);
  };
}
