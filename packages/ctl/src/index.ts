/** Entry point for running the CLI inside another process. */
import { fromHost, type Host } from "./io/host.ts";
import type { Io } from "./io/io.ts";
import { run as runWithIo } from "./run.ts";

export type { Host, Io };

/** Runs a command line, and resolves to its exit code. */
export function run(io: Io | Host): Promise<number> {
  return runWithIo("loadStyle" in io ? io : fromHost(io));
}
