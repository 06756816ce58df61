/** How much fits into one transaction. */
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

/** The most comparisons, and the most operations, that a server takes unless it is told otherwise. */
export const OPERATIONS_MAX = 128;
/** Leaves room for the rest of the request below the 1.5 MiB that a server takes by default. */
export const BYTES_MAX = 1_048_576;

export function isTooLarge(error: unknown): error is EtcdError {
  if (!(error instanceof EtcdError)) return false;
  // gRPC has a limit of its own, on both sides.
  const isOfGrpc =
    error.code === GrpcCode.ResourceExhausted && /larger than max/.test(error.message);
  return isOfGrpc || error.is(EtcdErrors.tooManyOps) || error.is(EtcdErrors.requestTooLarge);
}

/** Sends the items at once, or in smaller parts when the server's limits are lower than usual. */
export async function inParts<T>(
  items: readonly T[],
  send: (part: readonly T[]) => Promise<void>,
): Promise<void> {
  try {
    await send(items);
  } catch (error) {
    if (items.length < 2 || !isTooLarge(error)) throw error;
    const half = Math.ceil(items.length / 2);
    await inParts(items.slice(0, half), send);
    await inParts(items.slice(half), send);
  }
}
