import { Backoff, type Bytes, EtcdError, EtcdErrors, type KeyValue } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { retryTransient } from "../../rpc/retry.ts";
import { ACTIVE_TICK_MS, activeNow } from "../../transport/active-time.ts";
import { type CallScope, Canceler, TIMER_MS_MAX } from "../../transport/call-scope.ts";
import { toEtcdError } from "../../transport/to-etcd-error.ts";
import { Listeners } from "../listeners.ts";
import type { WaitOptions } from "../wait.ts";
import type { CacheChange } from "./key-set.ts";
import { PrefixView } from "./prefix-view.ts";

const STALE_AFTER_MS = 10_000;
const CHECKS_PER_PERIOD = 4;
const RETRY_INITIAL_MS = 500;
const RETRY_MS_MAX = 10_000;

/** The timeout and the signal apply only to the first list. */
export interface CacheOptions extends WaitOptions {
  /** The time without proof that the contents are current after which the cache is stale. Default: 10 s. */
  readonly staleAfterMs?: number | undefined;
}

/**
 * A copy of the keys with a prefix, which always equals the cluster's at one revision. It follows them through outages,
 * compactions and restores. While it cannot, it keeps its last contents and reports that it is stale.
 */
export class PrefixCache implements Iterable<KeyValue> {
  readonly #staleAfterMs: number;
  readonly #view: PrefixView;
  readonly #closed = new Canceler();
  readonly #scope: CallScope;
  readonly #changes = new Listeners<[change: CacheChange]>();
  readonly #staleness = new Listeners<[isStale: boolean, error: EtcdError | undefined]>();
  /** In active time, because the events of a stalled process are waiting in its socket. */
  #confirmedAt = 0;
  /** In real time, for a read that comes before those events. */
  #freshUntil = 0;
  #isStale = false;
  #error: EtcdError | undefined;

  private constructor(client: KeyspaceClient, prefix: Bytes, staleAfterMs: number) {
    this.#staleAfterMs = staleAfterMs;
    this.#scope = client.scope().fork(this.#closed);
    this.#view = new PrefixView(client, prefix, {
      onError: (error) => (this.#error = toEtcdError(error)),
      onWatching: () => void this.#check(),
    });
  }

  /** @internal */
  static async open(
    client: KeyspaceClient,
    prefix: Bytes,
    { staleAfterMs = STALE_AFTER_MS, ...limits }: CacheOptions = {},
  ): Promise<PrefixCache> {
    if (!(staleAfterMs > 0 && staleAfterMs <= TIMER_MS_MAX)) {
      throw new RangeError(`staleAfterMs must be from 1 to ${TIMER_MS_MAX}, got ${staleAfterMs}`);
    }
    const cache = new PrefixCache(client, prefix, staleAfterMs);
    const scope = client.scope(limits);
    // Unlike the list, this call has the caller's deadline, so its error says why the cluster is unreachable.
    await retryTransient(scope, (options) => cache.#view.readRevision(options), "overloaded");
    const changes = cache.#view.changes(cache.#scope);
    try {
      await scope.race(changes.next());
    } catch (error) {
      cache.close();
      throw error;
    }
    cache.#confirm(activeNow(), performance.now());
    void cache.#follow(changes);
    void cache.#checkPeriodically();
    const timer = setInterval(
      () => cache.#setStale(activeNow() - cache.#confirmedAt > staleAfterMs),
      ACTIVE_TICK_MS,
    );
    cache.#scope.onEnd(() => clearInterval(timer));
    return cache;
  }

  /** The revision of the last list or change. It can go back after a restore. */
  get revision(): number {
    return this.#view.keys.revision;
  }

  get size(): number {
    return this.#view.keys.size;
  }

  /** True while the contents may be out of date by more than `staleAfterMs`, and once the cache or its client is closed. */
  get isStale(): boolean {
    return this.#isStale || performance.now() > this.#freshUntil || this.#scope.isAborted;
  }

  /** `key` includes the prefix. */
  get(key: Bytes): KeyValue | undefined {
    return this.#view.keys.get(key);
  }

  /** Returns the contents in key order. The array does not change afterward. */
  values(): readonly KeyValue[] {
    return this.#view.keys.sorted();
  }

  [Symbol.iterator](): Iterator<KeyValue> {
    return this.values()[Symbol.iterator]();
  }

  /** Calls `listener` after each change of the contents. Returns a function that removes the listener. */
  onChange(listener: (change: CacheChange) => void): () => void {
    return this.#changes.add(listener);
  }

  /** Calls `listener` when the cache becomes stale, with the reason, and when it recovers. Returns a function that removes it. */
  onStale(listener: (isStale: boolean, error: EtcdError | undefined) => void): () => void {
    return this.#staleness.add(listener);
  }

  /** Stops following the cluster. The contents stay readable. */
  close(): void {
    this.#closed.abort();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Retries after any error, because an operator can restore a permission, and the application has no call to fail. */
  async #follow(first: AsyncIterable<CacheChange>): Promise<void> {
    const scope = this.#scope;
    const backoff = new Backoff(RETRY_INITIAL_MS, RETRY_MS_MAX);
    for (let changes = first; !scope.isAborted; changes = this.#view.changes(scope)) {
      try {
        for await (const change of changes) {
          if (scope.isAborted) return;
          if (change.events.length > 0) this.#changes.emit(change);
          if (!change.isRelist) backoff.reset();
          // The listeners run here, and so see the contents at the revision of their change.
          await Promise.resolve();
        }
      } catch {
        await scope.sleep(backoff.nextMs());
      }
    }
  }

  get #intervalMs(): number {
    return this.#staleAfterMs / CHECKS_PER_PERIOD;
  }

  async #checkPeriodically(): Promise<void> {
    const scope = this.#scope;
    for (let waitMs = this.#intervalMs; !scope.isAborted;) {
      await scope.sleep(waitMs);
      const startedAt = performance.now();
      await this.#check();
      waitMs = Math.max(0, startedAt + this.#intervalMs - performance.now());
    }
  }

  /** The contents were current when the cluster reported its revision, if they have reached that since. */
  async #check(): Promise<void> {
    const [scope, intervalMs] = [this.#scope, this.#intervalMs];
    try {
      const options = { parent: scope, timeoutMs: 2 * intervalMs, renewsTimeout: true };
      const revision = await this.#view.readRevision(options);
      if (revision === undefined) return;
      const [activeAt, at] = [activeNow(), performance.now()];
      if (await this.#view.hasReached(revision, intervalMs, scope)) this.#confirm(activeAt, at);
    } catch (error) {
      this.#error = toEtcdError(error);
    }
  }

  #confirm(activeAt: number, at: number): void {
    this.#confirmedAt = Math.max(this.#confirmedAt, activeAt);
    this.#freshUntil = Math.max(this.#freshUntil, at + this.#staleAfterMs);
    this.#error = undefined;
  }

  #setStale(isStale: boolean): void {
    if (isStale === this.#isStale) return;
    this.#isStale = isStale;
    this.#staleness.emit(
      isStale,
      isStale ? (this.#error ?? EtcdError.from(EtcdErrors.contextDeadlineExceeded)) : undefined,
    );
  }
}
