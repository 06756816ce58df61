import { type Bytes, queuePrefix } from "@kvorum/proto";
import { joinKey } from "../keys.ts";
import { QueueLock } from "../queue-lock.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import type { Session } from "../session.ts";

/**
 * A lock that many sessions hold at a time to read, or one to write. Who comes first gets it first: a reader
 * also waits for the writers that were waiting before it. Go's `recipe.RWMutex` queues with it, by the keys
 * `<name>/read/…` and `<name>/write/…`.
 *
 * The session is the owner, as with Mutex. A session that holds one of the two locks and waits for the other
 * would wait for itself, so release the first one before.
 */
export class RwLock {
  readonly read: QueueLock;
  readonly write: QueueLock;

  constructor(session: Session, name: Bytes) {
    const all = queuePrefix(name);
    const readers = joinKey(all, "read");
    const writers = joinKey(all, "write");
    const reader = new QueueWaiter(session, readers, { competitors: queuePrefix(writers) });
    const writer = new QueueWaiter(session, writers, { competitors: all });
    this.read = new QueueLock(session, reader);
    this.write = new QueueLock(session, writer);
  }
}
