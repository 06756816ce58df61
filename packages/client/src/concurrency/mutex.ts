import type { Bytes } from "@kvorum/proto";
import { QueueLock } from "./queue-lock.ts";
import { QueueWaiter } from "./queue-waiter.ts";
import type { Session } from "./session.ts";

/**
 * A distributed mutex. Waiting sessions acquire it in FIFO order. It uses the same keys as
 * clientv3/concurrency: `<name>/<lease in hex>`.
 *
 * The session is the owner, so two Mutex objects with the same session and name do not exclude each other. Use
 * one session per owner, or `withLock`. The lock is released when its session expires: watch `signal`,
 * and add `isOwner()` to transactions that must not be applied after that.
 */
export class Mutex extends QueueLock {
  constructor(session: Session, name: Bytes) {
    super(session, new QueueWaiter(session, name, { isMutex: true }));
  }
}
