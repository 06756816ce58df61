/** Lazily loads the server code for commands that operate on files without a running server. */
import type * as offlineModule from "@kvorum/server/offline";
import { commandError } from "./ctl-error.ts";

export type Offline = typeof offlineModule;

/** Runs `work` with the server's offline module. Its errors terminate the command with `ExitCode.error`. */
export async function withOffline<T>(work: (offline: Offline) => Promise<T>): Promise<T> {
  const offline = await import("@kvorum/server/offline");
  try {
    return await work(offline);
  } catch (error) {
    throw commandError((error as Error).message, { cause: error });
  }
}
