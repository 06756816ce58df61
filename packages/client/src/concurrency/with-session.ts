/** The lifecycle of the recipes that own their session: acquire, work, verify and clean up. */
import { type Bytes, type ErrorClass, isTransient } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { OUTAGE_ERRORS } from "../rpc/retry.ts";
import { CallScope } from "../transport/call-scope.ts";
import { checkFunction } from "../transport/check-argument.ts";
import { checkName, checkWaitOptions, SESSION_OPTIONS } from "./check-recipe.ts";
import type { Fence, HeldKey } from "./held-key.ts";
import type { QueueLock } from "./queue-lock.ts";
import { CLEANUP_WAIT_MS, Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";

const RETRY_DELAY_MS = 500;

/** A holder that reacquires its key keeps trying through anything that an operator can resolve. */
export const REACQUIRE_ERRORS: readonly ErrorClass[] = ["misconfigured", "exhausted", "internal"];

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

export type Acquire<Resource> = (session: Session, options: WaitOptions) => Promise<Resource>;

/**
 * Runs `acquire` in a new session, which the caller must release. A session that is lost meanwhile is replaced, so the
 * wait survives an outage of any length, and the classes of errors in `also`.
 */
export async function acquireInSession<Resource>(
  client: KeyspaceClient,
  { ttlSeconds, graceSeconds, ...limits }: ScopedSessionOptions,
  acquire: Acquire<Resource>,
  also: readonly ErrorClass[] = [],
): Promise<readonly [Session, Resource]> {
  const scope = client.scope(limits);
  let outageErrors: readonly ErrorClass[] = ["overloaded"];
  for (;;) {
    scope.throwIfDone();
    let session: Session | undefined;
    try {
      session = await Session.create(client, { ttlSeconds, graceSeconds, ...scope.callOptions() });
      outageErrors = OUTAGE_ERRORS;
      return [session, await acquire(session, scope.callOptions())];
    } catch (error) {
      const canRetry = !scope.isDone && isTransient(error, "sessionLost", ...outageErrors, ...also);
      await session?.release(scope);
      if (!canRetry) throw error;
    }
    await scope.sleep(RETRY_DELAY_MS);
  }
}

/**
 * Runs `work`, and then releases the session. `wasHeld` is true if the key was held throughout. `result` throws the
 * error of the work, or else with `sessionExpired` if the key was lost.
 */
export async function runWhileHeld<Result>(
  session: Session,
  held: HeldKey,
  work: () => Promise<Result>,
  { signal }: WaitOptions,
): Promise<{ readonly result: () => Result; readonly wasHeld: boolean }> {
  const [outcome] = await Promise.allSettled([(async () => work())()]);
  const cleanup = new CallScope(CLEANUP_WAIT_MS, signal);
  const hadLease = held.isHeld;
  if (hadLease) await session.awaitCleanup(held.verify(), cleanup).catch(() => undefined);
  // A lease that expires only during the verification has covered all of the work.
  const wasHeld = hadLease && !held.wasDeleted;
  held.release();
  await session.release(cleanup);
  const result = (): Result => {
    if (outcome.status === "rejected")
      throw wasHeld ? outcome.reason : held.attribute(outcome.reason);
    if (!wasHeld) held.throwIfLost();
    return outcome.value;
  };
  return { result, wasHeld };
}

export type LockOptions = ScopedSessionOptions;

/** Work under a lock. It must stop when the signal aborts, which means that the lock is lost. */
export type LockWork<Result> = (signal: AbortSignal, fence: Fence) => Promise<Result>;

/**
 * Acquires a lock, runs `work`, and releases the lock even if `work` fails. Each call has its own session, so
 * calls within one process also exclude each other.
 */
export async function withLock<Result>(
  client: KeyspaceClient,
  name: Bytes,
  createLock: (session: Session) => QueueLock,
  work: LockWork<Result>,
  options: LockOptions = {},
): Promise<Result> {
  checkName(name);
  checkFunction("work", work);
  checkWaitOptions(options, ...SESSION_OPTIONS);
  const [session, held] = await acquireInSession(client, options, (own, limits) =>
    createLock(own).acquire(limits),
  );
  const { result } = await runWhileHeld(
    session,
    held,
    () => work(held.lifetime.signal, held.fence),
    options,
  );
  return result();
}
