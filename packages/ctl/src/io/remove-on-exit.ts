/** Removes a temporary file or directory if a signal or `process.exit` terminates the process before normal cleanup. */
import { rmSync, unlinkSync } from "node:fs";
import { runOnExit } from "./run-on-exit.ts";

/** Returns a function that cancels the removal. */
export function removeOnExit(
  path: string,
  { isDirectory = false }: { readonly isDirectory?: boolean } = {},
): () => void {
  const remove = (): void => {
    try {
      // Other threads may still be creating files in a directory.
      if (isDirectory) rmSync(path, { recursive: true, maxRetries: 3, retryDelay: 10 });
      else unlinkSync(path);
    } catch {
      // Ignore the error, so that the exit status reflects why the process is exiting.
    }
  };
  return runOnExit(remove);
}
