import type { Call } from "./service.ts";

/** Observes every call of a server. Interceptors run in the order in which they are given. */
export interface Interceptor {
  /** Runs before the handler. Throws to reject the call. */
  begin?(call: Call): void;
  /**
   * Called exactly once for each call that `begin` accepted, however it ends. `message` is the status message
   * if the status is not OK.
   */
  end?(call: Call, code: number, message: string, durationMs: number): void;
}
