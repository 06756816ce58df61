import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import type { QueueLock } from "./queue-lock.ts";
import { Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";

/** Options of a call that has a session of its own. */
export interface ScopedSessionOptions extends WaitOptions {
  /** How long others wait if this process dies while it holds something. Default: 60. */
  readonly ttlSeconds?: number | undefined;
  /**
   * Time for the work to stop when no server answers: its signal aborts so long before others can take over. They wait
   * so much longer if this process dies. Default: 0.
   */
  readonly graceSeconds?: number | undefined;
}

/**
 * Runs `work` with a session of its own, and closes the session, even if `work` fails. `limits` are what the options
 * leave for waiting after the session exists.
 */
export async function withSession<Result>(
  client: KeyspaceClient,
  { ttlSeconds, graceSeconds, timeoutMs, signal }: ScopedSessionOptions,
  work: (session: Session, limits: WaitOptions) => Promise<Result>,
): Promise<Result> {
  const started = performance.now();
  const session = await Session.create(client, { ttlSeconds, graceSeconds, timeoutMs, signal });
  try {
    const remaining = timeoutMs && Math.max(1, timeoutMs - (performance.now() - started));
    return await work(session, { timeoutMs: remaining, signal });
  } finally {
    await closeQuietly(session);
  }
}

/**
 * Closes the session. Errors are ignored, because the lease expires anyway and the result of the work counts.
 */
export async function closeQuietly(session: Session): Promise<void> {
  try {
    await session.close();
  } catch {
    // Others take over only when the lease expires.
  }
}

export type LockOptions = ScopedSessionOptions;

/**
 * Waits for a lock within the limits of the options, runs `work`, and releases the lock, even if `work` fails.
 * Each call has a session of its own, so that calls in one process exclude each other, too. `work` gets a signal
 * that aborts when the lock is lost; it must stop then.
 */
export function withLock<Result>(
  client: KeyspaceClient,
  lockOf: (session: Session) => QueueLock,
  work: (signal: AbortSignal) => Promise<Result>,
  options: LockOptions = {},
): Promise<Result> {
  return withSession(client, options, async (session, limits) => {
    await lockOf(session).lock(limits);
    return work(session.signal);
  });
}
