/** Converts SIGINT and SIGTERM to an AbortSignal, for commands that must clean up before exiting. */
import { addAbortListener, once } from "node:events";
import { wasIgnored } from "@kvorum/proto/unix";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

export interface SignalTrap extends Disposable {
  /**
   * Aborts on the first SIGINT or SIGTERM, with the signal name as the reason. Neither terminates the process
   * until `release` is called.
   */
  readonly signal: AbortSignal;
  /** Resolves when `signal` aborts. */
  readonly interrupted: Promise<void>;
  /** Restores the default handling of the signals. */
  release(): void;
}

const activeTraps = new Set<AbortController>();
let trappedSignal: NodeJS.Signals | undefined;

export function isTrappingSignals(): boolean {
  return activeTraps.size > 0;
}

/** Returns the last signal that a trap has received since the previous call. */
export function takeTrappedSignal(): NodeJS.Signals | undefined {
  const signal = trappedSignal;
  trappedSignal = undefined;
  return signal;
}

export function trapSignals(signals: readonly NodeJS.Signals[] = SIGNALS): SignalTrap {
  const controller = new AbortController();
  const { signal } = controller;
  const interrupted = once(signal, "abort").then(() => undefined);
  const abort = (name: NodeJS.Signals): void => {
    trappedSignal = name;
    controller.abort(name);
  };
  activeTraps.add(controller);
  for (const name of signals) {
    // A command outlives its terminal under nohup. An ignored SIGINT is trapped nevertheless, as in etcdctl.
    if (name !== "SIGHUP" || !wasIgnored(name)) process.on(name, abort);
  }
  const release = (): void => {
    activeTraps.delete(controller);
    for (const name of signals) process.off(name, abort);
  };
  return { signal, interrupted, release, [Symbol.dispose]: release };
}

/** Resolves to undefined once `signal` aborts. The work goes on, and its outcome is then ignored. */
export async function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const aborted = Promise.withResolvers<undefined>();
  using _listener = addAbortListener(signal, () => aborted.resolve(undefined));
  return await Promise.race([work, aborted.promise]);
}
