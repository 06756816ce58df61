import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import type { Session } from "./session.ts";
import { waitForDelete } from "./wait.ts";

const RETRY_DELAY_MS = 500;

/**
 * The key through which a session holds a lock, a leadership or a claim. The session alone would notice a revoked
 * lease only at its next renewal, and a deleted key never.
 */
export class HeldKey {
  readonly createRevision: number;
  readonly #session: Session;
  readonly #key: Uint8Array;
  readonly #ended = new AbortController();
  #isWatching = false;

  constructor(session: Session, key: Uint8Array, createRevision: number) {
    this.#session = session;
    this.#key = key;
    this.createRevision = createRevision;
  }

  /** Returns the signal of `held`, or an aborted one if nothing is held. */
  static signalOf(held: HeldKey | undefined): AbortSignal {
    return held?.signal ?? AbortSignal.abort(EtcdError.from(EtcdErrors.lockReleased));
  }

  /** Aborts when the key is lost or released. The key is watched from the first use on. */
  get signal(): AbortSignal {
    if (!this.#isWatching) void this.#watch();
    return this.#ended.signal;
  }

  get isHeld(): boolean {
    return this.#session.isAlive && !this.#ended.signal.aborted;
  }

  release(): void {
    this.#ended.abort(EtcdError.from(EtcdErrors.lockReleased));
  }

  /** Never rejects: if the key cannot be read, the session still detects a lost lease. */
  async #watch(): Promise<void> {
    this.#isWatching = true;
    const { client, signal } = this.#session;
    const scope = new CallScope(undefined, signal, this.#ended.signal);
    scope.onEnd(() => this.#ended.abort(signal.reason));
    const read = { key: this.#key, keysOnly: true };
    while (!scope.isAborted) {
      try {
        const { kvs, header } = await client.kv.range(read, { signal: this.#ended.signal });
        if (kvs[0]?.createRevision !== this.createRevision) break;
        await waitForDelete(client, kvs[0], header?.revision ?? 0, scope);
      } catch {
        await scope.sleep(RETRY_DELAY_MS);
      }
    }
    this.#ended.abort(EtcdError.from(EtcdErrors.sessionExpired));
  }
}
