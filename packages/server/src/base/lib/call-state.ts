/** Tells work that waits whether its caller still does. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { WriteAttempt } from "./write-id.ts";

/** Work polls this before it takes effect, which costs a request less than a listener would. */
export interface CallState {
  /** True once the client has canceled the call or disconnected, or its deadline has passed. */
  readonly isCanceled: boolean;
  /** True for the undoing of a failed call, which no client could repeat on another member. */
  readonly isCleanup?: boolean;
  /** Present if the call has a write ID. It must then make only that write. */
  readonly writeAttempt?: WriteAttempt | undefined;
}

/** Shared, because a client can cancel thousands of calls at once, and none of them receives the error. */
export const CALL_CANCELED: EtcdError = EtcdError.from(EtcdErrors.contextCanceled);

export function checkNotCanceled(call: CallState | undefined): void {
  if (call?.isCanceled === true) throw CALL_CANCELED;
}
