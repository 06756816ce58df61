import { dieFromSignal, wasIgnored } from "@kvorum/proto/unix";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

/** Calls `cleanUp`, which must not throw, if a signal or `process.exit` ends the process. Returns a function that cancels this. */
export function runOnExit(cleanUp: () => void): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    cleanUp();
    cancel();
    if (process.listenerCount(signal) === 0) dieFromSignal(signal);
    else process.kill(process.pid, signal);
  };
  const cancel = (): void => {
    process.off("exit", cleanUp);
    for (const name of SIGNALS) process.off(name, onSignal);
  };
  process.on("exit", cleanUp);
  for (const name of SIGNALS) {
    if (name === "SIGTERM" || !wasIgnored(name)) process.on(name, onSignal);
  }
  return cancel;
}
