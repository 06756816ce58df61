import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

/** The server's default limit on the number of comparisons, and on the number of operations, in a transaction. */
export const OPERATIONS_MAX = 128;
/** Leaves headroom for the rest of the request below the server's default limit of 1.5 MiB. */
export const BYTES_MAX = 1_048_576;

export function isTooLarge(error: unknown): error is EtcdError {
  if (!(error instanceof EtcdError)) return false;
  // gRPC enforces its own message size limit on both client and server.
  const isGrpcLimit =
    error.code === GrpcCode.ResourceExhausted && /larger than max/.test(error.message);
  return isGrpcLimit || error.is(EtcdErrors.tooManyOps) || error.is(EtcdErrors.requestTooLarge);
}

/** Sends all items in one request, and splits it in half recursively if the server rejects it as too large. */
export async function sendWithSplitting<T>(
  items: readonly T[],
  send: (part: readonly T[]) => Promise<void>,
): Promise<void> {
  try {
    await send(items);
  } catch (error) {
    if (items.length < 2 || !isTooLarge(error)) throw error;
    const half = Math.ceil(items.length / 2);
    await sendWithSplitting(items.slice(0, half), send);
    await sendWithSplitting(items.slice(half), send);
  }
}
