import {
  type Bytes,
  classifyError,
  type Event,
  type KeyRange,
  prefixRange,
  type ResponseHeader,
} from "@kvorum/proto";
import { cancelable, type DisposableGenerator } from "../../rpc/cancelable.ts";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { RestoreDetector } from "../../rpc/restore-detector.ts";
import { isRevisionGone, retryThroughOutage } from "../../rpc/retry.ts";
import { WatchCompactedError, type Watcher } from "../../rpc/watcher.ts";
import { type CallScope, Canceler } from "../../transport/call-scope.ts";
import type { CallOptions } from "../../transport/options.ts";
import { pauseAfterWatchError } from "../wait.ts";
import { type CacheChange, isSameVersion, KeySet } from "./key-set.ts";
import { listRange } from "./list-range.ts";

export interface ViewOptions {
  /** Reads the events that a compaction has removed from Kvorum's history, instead of reporting only their result. */
  readonly readsHistory?: boolean;
  /** Called with each error that the view recovers from. */
  readonly onError?: (error: unknown) => void;
  /** Called when the view is known to agree with the cluster's history, and has a watch. */
  readonly onWatching?: () => void;
}

/** Lists a prefix, watches it, and lists it again after a compaction or a restore. It advances as its consumer reads. */
export class PrefixView {
  readonly keys: KeySet = new KeySet();
  readonly #range: KeyRange;
  readonly #client: KeyspaceClient;
  readonly #options: ViewOptions;
  #hasListed = false;
  #restores = new RestoreDetector();
  /** Set while the keys are known to belong to the history that this watch follows. */
  #watcher: Watcher | undefined;
  /** The revision at which the keys were last found to equal the cluster's, while that watch was open. */
  #comparedRevision = 0;

  constructor(client: KeyspaceClient, prefix: Bytes, options: ViewOptions) {
    this.#client = client;
    this.#options = options;
    this.#range = prefixRange(prefix);
  }

  /**
   * Reads the cluster's revision. Resolves to it if a watch is open and follows the same history. A member without a
   * quorum keeps its watches open, and so does grpc-proxy while its cluster is restored.
   */
  async readRevision(options: CallOptions): Promise<number | undefined> {
    const [watcher, revision] = [this.#watcher, this.keys.revision];
    const { header } = await this.#client.kv.range(
      { key: this.#range.key, countOnly: true },
      options,
    );
    if (watcher === undefined || watcher !== this.#watcher) return undefined;
    if (this.#restores.isRestored(header) || (header?.revision ?? revision) < revision) {
      // A new list follows the end of the watch.
      watcher.cancel();
      return undefined;
    }
    this.#restores.record(header);
    return watcher.isOpen ? (header?.revision ?? revision) : undefined;
  }

  /**
   * Resolves to true if the keys are at least as new as `revision`. Another member may have reported that revision, so
   * the watch has `waitMs` to show that it has reached it. grpc-proxy reports no progress, so the keys are then compared.
   */
  async hasReached(revision: number, waitMs: number, scope: CallScope): Promise<boolean> {
    const watcher = this.#watcher;
    if (watcher === undefined) return false;
    if (revision <= this.#comparedRevision) return true;
    if (await watcher.reaches(revision, scope.limit(waitMs))) return true;
    const { size, revision: ownRevision } = this.keys;
    const { kvs, count } = await this.#client.kv.range(
      { ...this.#range, minModRevision: ownRevision + 1, limit: 1, keysOnly: true },
      { parent: scope, timeoutMs: 2 * waitMs },
    );
    if (watcher !== this.#watcher) return false;
    if (kvs.length > 0 || count !== size) return this.keys.revision >= revision;
    this.#comparedRevision = revision;
    return true;
  }

  /** Yields after each list and each revision. Throws when the scope is aborted, and after a permanent error. */
  async *changes(scope: CallScope): AsyncGenerator<CacheChange, void, void> {
    let isRestored = false;
    for (;;) {
      scope.throwIfDone();
      try {
        const listing = await listRange(this.#client, this.#range, scope);
        if (listing === undefined) continue;
        const { byKey, header } = listing;
        const revision = header?.revision ?? 0;
        const hasHistory = this.#hasListed && !isRestored && !this.#restores.isRestored(header);
        if (hasHistory && this.#options.readsHistory === true)
          yield* this.#readHistory(revision, scope);
        [this.#hasListed, isRestored, this.#restores] = [true, false, new RestoreDetector(header)];
        yield this.keys.replace(byKey, revision);
        yield* this.#watch(header, scope);
      } catch (error) {
        if (!this.#hasListed && classifyError(error) === "misconfigured") throw error;
        isRestored ||= error instanceof WatchCompactedError && error.isRestored;
        this.#options.onError?.(error);
        await pauseAfterWatchError(error, scope);
      }
    }
  }

  async *#watch(
    after: ResponseHeader | undefined,
    scope: CallScope,
  ): AsyncGenerator<CacheChange, void, void> {
    // Progress notifications keep an idle watch from falling behind compaction.
    const watcher = this.#client.watch({
      ...this.#range,
      after,
      parent: scope,
      progressNotify: true,
      fragment: true,
      reportsResume: true,
    });
    let streams = 0;
    let revision = this.keys.revision;
    try {
      for await (const { created, events, header } of watcher) {
        if (created) {
          this.#watcher = undefined;
          if (++streams > 1 && !(await this.#matchesCluster(revision, scope))) return;
          this.#watcher = watcher;
          this.#comparedRevision = 0;
          this.#options.onWatching?.();
        } else {
          yield* this.keys.apply(events);
          revision =
            events.length > 0 ? this.keys.revision : Math.max(revision, header?.revision ?? 0);
        }
      }
    } finally {
      this.#watcher = undefined;
    }
  }

  /**
   * Compares the number of keys and the newest ones with the cluster's. A restored etcd cluster keeps its ID, and once it
   * has passed the old revision, only its contents show the restore.
   */
  async #matchesCluster(revision: number, scope: CallScope): Promise<boolean> {
    const { keys } = this;
    let [minModRevision, newest] = [0, 0];
    for (const { modRevision } of keys.values()) {
      if (modRevision > minModRevision) [minModRevision, newest] = [modRevision, 0];
      if (modRevision === minModRevision) newest++;
    }
    const request = { ...this.#range, revision, minModRevision, limit: newest + 1 };
    try {
      const { kvs, count } = await retryThroughOutage(scope, (options) =>
        this.#client.kv.range(request, { ...options, timeoutMs: 0 }),
      );
      return (
        count === keys.size &&
        kvs.length === newest &&
        kvs.every((kv) => isSameVersion(kv, keys.get(kv.key)))
      );
    } catch (error) {
      // An idle prefix has the same contents at the current revision.
      if (revision > 0 && isRevisionGone(error)) return this.#matchesCluster(0, scope);
      if (classifyError(error) === "exhausted") return false;
      throw error;
    }
  }

  /** Yields nothing if the responding member lacks these events, as etcd does. The list that follows has their result. */
  async *#readHistory(
    toRevision: number,
    scope: CallScope,
  ): AsyncGenerator<CacheChange, void, void> {
    const fromRevision = this.keys.revision + 1;
    if (fromRevision > toRevision) return;
    const events: Event[] = [];
    try {
      const chunks = this.#client.history.changes(
        { ...this.#range, fromRevision, toRevision },
        { parent: scope },
      );
      for await (const { header, reach, changes } of chunks) {
        if ((reach?.revision ?? 0) >= fromRevision || (header?.revision ?? toRevision) < toRevision)
          return;
        for (const { event } of changes) if (event !== undefined) events.push(event);
      }
    } catch {
      return;
    }
    yield* this.keys.apply(events);
  }
}

/** Yields the results of `select` for the changes of a prefix, except undefined. Ends without an error on abort. */
export function observePrefix<T>(
  client: KeyspaceClient,
  prefix: Bytes,
  { signal, ...options }: ViewOptions & Pick<CallOptions, "signal">,
  select: (change: CacheChange, keys: KeySet) => T | undefined,
): DisposableGenerator<T> {
  const canceled = new Canceler();
  async function* observe(): AsyncGenerator<T, void, void> {
    const view = new PrefixView(client, prefix, options);
    try {
      for await (const change of view.changes(client.scope({ signal }).fork(canceled))) {
        const selected = select(change, view.keys);
        if (selected !== undefined) yield selected;
      }
    } catch (error) {
      if (!canceled.aborted && signal?.aborted !== true) throw error;
    }
  }
  return cancelable(observe(), () => canceled.abort());
}
