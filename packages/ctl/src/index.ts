/** Entry point for running the CLI inside another process. */
import { AsyncLocalStorage } from "node:async_hooks";
import { type InvocationScope, setScopeSource } from "./advice/invocation-scope.ts";
import { fromHost, type Host } from "./io/host.ts";
import type { Io } from "./io/io.ts";
import { run as runWithIo } from "./run.ts";

export type { Host, Io };

const scopes = new AsyncLocalStorage<InvocationScope>();
setScopeSource(() => scopes.getStore());

/** Runs a command line, and resolves to its exit code. */
export function run(io: Io | Host): Promise<number> {
  return scopes.run({}, () => runWithIo("loadStyle" in io ? io : fromHost(io)));
}
