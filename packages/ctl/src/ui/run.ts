/** Runs the `ui` program on this process's terminal until the user quits. */
import { type DrawLines, type Paint, Painter } from "./terminal/painter.ts";
import { PlainPainter } from "./terminal/plain-painter.ts";
import type { Key } from "./terminal/keyboard.ts";
import { Terminal } from "./terminal/terminal.ts";
import { Program, type ProgramOptions } from "./app.ts";

const REFRESH_MS = 1000;
/** Reading keys must not slow down a busy cluster: it takes a sixth of the time. */
const REST = 5;
const PAUSE_MAX_MS = 5000;
/** Changes within this time are drawn together. */
const FRAME_MS = 20;

export interface RunOptions extends Omit<ProgramOptions, "onChange" | "onQuit" | "lend"> {
  /** True if the terminal cannot move its cursor. */
  readonly isPlain: boolean;
}

export class Run {
  readonly #painter: Paint;
  readonly #terminal: Terminal;
  readonly #program: Program;
  readonly #over: Promise<void>;
  #end: (error?: unknown) => void = () => undefined;
  #isOver = false;
  #frame: NodeJS.Timeout | undefined;
  readonly #timers = new Set<NodeJS.Timeout>();

  constructor(options: RunOptions, draw: DrawLines) {
    this.#over = new Promise((resolve, reject) => {
      this.#end = (error) => (error === undefined ? resolve() : reject(error as Error));
    });
    const { isPlain } = options;
    this.#painter = isPlain ? new PlainPainter(draw) : new Painter(draw);
    const events = {
      onKey: (key: Key) => (key === "ctrl-z" ? this.#terminal.suspend() : this.#program.onKey(key)),
      onBlank: () => {
        this.#painter.reset();
        this.#drawSoon();
      },
    };
    this.#terminal = new Terminal(events, isPlain);
    this.#program = new Program({
      ...options,
      onChange: () => this.#drawSoon(),
      onQuit: () => this.#end(),
      lend: (work) => this.#terminal.lend(work),
    });
  }

  /** Resolves when the user quits. The terminal is as it was then, also after an error. */
  async untilQuit(): Promise<void> {
    this.#terminal.open();
    void this.#repeat(() => this.#program.refreshCluster(), 0);
    void this.#repeat(() => this.#program.refreshPage(), REST);
    try {
      await this.#over;
    } finally {
      this.#isOver = true;
      clearTimeout(this.#frame);
      for (const timer of this.#timers) clearTimeout(timer);
      this.#terminal.close();
    }
  }

  #drawSoon(): void {
    this.#frame ??= setTimeout(() => {
      this.#frame = undefined;
      if (!this.#terminal.isOpen) return;
      try {
        const { size } = this.#terminal;
        this.#terminal.write(this.#painter.paint(this.#program.panes(size), size.rows));
      } catch (error) {
        this.#end(error);
      }
    }, FRAME_MS);
  }

  /** Does `work` every second, but rests for `rest` times as long as it took. */
  async #repeat(work: () => Promise<void>, rest: number): Promise<void> {
    const start = performance.now();
    try {
      await work();
    } catch (error) {
      this.#end(error);
    }
    if (this.#isOver) return;
    const wanted = rest * (performance.now() - start);
    const pause = Math.max(REFRESH_MS, Math.min(wanted, PAUSE_MAX_MS));
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      void this.#repeat(work, rest);
    }, pause);
    this.#timers.add(timer);
  }
}
