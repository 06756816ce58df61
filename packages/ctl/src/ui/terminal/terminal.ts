/** A full-screen terminal session. However the process exits, the screen, the cursor and the input mode are restored. */
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { pause } from "../../io/pause.ts";
import { escapeFrame, type Frame } from "../frame.ts";
import type { Key, mount, View } from "./ink-renderer.ts";

/** SIGTSTP stops the process within this time. */
const STOP_DELAY_MS = 100;

/** The keys that end a view without text input. */
export const QUIT_KEYS: ReadonlySet<string> = new Set(["q", "Q", "ctrl-c", "ctrl-d", "escape"]);

export interface TerminalOptions {
  /** Receives every key except Ctrl-Z, which suspends the process. */
  readonly onKey: (key: Key) => void;
  /** Called when the screen must be redrawn: after opening, resuming or resizing. */
  readonly onInvalidate: () => void;
  readonly onError: (error: unknown) => void;
}

export class Terminal {
  readonly #options: TerminalOptions;
  readonly #mount: typeof mount;
  #view: View | undefined;
  #lastFrame: Frame | undefined;

  private constructor(options: TerminalOptions, mountView: typeof mount) {
    this.#options = options;
    this.#mount = mountView;
  }

  /** Loads ink. The terminal is not touched before `open`. */
  static async create(options: TerminalOptions): Promise<Terminal> {
    return new Terminal(options, (await import("./ink-renderer.ts")).mount);
  }

  get isOpen(): boolean {
    return this.#view !== undefined;
  }

  open(): void {
    if (this.isOpen) return;
    this.#view = this.#mount(this.#onKey, { alternateScreen: true, exitOnCtrlC: false });
    this.#view.exited.catch(this.#options.onError);
    process.stdout.on("resize", this.#invalidate);
    this.#invalidate();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  close(): void {
    this.#view?.unmount();
    this.#view = undefined;
    process.stdout.off("resize", this.#invalidate);
  }

  /** Does nothing while the terminal is closed. */
  draw(frame: Frame): void {
    if (this.#view === undefined || isDeepStrictEqual(frame, this.#lastFrame)) return;
    this.#lastFrame = frame;
    this.#view.update(escapeFrame(frame));
  }

  /** Releases the terminal to another process, such as an editor, while `task` runs. */
  async suspendFor<T>(task: () => Promise<T>): Promise<T> {
    this.close();
    // ink lets go of stdin a moment later, and even then Node.js would go on reading the other process's input.
    await setImmediate();
    process.stdin.pause();
    try {
      return await task();
    } finally {
      this.open();
    }
  }

  readonly #invalidate = (): void => {
    this.#lastFrame = undefined;
    this.#options.onInvalidate();
  };

  readonly #onKey = (key: Key): void => {
    if (key === "ctrl-z") this.suspendFor(stopProcess).catch(this.#options.onError);
    else this.#options.onKey(key);
  };
}

/** Stops the process until the shell's `fg`. Without job control, the signal is ignored. */
function stopProcess(): Promise<void> {
  process.kill(process.pid, "SIGTSTP");
  return pause(STOP_DELAY_MS);
}
