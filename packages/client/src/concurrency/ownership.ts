import { UnreachableError } from "../diagnostics/errors.ts";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { CallScope, Canceler } from "../transport/call-scope.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { checkWaitOptions } from "./check-recipe.ts";
import type { HeldKey } from "./held-key.ts";
import { Listeners } from "./listeners.ts";
import type { Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";
import {
  type Acquire,
  acquireInSession,
  REACQUIRE_ERRORS,
  type ScopedSessionOptions,
} from "./with-session.ts";

const DIAGNOSIS_TIMEOUT_MS = 50;

export type OwnershipOptions = Omit<ScopedSessionOptions, keyof WaitOptions>;

/** Holds a leadership or a group membership until closed, and reacquires it with a new session after each loss. */
export class Ownership {
  /** Resolves after `close`, or with a permanent error such as a missing permission. Never rejects. */
  readonly done: Promise<Error | undefined>;
  readonly changes: Listeners<[isHeld: boolean]> = new Listeners();
  readonly #client: KeyspaceClient;
  /** Also aborts after a permanent error. */
  readonly #closed = new Canceler();
  /** The revocation of a lost session may be pending beside the current one. */
  #sessions: readonly Session[] = [];
  #held: HeldKey | undefined;
  #failure: Error | undefined;

  constructor(client: KeyspaceClient, options: OwnershipOptions, acquire: Acquire<HeldKey>) {
    this.#client = client;
    this.done = this.#run(client, options, (session, limits) => {
      this.#sessions = [...this.#sessions.filter(({ isRevoked }) => !isRevoked), session];
      return acquire(session, limits);
    });
  }

  /** Undefined while the resource is not held. */
  get held(): HeldKey | undefined {
    return this.#held?.isHeld === true ? this.#held : undefined;
  }

  /** Resolves once the resource is acquired. Throws on timeout, abort, `close` or a permanent error. */
  async wait(options: WaitOptions): Promise<HeldKey> {
    checkWaitOptions(options);
    const scope = new CallScope(options.timeoutMs, options.signal, this.#closed);
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      if (scope.isExpired && !this.#sessions.at(-1)?.isAlive) await this.#throwIfUnreachable();
      scope.throwIfDone();
      const { held } = this;
      if (held !== undefined) return held;
      const changed = new Canceler();
      const unsubscribe = this.changes.add(() => changed.abort());
      await whenDone(scope.fork(changed));
      unsubscribe();
    }
  }

  /** Stops holding or acquiring the resource, and waits only briefly for the cleanup. Never rejects. */
  async cancel(): Promise<void> {
    this.#held?.release();
    this.#closed.abort();
    await this.done;
  }

  /** With a timeout or a signal, waits for the cleanup and throws if that ends the wait. Otherwise, waits a few seconds. */
  async close(options: WaitOptions = {}): Promise<void> {
    checkWaitOptions(options);
    const { timeoutMs, signal } = options;
    const canceled = this.cancel();
    const hasLimit = timeoutMs !== undefined || signal !== undefined;
    await Promise.all(
      this.#sessions.map((session) =>
        hasLimit ? session.close({ timeoutMs: timeoutMs ?? 0, signal }) : session.release(),
      ),
    );
    await canceled;
  }

  /** The acquisition has no deadline, so only a call that has one learns why no endpoint is reachable. */
  async #throwIfUnreachable(): Promise<void> {
    try {
      await this.#client.lease.timeToLive({}, { timeoutMs: DIAGNOSIS_TIMEOUT_MS });
    } catch (error) {
      if (toEtcdError(error).cause instanceof UnreachableError) throw error;
    }
  }

  async #run(
    client: KeyspaceClient,
    { ttlSeconds, graceSeconds }: OwnershipOptions,
    acquire: Acquire<HeldKey>,
  ): Promise<Error | undefined> {
    const parent = new CallScope(undefined, this.#closed);
    try {
      for (;;) {
        const [session, held] = await acquireInSession(
          client,
          { ttlSeconds, graceSeconds, parent },
          acquire,
          REACQUIRE_ERRORS,
        );
        if (!parent.isAborted && held.isHeld) {
          this.#held = held;
          this.changes.emit(true);
          await whenDone(parent.fork(held.lifetime.ended));
          this.changes.emit(false);
        }
        // The grace period lets the application stop before another client takes over.
        if (session.loss !== undefined)
          await client.scope({ parent }).sleep(1000 * (graceSeconds ?? 0));
        await session.release(parent);
      }
    } catch (error) {
      if (!parent.isAborted) this.#failure = error as Error;
    }
    this.#closed.abort();
    return this.#failure;
  }
}

function whenDone(scope: CallScope): Promise<void> {
  return new Promise((resolve) => void scope.onEnd(resolve));
}
