/** Turns SIGINT and SIGTERM into an AbortSignal, for commands that must release or clean up something. */
const SIGNALS = ["SIGINT", "SIGTERM"] as const;

export interface Interruption {
  /** Aborts at the first SIGINT or SIGTERM, whose name is the reason. Neither ends the process before `release` is called. */
  readonly signal: AbortSignal;
  /** Resolves when `signal` aborts. */
  readonly happened: Promise<void>;
  /** Restores the usual effect of both signals. */
  release(): void;
}

export function onInterruption(): Interruption {
  const controller = new AbortController();
  const { signal } = controller;
  const happened = new Promise<void>((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
  const abort = (name: NodeJS.Signals): void => controller.abort(name);
  for (const name of SIGNALS) process.on(name, abort);
  return {
    signal,
    happened,
    release: () => {
      for (const name of SIGNALS) process.off(name, abort);
    },
  };
}
