/** Removes a temporary file when a signal or `process.exit` ends the process before its owner can. */
import { unlinkSync } from "node:fs";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

/** Returns a function that cancels the removal. */
export function removeOnExit(path: string): () => void {
  const remove = (): void => {
    try {
      unlinkSync(path);
    } catch {
      // The process is ending, and its exit status must remain that of the original cause.
    }
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    remove();
    cancel();
    process.kill(process.pid, signal);
  };
  const cancel = (): void => {
    process.off("exit", remove);
    for (const name of SIGNALS) process.off(name, onSignal);
  };
  process.on("exit", remove);
  for (const name of SIGNALS) process.on(name, onSignal);
  return cancel;
}
