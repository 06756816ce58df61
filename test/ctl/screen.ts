/** Runs a command on an emulated terminal, so that tests can press keys and inspect the screen. */
import assert from "node:assert/strict";
import { type ChildProcess, execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import xterm from "@xterm/headless";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

export const KEYS = {
  up: "\u001b[A",
  down: "\u001b[B",
  enter: "\r",
  escape: "\u001b",
  ctrlC: "\u0003",
  ctrlD: "\u0004",
  ctrlZ: "\u001a",
} as const;

export interface ScreenOptions {
  readonly columns?: number;
  readonly rows?: number;
  readonly env?: NodeJS.ProcessEnv;
}

const [START_MARKER, MODES_RESTORED_MARKER] = [
  "a line from before",
  "the terminal works as before",
];
/** Runs a command on a terminal of a given size, and checks that it restores the terminal modes. */
const SHELL = `
  tty >"$0"; stty rows "$1" cols "$2"; shift 2
  echo ${START_MARKER}; modes=$(stty -g)
  "$@"
  code=$?
  [ "$(stty -g)" = "$modes" ] && echo ${MODES_RESTORED_MARKER}
  exit $code`;

export class Screen {
  readonly #terminal: xterm.Terminal;
  readonly #child: ChildProcess;
  readonly #ttyFile: string;
  /** The raw output of the command. */
  rawOutput = "";
  readonly exited: Promise<number | null>;

  constructor(command: readonly string[], options: ScreenOptions = {}) {
    const { columns = 80, rows = 24, env = {} } = options;
    this.#terminal = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true });
    this.#ttyFile = join(makeTempDir("screen"), "tty");
    const size = [String(rows), String(columns)];
    this.#child = startCommand("sh", ["-c", SHELL, this.#ttyFile, ...size, ...command], {
      pty: true,
      env: minimalEnv({ TERM: "xterm-256color", ...env }),
    });
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      this.rawOutput += chunk.toString();
      this.#terminal.write(chunk);
    });
    this.exited = new Promise((resolve) => {
      // The emulator processes writes asynchronously.
      this.#child.once("close", (code) => this.#terminal.write("", () => resolve(code)));
    });
  }

  close(): void {
    this.#child.kill("SIGKILL");
  }

  /** The screen buffer, including colors. */
  get buffer(): xterm.IBuffer {
    return this.#terminal.buffer.active;
  }

  /** The screen as text, without trailing spaces. */
  get text(): string {
    const { active } = this.#terminal.buffer;
    const rows = Array.from({ length: this.#terminal.rows }, (_, row) =>
      active
        .getLine(active.baseY + row)
        ?.translateToString(true)
        .trimEnd(),
    );
    return rows.join("\n");
  }

  press(...keys: readonly string[]): void {
    for (const key of keys) this.#child.stdin?.write(key);
  }

  /** Waits until the screen matches every string and pattern. */
  async waitForText(...expected: readonly (string | RegExp)[]): Promise<void> {
    const isVisible = (one: string | RegExp): boolean =>
      typeof one === "string" ? this.text.includes(one) : one.test(this.text);
    try {
      await waitFor(() => expected.every(isVisible), "the expected text");
    } catch (error) {
      const missing = expected.filter((item) => !isVisible(item)).join(", ");
      throw new Error(`the screen lacks ${missing}:\n${this.text}`, { cause: error });
    }
  }

  async waitForNoText(text: string): Promise<void> {
    await waitFor(() => !this.text.includes(text), `a screen without "${text}"`);
  }

  /** Sends a signal to the Node process on this terminal. */
  signal(name: NodeJS.Signals): void {
    const tty = basename(readFileSync(this.#ttyFile, "utf8").trim());
    const processes = execFileSync("ps", ["-t", `pts/${tty}`, "-o", "pid=,comm="], {
      encoding: "utf8",
    });
    const pid = /(\d+) (?:node|MainThread|kvorumctl|main\.ts)/.exec(processes)?.[1];
    process.kill(Number(pid), name);
  }

  resize(columns: number, rows: number): void {
    const tty = readFileSync(this.#ttyFile, "utf8").trim();
    this.#terminal.resize(columns, rows);
    execFileSync("stty", ["-F", tty, "rows", String(rows), "cols", String(columns)]);
  }

  /** Asserts that the screen and the modes are restored. `output` is a pattern for what the command printed last. */
  assertRestored(output = "(?:Terminated\n)?"): void {
    const { active, normal } = this.#terminal.buffer;
    assert.equal(active, normal, "the alternate screen is still active");
    assert.match(this.text, new RegExp(`${START_MARKER}\n${output}${MODES_RESTORED_MARKER}`));
    assert.equal(this.rawOutput.match(/\[\?25[hl]/g)?.at(-1), "[?25h", "the cursor is hidden");
  }
}

/** Compares a screen with a golden file. `REWRITE=1` updates the file. */
export function assertGolden(text: string, file: string): void {
  const path = join(import.meta.dirname, "testdata", file);
  if (process.env["REWRITE"] !== undefined) writeFileSync(path, `${text}\n`);
  assert.equal(`${text}\n`, readFileSync(path, "utf8"));
}
