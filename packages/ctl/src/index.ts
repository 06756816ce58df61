/** Entry point for running the CLI inside another process. */
import { AsyncLocalStorage } from "node:async_hooks";
import { type InvocationScope, setScopeSource } from "./advice/invocation-scope.ts";
import type { Io } from "./io/io.ts";
import { run as runCommandLine } from "./run.ts";

export type { Io };

const scopes = new AsyncLocalStorage<InvocationScope>();
setScopeSource(() => scopes.getStore());

/** Runs a command line, and resolves to its exit code. */
export function run(io: Io): Promise<number> {
  return scopes.run({}, () => runCommandLine(io));
}
