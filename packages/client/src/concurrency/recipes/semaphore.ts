import type { Bytes } from "@kvorum/proto";
import { QueueLock } from "../queue-lock.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import type { Session } from "../session.ts";

/**
 * A distributed semaphore with `limit` permits, granted in FIFO order. It uses the same keys as Mutex, so a semaphore
 * with a limit of 1 and a Mutex of the same name exclude each other.
 *
 * The session is the holder: use one session for each permit, or `withSemaphore`. The permit is released when its
 * session expires: watch `signal`, and add `isOwner()` to transactions that must not be applied after that.
 *
 * The limit is not stored: each session waits until fewer than its own `limit` sessions are ahead of it. A new limit
 * therefore takes effect once every session uses it.
 */
export class Semaphore extends QueueLock {
  /** Throws a RangeError unless `limit` is a positive integer. */
  constructor(session: Session, name: Bytes, limit: number) {
    checkLimit(limit);
    super(session, new QueueWaiter(session, name, { limit }));
  }
}

export function checkLimit(limit: number): void {
  if (!Number.isSafeInteger(limit) || limit < 1) {
    throw new RangeError(`semaphore limit must be a positive integer, got ${limit}`);
  }
}
