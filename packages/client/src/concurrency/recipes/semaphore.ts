import type { Bytes } from "@kvorum/proto";
import { QueueLock } from "../queue-lock.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import type { Session } from "../session.ts";

/**
 * A lock that up to `limit` sessions hold at a time; waiting sessions get it in the order of their arrival. Its keys
 * are those of a Mutex, so a semaphore of one and a Mutex with the same name exclude each other.
 *
 * The session is the holder: use one session for each permit, or `withSemaphore`. The permit ends with its session:
 * watch `session.signal`, and add `isOwner()` to transactions that must not be applied after that.
 *
 * Each session goes by its own limit: it waits until fewer sessions than that are ahead of it. A new limit is therefore
 * in force once every session uses it.
 */
export class Semaphore extends QueueLock {
  /** Throws a RangeError unless the limit is a whole number from 1 on. */
  constructor(session: Session, name: Bytes, limit: number) {
    if (!Number.isSafeInteger(limit) || limit < 1) {
      throw new RangeError(`semaphore limit must be a positive integer, got ${limit}`);
    }
    super(session, new QueueWaiter(session, name, { limit }));
  }
}
