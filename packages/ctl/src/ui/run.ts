/** The main loop of `kvorumctl ui`: connects the app to the terminal, and polls the cluster. */
import { App, type AppOptions } from "./app.ts";
import { Terminal } from "./terminal/terminal.ts";
import { terminalSize } from "./terminal/terminal-size.ts";
import { pause, SLOW_POLL_MS } from "../io/pause.ts";

const DELAY_MAX_MS = 5000;
/** After a page refresh, sleep this many times its duration, to limit the load on a busy cluster. */
const PAGE_SLEEP_FACTOR = 5;
/** Changes within this interval are drawn as one frame. */
const FRAME_INTERVAL_MS = 20;

type UiOptions = Omit<AppOptions, "redraw" | "quit" | "suspendFor">;

/** Resolves when the user quits. Restores the terminal before it resolves or rejects. */
export async function runUi(options: UiOptions): Promise<void> {
  const { promise: finished, resolve: quit, reject: fail } = Promise.withResolvers<void>();
  let frameTimer: NodeJS.Timeout | undefined;
  const redraw = (): void => {
    frameTimer ??= setTimeout(() => {
      frameTimer = undefined;
      try {
        if (terminal.isOpen) terminal.draw(app.frame(terminalSize()));
      } catch (error) {
        fail(error);
      }
    }, FRAME_INTERVAL_MS);
  };
  const terminal = await Terminal.create({
    onKey: (key) => app.onKey(key),
    onInvalidate: redraw,
    onError: fail,
  });
  const app = new App({
    ...options,
    redraw,
    quit,
    suspendFor: (task) => terminal.suspendFor(task),
  });
  const polling = new AbortController();
  terminal.open();
  poll(() => app.refreshCluster(), 0, polling.signal).catch(fail);
  poll(() => app.refreshPage(), PAGE_SLEEP_FACTOR, polling.signal).catch(fail);
  try {
    await finished;
  } finally {
    polling.abort();
    clearTimeout(frameTimer);
    terminal.close();
  }
}

/**
 * Repeats `task` until it fails or `signal` aborts. After each run it sleeps `sleepFactor` times the run's duration,
 * but at least `SLOW_POLL_MS` and at most `DELAY_MAX_MS`.
 */
async function poll(
  task: () => Promise<void>,
  sleepFactor: number,
  signal: AbortSignal,
): Promise<never> {
  for (;;) {
    const start = performance.now();
    await task();
    const delay = Math.min(sleepFactor * (performance.now() - start), DELAY_MAX_MS);
    await pause(Math.max(SLOW_POLL_MS, delay), signal);
  }
}
