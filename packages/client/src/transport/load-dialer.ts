import type * as dialer from "./dialer.ts";

export type DialerModule = typeof dialer;

/** Loads the dialer lazily, because loading grpc-js would dominate the run time of a command that opens no connection. */
export function loadDialer(): Promise<DialerModule> {
  return import("./dialer.ts");
}
