/** A full-screen terminal session. However the process exits, the screen, the cursor and the input mode are restored. */
import { isDeepStrictEqual } from "node:util";
import { escapeFrame, type Frame, type Size } from "../frame.ts";
import { FrameWriter } from "./frame-writer.ts";
import type { Key, mount, View } from "./ink-renderer.tsx";
import { KeyStream } from "./key-stream.ts";

const CSI = "\u001b[";
/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const ENTER_FULL_SCREEN = `${CSI}?1049h${CSI}?25l${CSI}?7l`;
const LEAVE_FULL_SCREEN = `${CSI}?7h${CSI}?25h${CSI}?1049l`;
/** Puts the shell prompt on a new line. */
const LEAVE_DUMB = "\r\n";
/** If the process is still running this long after SIGTSTP, the signal was ignored. */
const STOP_TIMEOUT_MS = 100;

/** The keys that end a view without text input. */
export const QUIT_KEYS: ReadonlySet<string> = new Set(["q", "Q", "ctrl-c", "ctrl-d", "escape"]);

/** True if the terminal may not support escape sequences: TERM is "dumb" or unset. */
export function isDumbTerminal({ TERM = "" }: NodeJS.ProcessEnv): boolean {
  // Windows terminals support them but do not set TERM.
  return TERM === "dumb" || (TERM === "" && process.platform !== "win32");
}

/** Falls back to 80×24 for pseudo-terminals that report no size. */
export function terminalSize(): Size {
  return { columns: process.stdout.columns || 80, rows: process.stdout.rows || 24 };
}

export interface TerminalOptions {
  readonly isDumb: boolean;
  /** Receives every key except Ctrl-Z, which suspends the process. */
  readonly onKey: (key: Key) => void;
  /** Called when the screen must be redrawn: after opening, resuming or resizing. */
  readonly onInvalidate: () => void;
  readonly onError: (error: unknown) => void;
}

export class Terminal {
  readonly #options: TerminalOptions;
  readonly #mount: typeof mount;
  #active: { keys: KeyStream; writer: FrameWriter; view: View } | undefined;
  #lastFrame: Frame | undefined;

  private constructor(options: TerminalOptions, mountView: typeof mount) {
    this.#options = options;
    this.#mount = mountView;
  }

  /** Loads ink. The terminal is not touched before `open`. */
  static async create(options: TerminalOptions): Promise<Terminal> {
    return new Terminal(options, (await import("./ink-renderer.tsx")).mount);
  }

  get isOpen(): boolean {
    return this.#active !== undefined;
  }

  open(): void {
    if (this.isOpen) return;
    const { isDumb, onError } = this.#options;
    const keys = new KeyStream();
    const writer = new FrameWriter(terminalSize().columns, isDumb);
    const view = this.#mount(
      { onKey: this.#onKey, onUnmount: () => this.#restore() },
      {
        // ink's types demand TTY streams, but it uses only the members that these two have.
        stdin: keys as unknown as NodeJS.ReadStream,
        stdout: writer as unknown as NodeJS.WriteStream,
        // In this mode, ink writes each frame whole and without cursor movements, even if CI is set.
        debug: true,
        exitOnCtrlC: false,
        isScreenReaderEnabled: false,
      },
    );
    view.exited.catch(onError);
    this.#active = { keys, writer, view };
    process.stdin.setRawMode(true).setEncoding("utf8").on("data", keys.feed).resume();
    if (!isDumb) process.stdout.write(ENTER_FULL_SCREEN);
    process.stdout.on("resize", this.#invalidate);
    this.#invalidate();
  }

  close(): void {
    this.#active?.view.unmount();
  }

  /** Does nothing while the terminal is closed. */
  draw(frame: Frame): void {
    if (this.#active === undefined || isDeepStrictEqual(frame, this.#lastFrame)) return;
    this.#lastFrame = frame;
    this.#active.writer.columns = frame.columns;
    this.#active.view.update(escapeFrame(frame));
  }

  /** Releases the terminal to another process, such as an editor, while `task` runs. */
  async suspendFor<T>(task: () => Promise<T>): Promise<T> {
    this.close();
    try {
      return await task();
    } finally {
      this.open();
    }
  }

  #restore(): void {
    if (this.#active === undefined) return;
    process.stdin.off("data", this.#active.keys.feed).setRawMode(false).pause();
    this.#active = undefined;
    process.stdout.off("resize", this.#invalidate);
    process.stdout.write(this.#options.isDumb ? LEAVE_DUMB : LEAVE_FULL_SCREEN);
  }

  readonly #invalidate = (): void => {
    this.#lastFrame = undefined;
    this.#active?.writer.invalidate();
    this.#options.onInvalidate();
  };

  readonly #onKey = (key: Key): void => {
    if (key === "ctrl-z") this.#suspend();
    else this.#options.onKey(key);
  };

  /** Stops the process until the shell's `fg`. Without job control, the terminal reopens immediately. */
  #suspend(): void {
    this.close();
    const resume = (): void => {
      clearTimeout(timer);
      process.off("SIGCONT", resume);
      this.open();
    };
    const timer = setTimeout(resume, STOP_TIMEOUT_MS);
    process.once("SIGCONT", resume);
    process.kill(process.pid, "SIGTSTP");
  }
}
