import type { Namespace } from "../namespace.ts";
import type { QueueLock } from "./queue-lock.ts";
import type { Session } from "./session.ts";
import { type OwnSessionOptions, withSession } from "./with-session.ts";

export type LockOptions = OwnSessionOptions;

/**
 * Waits for a lock within the limits of the options, runs `work`, and releases the lock, even if `work` fails.
 * Each call has a session of its own, so that calls in one process exclude each other, too. `work` gets a signal
 * that aborts when the lock is lost; it must stop then.
 */
export function withLock<Result>(
  client: Namespace,
  lockOf: (session: Session) => QueueLock,
  work: (signal: AbortSignal) => Promise<Result>,
  options: LockOptions = {},
): Promise<Result> {
  return withSession(client, options, async (session, limits) => {
    await lockOf(session).lock(limits);
    return work(session.signal);
  });
}
