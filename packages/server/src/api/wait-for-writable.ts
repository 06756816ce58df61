import type { Call, ResponseSink } from "../transport/rpc/service.ts";

/** Resolves when the sink is writable or the call is canceled. Replaces the sink's drain listener. */
export async function waitForWritable(call: Call, sink: ResponseSink<never>): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const { signal } = call;
  // Remove the abort listener after each wait, because a call may wait many times.
  const stop = (): void => resolve();
  signal.addEventListener("abort", stop);
  sink.onDrain(resolve);
  if (!sink.isWritable && !signal.aborted) await promise;
  signal.removeEventListener("abort", stop);
}
