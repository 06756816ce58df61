/** Prevents a client from writing to the cluster of a read-only context. */
import type { Client, ClientOptions } from "@kvorum/client";
import { isMutation } from "@kvorum/proto";
import { commandError, type CtlError } from "../ctl-error.ts";

export function readOnlyError(context: string): CtlError {
  const text = `context ${context} is read-only, so nothing was changed; use --allow-changes to override`;
  return commandError(text);
}

export interface WriteGuard {
  readonly guard: ClientOptions["guard"];
  /** Rejects with the error that the guard would raise on the client's first write. */
  checkWritable(client: Client): Promise<void>;
  close(): void;
}

/** Returns the guard for a client whose endpoints came from the read-only context. */
export function rejectAllWrites(context: string): WriteGuard {
  return {
    guard: (method, request) => {
      if (isMutation(method, request)) throw readOnlyError(context);
    },
    checkWritable: () => Promise.reject(readOnlyError(context)),
    close: () => undefined,
  };
}
