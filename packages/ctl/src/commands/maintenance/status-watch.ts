/** `status --watch`: stays on the screen, and follows the changes. */
import type { Diagnosis } from "../../diagnosis/run-checks.ts";
import type { Host } from "../../host/host.ts";
import { requireTerminal } from "../../host/require-terminal.ts";
import { displayWidth } from "../../printers/display-width.ts";
import { frameOf, textLine } from "../../ui/frame.ts";
import { isDumbTerminal, Terminal, terminalSize } from "../../ui/terminal/terminal.ts";

const PAUSE_MS = 2_000;
const QUIT: ReadonlySet<string> = new Set(["q", "Q", "ctrl-c", "ctrl-d", "escape"]);

/** Remembers when each finding came, because the cluster does not tell. */
export class Memory {
  #seen: ReadonlyMap<string, number> | undefined;

  date({ findings, gaps }: Diagnosis, now: number): Diagnosis {
    const before = this.#seen;
    const keyOf = ({ check, where }: { check: string; where: string }): string =>
      `${check} ${where}`;
    // Nobody knows how long the findings of the first look are there.
    const sinceOf = (key: string): number => (before === undefined ? 0 : (before.get(key) ?? now));
    this.#seen = new Map(findings.map((one) => [keyOf(one), sinceOf(keyOf(one))]));
    const dated = findings.map((one) => ({
      ...one,
      since: one.since ?? (this.#seen?.get(keyOf(one)) || undefined),
    }));
    return { findings: dated, gaps };
  }
}

/**
 * Shows the lines that `look` returns, again and again until the user quits. A terminal that only prints lines gets them
 * below the last ones when they have changed.
 */
export async function watchStatus(
  host: Host,
  look: () => Promise<readonly string[]>,
): Promise<void> {
  requireTerminal(host, "status --watch", "without --watch the state is printed once");
  const { dim } = await host.styleOf("stdout");
  const isDumb = isDumbTerminal(host.env);
  let shown: readonly string[] = [];
  const draw = (): void => {
    const { columns, rows } = terminalSize();
    const screen = [...shown.slice(0, rows - 1), dim("q quits")];
    const below = shown.length === 0 ? screen : ["", ...shown];
    const lines = (isDumb ? below : screen).map((text) => textLine(text));
    // A dumb terminal wraps long lines, so they are not truncated.
    const width = isDumb ? Math.max(columns, ...below.map(displayWidth)) : columns;
    terminal.draw(frameOf(lines, width));
  };
  const ended = new AbortController();
  let failure: Error | undefined;
  const terminal = await Terminal.create({
    isDumb,
    onKey: (key) => QUIT.has(key) && ended.abort(),
    onInvalidate: draw,
    onError: (error) => {
      failure = error as Error;
      ended.abort();
    },
  });
  terminal.open();
  try {
    const over = new Promise<void>((resolve) =>
      ended.signal.addEventListener("abort", () => resolve()),
    );
    while (!ended.signal.aborted) {
      const lines = await Promise.race([look(), over]);
      if (lines === undefined) break;
      shown = lines;
      draw();
      await pause(PAUSE_MS, ended.signal);
    }
  } finally {
    terminal.close();
  }
  if (failure !== undefined) throw failure;
}

/** Ends early when the signal is aborted. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener("abort", () => {
      clearTimeout(timer);
      resolve();
    });
  });
}
