import { setMaxListeners } from "node:events";
import type { EtcdError } from "@kvorum/proto";
import { Canceler } from "../transport/call-scope.ts";

const CHECKED_PROPERTIES = ["aborted", "reason", "throwIfAborted"] as const;

/**
 * The time for which a session or a key is held. No timer runs while the event loop is blocked, so each query checks the
 * lease's deadline itself. A loss that a query has reported is final.
 */
export class Lifetime {
  /** Ends the library's own calls. It checks no deadline, so that a renewal waiting in the socket can still count. */
  readonly ended: Canceler = new Canceler();
  readonly #findLoss: () => EtcdError | undefined;
  #controller: AbortController | undefined;
  #reason: EtcdError | undefined;

  constructor(findLoss: () => EtcdError | undefined) {
    this.#findLoss = findLoss;
  }

  /** Undefined until the end. */
  get reason(): EtcdError | undefined {
    const loss = this.#reason === undefined ? this.#findLoss() : undefined;
    // A query must not run listeners in the middle of its caller.
    if (loss !== undefined) queueMicrotask(() => this.end(loss));
    return (this.#reason ??= loss);
  }

  get signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal;
    const { signal } = (this.#controller = new AbortController());
    // The application may pass the signal to any number of calls.
    setMaxListeners(0, signal);
    const throwIfAborted = (): void => {
      if (this.reason !== undefined) throw this.reason;
    };
    Object.defineProperties(signal, {
      aborted: { configurable: true, get: () => this.reason !== undefined },
      reason: { configurable: true, get: () => this.reason },
      throwIfAborted: { configurable: true, value: throwIfAborted },
    });
    if (this.ended.aborted) this.#abortSignal();
    return signal;
  }

  end(reason: EtcdError): void {
    if (this.ended.aborted) return;
    this.#reason ??= reason;
    this.ended.abort();
    this.#abortSignal();
  }

  #abortSignal(): void {
    if (this.#controller === undefined) return;
    // A runtime may skip the listeners of a signal that already claims to be aborted.
    for (const name of CHECKED_PROPERTIES) Reflect.deleteProperty(this.#controller.signal, name);
    this.#controller.abort(this.#reason);
  }
}
