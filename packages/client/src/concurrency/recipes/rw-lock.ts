import { type Bytes, queuePrefix } from "@kvorum/proto";
import { checkName } from "../check-recipe.ts";
import { joinKey } from "../keys.ts";
import { QueueLock } from "../queue-lock.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import type { Session } from "../session.ts";

/**
 * A distributed read-write lock. It is fair: a reader also waits for writers that arrived before it. It uses
 * the same keys as Go's `recipe.RWMutex`: `<name>/read/…` and `<name>/write/…`.
 *
 * The session is the owner, as with Mutex. A session that holds one of the two locks and waits for the other
 * deadlocks, so release the first lock beforehand.
 */
export class RwLock {
  readonly read: QueueLock;
  readonly write: QueueLock;

  constructor(session: Session, name: Bytes) {
    const all = queuePrefix(checkName(name));
    const readers = joinKey(all, "read");
    const writers = joinKey(all, "write");
    const reader = new QueueWaiter(session, readers, { competitors: queuePrefix(writers) });
    const writer = new QueueWaiter(session, writers, { competitors: all });
    this.read = new QueueLock(session, reader);
    this.write = new QueueLock(session, writer);
  }

  /** Releases both locks. Waits only a few seconds for the cluster, and never rejects. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.read[Symbol.asyncDispose](), this.write[Symbol.asyncDispose]()]);
  }
}
