/** `status --watch`: keeps the status on screen and refreshes it. */
import type { Diagnosis } from "../../diagnosis/diagnose.ts";
import type { Io } from "../../io/io.ts";
import { requireScreen } from "../../io/require-terminal.ts";
import { unlessAborted } from "../../io/signals.ts";
import { singlePaneFrame, textLine } from "../../ui/frame.ts";
import { QUIT_KEYS, Terminal } from "../../ui/terminal/terminal.ts";
import { terminalSize } from "../../ui/terminal/terminal-size.ts";
import { tryPause } from "../../io/pause.ts";

const REFRESH_INTERVAL_MS = 2_000;

/** Records when each finding first appeared, because the cluster does not report that. */
export class FindingTracker {
  #firstSeen: ReadonlyMap<string, number> | undefined;

  addStartTimes({ findings, gaps }: Diagnosis, now: number): Diagnosis {
    const previous = this.#firstSeen;
    const toKey = ({ check, where }: { check: string; where: string }): string =>
      `${check} ${where}`;
    // Findings in the first poll get 0, because their start time is unknown.
    const getFirstSeen = (key: string): number =>
      previous === undefined ? 0 : (previous.get(key) ?? now);
    this.#firstSeen = new Map(
      findings.map((finding) => [toKey(finding), getFirstSeen(toKey(finding))]),
    );
    const dated = findings.map((finding) => ({
      ...finding,
      since: finding.since ?? (this.#firstSeen?.get(toKey(finding)) || undefined),
    }));
    return { findings: dated, gaps };
  }
}

/** Repeatedly displays the lines that `poll` returns until the user quits. */
export async function watchStatus(io: Io, poll: () => Promise<readonly string[]>): Promise<void> {
  requireScreen(io, "status --watch", "omit --watch to print the status once");
  const { dim } = await io.loadStyle("stdout");
  let displayed: readonly string[] = [];
  const draw = (): void => {
    const { columns, rows } = terminalSize();
    const lines = [...displayed.slice(0, rows - 1), dim("q quits")].map((text) => textLine(text));
    terminal.draw(singlePaneFrame(lines, columns));
  };
  const stop = new AbortController();
  let failure: Error | undefined;
  using terminal = await Terminal.create({
    onKey: (key) => QUIT_KEYS.has(key) && stop.abort(),
    onInvalidate: draw,
    onError: (error) => {
      failure = error as Error;
      stop.abort();
    },
  });
  terminal.open();
  while (!stop.signal.aborted) {
    const lines = await unlessAborted(poll(), stop.signal);
    if (lines === undefined) break;
    displayed = lines;
    draw();
    if (!(await tryPause(REFRESH_INTERVAL_MS, stop.signal))) break;
  }
  if (failure !== undefined) throw failure;
}
