import { passes } from "../base/lib/status-errors.ts";
import type { AuthStore } from "../store/auth/auth-store.ts";
import type { GetCaller } from "../store/auth/caller.ts";
import type { StreamAccess } from "../store/mvcc/watch/watch-stream.ts";
import type { WatchedRange } from "../store/mvcc/watch/watcher.ts";

/** Notices the changes that may take access away, which none does while auth is disabled. */
class AuthChanges {
  readonly #state: { readonly auth: AuthStore };
  /** A restore or a Raft snapshot replaces the store. */
  #store: AuthStore | undefined = undefined;
  #restrictions = 0;

  constructor(state: { readonly auth: AuthStore }) {
    this.#state = state;
  }

  take(): boolean {
    const { auth } = this.#state;
    const isSeen = auth === this.#store && auth.restrictions === this.#restrictions;
    if (isSeen || !auth.isEnabled) return false;
    this.#store = auth;
    this.#restrictions = auth.restrictions;
    return true;
  }
}

/** Decides whether the client of a watch stream may still read what it watches. */
export class WatchAccess implements StreamAccess {
  readonly #state: { readonly auth: AuthStore };
  readonly #getCaller: GetCaller;
  readonly #changes: AuthChanges;

  constructor(state: { readonly auth: AuthStore }, getCaller: GetCaller) {
    this.#state = state;
    this.#getCaller = getCaller;
    this.#changes = new AuthChanges(state);
  }

  isRevoked(stream: { readonly watchers: Iterable<WatchedRange> }): boolean {
    if (!this.#changes.take()) return false;
    const { auth } = this.#state;
    return !passes(() => {
      const caller = this.#getCaller();
      if (auth.isRoot(caller)) return;
      for (const watcher of stream.watchers) auth.checkKeys(caller, "read", watcher);
    });
  }
}

/** Calls the listener at most once per tick, so that a script with thousands of changes causes few rechecks. */
export function onAuthChange(
  state: { readonly auth: AuthStore },
  listener: () => void,
): { tick(): void } {
  const changes = new AuthChanges(state);
  return {
    tick() {
      if (changes.take()) listener();
    },
  };
}
