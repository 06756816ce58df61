import { join } from "node:path";
import type { ServerKind } from "../../test/harness/server-kind.ts";

let baselineCheckout: string | undefined;

/** Makes the build that runs in etcd's place use its own library. */
export function setBaselineCheckout(dir: string): void {
  baselineCheckout = dir;
}

/** False if the server is etcd itself. */
export function hasOwnLibrary(kind: ServerKind): boolean {
  return kind === "kvorum" || baselineCheckout !== undefined;
}

/** Returns the command line of a load in this directory, on the server's own library or else on this checkout's. */
export function libraryCommand(kind: ServerKind, load: "puts" | "writers"): string[] {
  const baseline = kind === "etcd" ? baselineCheckout : undefined;
  const checkout = baseline ?? join(import.meta.dirname, "../..");
  const script = join(import.meta.dirname, `${load}.ts`);
  return [process.execPath, script, checkout];
}
