/**
 * Runs the attempts of one call. A write is sent again only if it certainly was not applied, or if the caller has
 * declared it repeatable. A repeatable call is also hedged: its first attempt stays in flight, and the first response wins.
 */
import { EtcdError, EtcdErrors, GrpcCode, quorumSize, type ResponseHeader } from "@kvorum/proto";
import { CallError, type EndpointFault } from "../diagnostics/errors.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import type { EndpointCheck, WriteOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import {
  describeFailure,
  isEndpointFailure,
  isNotSent,
  isRefusal,
  isStaleToken,
  isUnavailable,
  mayBeApplied,
} from "./classify-failure.ts";
import { toFault } from "./endpoint-set.ts";
import { type Demand, ELECTION_WAIT_MS, type Route, type Router } from "./router.ts";

export type Send<Result> = (
  connection: Connection,
  metadata: RequestMetadata,
  scope: CallScope,
) => Promise<Result>;

export interface CallSpec<Result> {
  readonly path: string;
  readonly isWrite: boolean;
  readonly isRepeatable: boolean;
  /** It may run for long. A member would abort it halfway for lack of a leader, so it does not require one. */
  readonly isOpenEnded: boolean;
  readonly options: WriteOptions;
  readonly check?: EndpointCheck | undefined;
  readonly requestBytes?: () => number;
  readonly send: Send<Result>;
  readonly onResult?: ((result: Result, endpoint: string) => void) | undefined;
}

const ATTEMPTS_MAX = 100;
const BACKOFF_MS = 25;
const BACKOFF_JITTER = 0.1;
/** A larger request may itself be what delays the probes, and a second copy would halve its bandwidth. */
const HEDGED_BYTES_MAX = 32 * 1024;
/** The writes that a member can serve without a quorum. */
const LOCAL_WRITE = /^\/kvorumpb\.Certificates\/|\/(ClientKill|Defragment|Greet|Cleanup)$/;

export class RetryingCall<Result> {
  readonly #router: Router;
  readonly #spec: CallSpec<Result>;
  readonly #isRepeatable: boolean;
  readonly #tried = new Set<Connection>();
  readonly #busy = new Set<Connection>();
  readonly #faults = new Map<string, EndpointFault>();
  /** One for the first series of attempts and one for each hedge. Only the last series retries. */
  readonly #series: AbortController[] = [];
  #failedAt: number | undefined;
  #attempts = 0;
  #isOutcomeUnknown = false;

  constructor(router: Router, spec: CallSpec<Result>) {
    this.#router = router;
    this.#spec = spec;
    this.#isRepeatable = spec.isRepeatable || (!spec.isWrite && router.hasChoice(spec.options));
  }

  async run(scope: CallScope): Promise<Result> {
    try {
      const canHedge = this.#isRepeatable && this.#router.hasChoice(this.#spec.options);
      return await (canHedge ? this.#hedged(scope) : this.#retry(scope));
    } catch (error) {
      throw error instanceof EtcdError ? this.#explain(error) : error;
    }
  }

  #hedged(scope: CallScope): Promise<Result> {
    return new Promise((resolve, reject) => {
      const start = (parent: CallScope): void => {
        const own = new AbortController();
        this.#series.push(own);
        const child = scope.fork(own.signal, parent);
        const cancelOthers = (): void => {
          for (const other of this.#series) if (other !== own) other.abort();
        };
        const isLast = (): boolean => own === this.#series.at(-1);
        this.#retry(child, { start: () => start(child), isLast }).then(
          (result) => {
            if (own.signal.aborted) return;
            resolve(result);
            cancelOthers();
          },
          (error: unknown) => {
            if (own.signal.aborted || (!isLast() && canSucceedElsewhere(error))) return;
            reject(error);
            cancelOthers();
          },
        );
      };
      start(scope);
    });
  }

  async #retry(scope: CallScope, hedging?: Hedging): Promise<Result> {
    const { options, check } = this.#spec;
    for (let count = 1; ; count++) {
      const route = await this.#router.route(scope, options, this.#demand(scope));
      const passed = check && (await this.#passes(check, route, scope, count));
      if (passed === false) continue;
      scope.throwIfDone();
      const sentAt = performance.now();
      let isChecking = false;
      try {
        const attempt = this.#attempt(route, scope, sentAt, hedging);
        if (passed) {
          // The check's error explains a failed attempt, so it takes precedence.
          await Promise.allSettled([attempt]);
          isChecking = true;
          await scope.race(passed.pending);
          isChecking = false;
        }
        const result = await attempt;
        this.#spec.onResult?.(result, route.connection.endpoint.text);
        return result;
      } catch (thrown) {
        const isRefusal = isChecking && !(thrown instanceof EtcdError);
        if (isRefusal || thrown instanceof CallError) throw thrown;
        const error = toEtcdError(thrown);
        const elapsedMs = performance.now() - sentAt;
        const canRetry = this.#canRetry(route, error, elapsedMs);
        this.#recordFailure(route, error, elapsedMs);
        const isExhausted = count >= ATTEMPTS_MAX && this.#busy.size === 0;
        if (!canRetry || isExhausted || hedging?.isLast() === false) throw error;
      }
      // As in clientv3, there is a backoff only after a quorum of the endpoints has been tried.
      if (count % quorumSize(this.#router.endpoints.names.length) === 0) {
        await scope.sleep(BACKOFF_MS * (1 + BACKOFF_JITTER * (Math.random() * 2 - 1)));
      }
    }
  }

  /** Resolves to false if the call should try another endpoint. Nothing has been sent yet. */
  async #passes(
    check: EndpointCheck,
    route: Route,
    scope: CallScope,
    count: number,
  ): Promise<false | Awaited<ReturnType<EndpointCheck>>> {
    const { connection } = route;
    const hasChoice = this.#router.hasChoice(this.#spec.options);
    try {
      const passed = await scope.pauseDeadlineDuring(() =>
        check(connection.endpoint.text, hasChoice),
      );
      // A check in JavaScript may resolve to anything.
      return passed && passed.pending instanceof Promise ? passed : undefined;
    } catch (error) {
      const canMove = hasChoice && count < ATTEMPTS_MAX;
      if (!canMove || !(error instanceof EtcdError && isEndpointFailure(error))) throw error;
      this.#avoid(route, error);
      return false;
    }
  }

  #demand(scope: CallScope): Demand {
    const { path, options } = this.#spec;
    const needsLeader = options.hasLeader === true && this.#busy.size === 0;
    const waitMs = scope.remainingMs === Infinity ? ELECTION_WAIT_MS : Infinity;
    return {
      canFallBack: !needsLeader && (this.#isRepeatable || LOCAL_WRITE.test(path)),
      waitMs: needsLeader ? 0 : waitMs,
      failedAt: this.#failedAt,
      tried: this.#tried,
      busy: this.#busy,
    };
  }

  async #attempt(
    route: Route,
    scope: CallScope,
    sentAt: number,
    hedging?: Hedging,
  ): Promise<Result> {
    const { connection, health, metadata } = route;
    const { send, isWrite, isOpenEnded, options } = this.#spec;
    const { endpoints, monitor } = this.#router;
    const hedge = (): void => {
      if ((this.#spec.requestBytes?.() ?? 0) > HEDGED_BYTES_MAX) return;
      this.#faults.set(connection.endpoint.text, toFault(connection, "no response"));
      this.#markOutcomeUnknown();
      hedging?.start();
    };
    // A member can pass its probes and still stall on one read.
    const hedgesOnTime = !isWrite && this.#series.length === 1;
    const untrack =
      health &&
      monitor.track(health, {
        isStream: false,
        waitingSince: () => (isOpenEnded && isWrite ? Infinity : sentAt),
        hedgeAt: hedgesOnTime ? sentAt + scope.remainingMs / 2 : undefined,
        move: hedging && hedge,
      });
    this.#busy.add(connection);
    let result: Result;
    try {
      const sent = isOpenEnded ? { ...metadata, hasLeader: options.hasLeader } : metadata;
      result = await send(connection, sent, scope);
    } finally {
      this.#busy.delete(connection);
      untrack?.();
    }
    if (health === undefined) return result;
    endpoints.observe(health, (result as { header?: ResponseHeader }).header?.clusterId);
    if (connection.isClosed || !endpoints.isForeign(health)) return result;
    if (await this.#router.wasRestored(health, scope).catch(() => false)) return result;
    const mismatch = EtcdError.from(EtcdErrors.clusterIdMismatch);
    if (!isWrite) throw mismatch;
    const text = `applied the write, but belongs to another cluster, ${health.clusterId?.toString(16)}`;
    throw this.#toCallError(mismatch, [toFault(connection, text)]);
  }

  #canRetry(route: Route, error: EtcdError, elapsedMs: number): boolean {
    const { options, isWrite, isOpenEnded } = this.#spec;
    if (isStaleToken(error) && this.#router.tokens.discard(route.token, options.endpoint)) {
      return true;
    }
    // A certificate needs no renewal: users or roles changed while the request was in the log, and it had no effect.
    if (error.is(EtcdErrors.authOldRevision) || isNotSent(error)) return true;
    if (this.#isRepeatable && isUnavailable(error)) return true;
    if (!this.#router.hasChoice(options)) return false;
    // Another member may have an intact copy.
    if (error.code === GrpcCode.DataLoss) return !isWrite && !this.#tried.has(route.connection);
    return isRefusal(error, isOpenEnded ? Infinity : elapsedMs);
  }

  #recordFailure(route: Route, error: EtcdError, elapsedMs: number): void {
    const { connection } = route;
    this.#router.options.log?.("warn", "retrying of unary invoker failed", {
      target: connection.endpoint.text,
      method: this.#spec.path,
      attempt: this.#attempts++,
      error: error.toRpcString(),
    });
    if (mayBeApplied(error, this.#spec.isOpenEnded ? Infinity : elapsedMs)) {
      this.#markOutcomeUnknown();
    }
    if (error.code === GrpcCode.DataLoss) this.#tried.add(connection);
    if (isEndpointFailure(error)) this.#avoid(route, error);
  }

  #avoid(route: Route, error: EtcdError): void {
    const { connection } = route;
    this.#tried.add(connection);
    this.#failedAt = performance.now();
    this.#faults.set(connection.endpoint.text, toFault(connection, describeFailure(error)));
    this.#router.fail(route, error);
  }

  #markOutcomeUnknown(): void {
    if (!this.#spec.isWrite || this.#isOutcomeUnknown) return;
    this.#isOutcomeUnknown = true;
    this.#spec.options.onOutcomeUnknown?.();
  }

  /** Adds the endpoints and the outcome to an error that is not simply the cluster's response. */
  #explain(error: EtcdError): EtcdError {
    if (error instanceof CallError) return this.#toCallError(error, error.faults);
    if (!isEndpointFailure(error)) {
      return this.#isOutcomeUnknown ? this.#toCallError(error, []) : error;
    }
    const faults = new Map(this.#faults);
    if (this.#router.hasChoice(this.#spec.options)) {
      for (const fault of this.#router.endpoints.describeFaults()) {
        faults.set(fault.endpoint, fault);
      }
    }
    return this.#toCallError(error, [...faults.values()]);
  }

  #toCallError(error: EtcdError, faults: readonly EndpointFault[]): CallError {
    const details = { method: this.#spec.path, faults, isOutcomeUnknown: this.#isOutcomeUnknown };
    return new CallError(error, details, error.cause);
  }
}

interface Hedging {
  /** Starts another series of attempts. */
  readonly start: () => void;
  readonly isLast: () => boolean;
}

function canSucceedElsewhere(error: unknown): boolean {
  return error instanceof EtcdError && (isEndpointFailure(error) || isStaleToken(error));
}
