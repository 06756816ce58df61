/** Lazily loads the server code for commands that operate on files without a running server. */
import type * as offlineModule from "@kvorum/server/offline";
import { CtlError } from "./ctl-error.ts";
import { ExitCode } from "./exit-codes.ts";

export type Offline = typeof offlineModule;

/** Runs `work` with the server's offline module. Its errors terminate the command with `ExitCode.error`. */
export async function withOffline<T>(work: (offline: Offline) => Promise<T>): Promise<T> {
  const offline = await import("@kvorum/server/offline");
  try {
    return await work(offline);
  } catch (error) {
    throw new CtlError(ExitCode.error, (error as Error).message, { cause: error });
  }
}
