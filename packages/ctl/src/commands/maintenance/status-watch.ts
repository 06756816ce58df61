/** `status --watch`: keeps the status on screen and refreshes it. */
import type { Diagnosis } from "../../diagnosis/run-checks.ts";
import type { Host } from "../../host/host.ts";
import { requireTerminal } from "../../host/require-terminal.ts";
import { displayWidth } from "../../printers/display-width.ts";
import { frameOf, textLine } from "../../ui/frame.ts";
import { isDumbTerminal, Terminal, terminalSize } from "../../ui/terminal/terminal.ts";

const PAUSE_MS = 2_000;
const QUIT: ReadonlySet<string> = new Set(["q", "Q", "ctrl-c", "ctrl-d", "escape"]);

/** Records when each finding first appeared, because the cluster does not report that. */
export class Memory {
  #seen: ReadonlyMap<string, number> | undefined;

  date({ findings, gaps }: Diagnosis, now: number): Diagnosis {
    const before = this.#seen;
    const keyOf = ({ check, where }: { check: string; where: string }): string =>
      `${check} ${where}`;
    // The start time of the findings in the first poll is unknown.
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
 * Repeatedly displays the lines that `poll` returns until the user quits. On a dumb terminal, changed lines
 * are appended below the previous ones.
 */
export async function watchStatus(
  host: Host,
  look: () => Promise<readonly string[]>,
): Promise<void> {
  requireTerminal(host, "status --watch", "omit --watch to print the status once");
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

/** Resolves early if the signal is aborted. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener("abort", () => {
      clearTimeout(timer);
      resolve();
    });
  });
}
