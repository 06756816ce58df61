/** Automatic cleanup for fixtures, because a failing test never reaches its own cleanup code. */
import { after } from "node:test";

/**
 * Calls `close` when the current test ends, whether it passes or fails. The test can close earlier with the
 * returned function. `close` is not awaited, because a server may shut down only after its clients, which are
 * opened later and therefore closed later. test/unit.ts fails if anything stays open.
 */
export function closeAfterTest<T>(close: () => T): () => T {
  let closed: { readonly result: T } | undefined;
  const once = (): T => (closed ??= { result: close() }).result;
  after(() => void once());
  return once;
}
