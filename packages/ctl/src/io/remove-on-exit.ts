/** Removes a temporary file if a signal or `process.exit` terminates the process before normal cleanup. */
import { unlinkSync } from "node:fs";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

/** Returns a function that cancels the removal. */
export function removeOnExit(path: string): () => void {
  const remove = (): void => {
    try {
      unlinkSync(path);
    } catch {
      // Ignore the error, so that the exit status reflects why the process is exiting.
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
