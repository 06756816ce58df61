import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import type { QueueLock } from "./queue-lock.ts";
import { Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";

/** Options of an operation that creates its own session. */
export interface ScopedSessionOptions extends WaitOptions {
  /**
   * The session's TTL: how long other clients wait if this process crashes while it holds the resource. Default: 60.
   */
  readonly ttlSeconds?: number | undefined;
  /**
   * If no server responds, the work's signal aborts this long before another client can take over. It also
   * extends the wait after a crash. Default: 0.
   */
  readonly graceSeconds?: number | undefined;
}

/**
 * Runs `work` with a new session, and closes the session even if `work` fails. `work` receives the timeout that remains
 * after creating the session.
 */
export async function withSession<Result>(
  client: KeyspaceClient,
  { ttlSeconds, graceSeconds, timeoutMs, signal }: ScopedSessionOptions,
  work: (session: Session, waitOptions: WaitOptions) => Promise<Result>,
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

/** Closes the session and ignores errors: the lease expires anyway, and the result of the work takes precedence. */
export async function closeQuietly(session: Session): Promise<void> {
  try {
    await session.close();
  } catch {
    // Other clients take over when the lease expires.
  }
}

export type LockOptions = ScopedSessionOptions;

/**
 * Acquires a lock, runs `work`, and releases the lock even if `work` fails. Each call has its own session, so
 * calls within one process also exclude each other. `work` must stop when its signal aborts, which means that
 * the lock is lost.
 */
export function withLock<Result>(
  client: KeyspaceClient,
  createLock: (session: Session) => QueueLock,
  work: (signal: AbortSignal) => Promise<Result>,
  options: LockOptions = {},
): Promise<Result> {
  return withSession(client, options, async (session, waitOptions) => {
    const lock = createLock(session);
    await lock.lock(waitOptions);
    return work(lock.signal);
  });
}
