/** Carries out the actions of a `CallPolicy`: it finds endpoints, sends the attempts, and reports what became of them. */
import { randomFillSync } from "node:crypto";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  isError,
  isPromise,
  type ResponseHeader,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import { CallError, type EndpointFault } from "../diagnostics/errors.ts";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import type { CallTrace } from "../transport/call-trace.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import type { EndpointCheck, WriteOptions } from "../transport/options.ts";
import { isRecorded, isWithdrawn, toEtcdError } from "../transport/to-etcd-error.ts";
import { type Action, type Attempt, CallPolicy, type CallTraits } from "./call-policy.ts";
import {
  describeFailure,
  isEndpointFailure,
  isProxyFailure,
  isRefusal,
  isStaleToken,
} from "./classify-failure.ts";
import { type Demand, ELECTION_WAIT_MS } from "./endpoint-choice.ts";
import { toFault } from "./endpoint-set.ts";
import type { EndpointView } from "./hedge-timer.ts";
import type { Route, Router } from "./router.ts";
import { WriteRouter } from "./write-router.ts";
import { findTarget } from "./write-target.ts";

export type Send<Result> = (
  connection: Connection,
  metadata: RequestMetadata,
  scope: CallScope,
) => Promise<Result>;

export interface CallSpec<Result>
  extends Omit<CallTraits, "canRepeatRead" | "needsLeader" | "requestBytes"> {
  readonly path: string;
  readonly takesId?: boolean;
  readonly options: WriteOptions;
  readonly check?: EndpointCheck | undefined;
  readonly request?: object;
  readonly requestBytes?: () => number;
  readonly send: Send<Result>;
  readonly onResult?: ((result: Result, endpoint: string) => void) | undefined;
}

/** An attempt with what the driver needs to send it. */
interface Flight {
  readonly attempt: Attempt;
  readonly route: Route;
  /** Identifies the HTTP/2 connection. */
  readonly position: object;
  readonly scope: CallScope;
  readonly canceler: Canceler;
  /** The rest of the guard's check. */
  readonly pending: Promise<void> | undefined;
}

/** The writes that a member can serve without a quorum. */
const LOCAL_WRITE = /^\/kvorumpb\.Certificates\/|\/(ClientKill|Defragment|Greet|Cleanup)$/;
const NONCE_BYTES = 12;

const nonce = Buffer.alloc(NONCE_BYTES);
let counter = 0;

/** The last byte counts, because a member parses an ID faster if only its end differs from the previous one. */
function createNonce(): string {
  if (counter === 0) randomFillSync(nonce);
  nonce[NONCE_BYTES - 1] = counter;
  counter = (counter + 1) % 256;
  return nonce.toString("base64url");
}

const ENV = { random: (): number => Math.random(), createNonce };

export class RetryingCall<Result> {
  readonly #router: Router;
  readonly #spec: CallSpec<Result>;
  readonly #policy: CallPolicy;
  readonly #writeRouter: WriteRouter | undefined;
  readonly #tried = new Set<Connection>();
  readonly #faults = new Map<string, EndpointFault>();
  readonly #flights = new Map<Attempt, Flight>();
  readonly #scope: CallScope;
  readonly #trace: CallTrace | undefined;
  /** The scope with the latest deadline, which a guard's check extends. */
  #timing: CallScope;
  /** Cancels the search for an endpoint that is in progress. */
  #search: Canceler | undefined;
  #failedAt: number | undefined;
  #failures = 0;
  #onOutcomeUnknown: (() => void) | undefined;
  #resolve!: (result: Result) => void;
  #reject!: (error: unknown) => void;

  constructor(router: Router, spec: CallSpec<Result>, scope: CallScope, trace?: CallTrace) {
    const { isWrite, isRepeatable, isOpenEnded, isLong, options, takesId = false } = spec;
    const { requestBytes = () => 0 } = spec;
    this.#router = router;
    this.#spec = spec;
    this.#scope = this.#timing = scope;
    this.#trace = trace;
    this.#onOutcomeUnknown = options.onOutcomeUnknown;
    const canRepeatRead = options.endpoint === undefined && options.retry !== "nonRepeatable";
    const needsLeader = options.hasLeader === true;
    this.#policy = new CallPolicy(
      { isWrite, isRepeatable, canRepeatRead, isOpenEnded, needsLeader, isLong, requestBytes },
      ENV,
    );
    if (!isWrite) return;
    this.#writeRouter = new WriteRouter(router, {
      policy: this.#policy,
      options,
      takesId,
      demand: (search) => this.#demand(search),
      avoid: (route, error) => this.#avoid(route, error),
    });
  }

  run(): Promise<Result> {
    return new Promise((resolve, reject) => {
      [this.#resolve, this.#reject] = [resolve, reject];
      void this.#startAttempt(0);
    });
  }

  /** Takes the error of a stream after its first response. Whatever the status, a write may have had some of its effect. */
  explainInterruption(error: EtcdError): EtcdError {
    if (!this.#spec.isWrite) return error;
    this.#reportUnknown();
    return this.#toCallError(error, [], true);
  }

  #act(action: Action): void {
    if (action.kind === "fail") this.#fail(action.error);
    if (action.kind === "restart") this.#cancelAll();
    if (action.kind === "restart" || action.kind === "route") {
      void this.#startAttempt(action.delayMs);
    }
  }

  async #startAttempt(delayMs: number): Promise<void> {
    this.#search?.abort();
    const canceler = (this.#search = new Canceler());
    const scope = (this.#timing = this.#scope.fork(canceler, this.#timing));
    const { check, options, takesId } = this.#spec;
    try {
      if (delayMs > 0) await scope.sleep(delayMs);
      for (;;) {
        const route = await (this.#writeRouter?.route(scope) ??
          this.#router.route(scope, options, this.#demand(scope)));
        const { position } = route.connection;
        const passed = check && (await this.#passes(check, route, scope));
        if (passed === false) continue;
        scope.throwIfDone();
        // No `await` may separate this check from the send, because the connection can be replaced.
        if (takesId && position !== route.connection.position) continue;
        // Without an ID, the attempt names its cluster, and another cluster refuses it.
        const isOwn =
          position.belongsTo(route.metadata.clusterId) || this.#policy.write?.canResend(position);
        const proof = takesId && isOwn ? position : undefined;
        const now = performance.now();
        const attempt = this.#policy.onRoute(route.path, proof, now, scope.remainingMs);
        if (attempt === undefined) continue;
        this.#search = undefined;
        const pending = passed?.pending;
        return void this.#send({ attempt, route, position, scope, canceler, pending });
      }
    } catch (error) {
      if (!canceler.aborted) this.#act(this.#policy.onRouteFailure(error));
    }
  }

  /** Resolves to false if the call should try another endpoint. Nothing has been sent yet. */
  async #passes(
    check: EndpointCheck,
    route: Route,
    scope: CallScope,
  ): Promise<false | { readonly pending: Promise<void> } | undefined> {
    const { connection, health } = route;
    const hasChoice = this.#router.hasChoice(this.#spec.options);
    try {
      const passed = await scope.pauseDeadlineDuring(() =>
        this.#router.monitor.race(health, check(connection.endpoint.text, hasChoice)),
      );
      // A check in JavaScript may resolve to anything.
      return passed && isPromise(passed.pending) ? passed : undefined;
    } catch (error) {
      const canMove = hasChoice || health?.isRetired === true;
      if (!canMove || !(error instanceof EtcdError && isEndpointFailure(error))) throw error;
      this.#avoid(route, error);
      return false;
    }
  }

  #demand(scope: CallScope): Demand {
    const { path, options, isWrite, isRepeatable } = this.#spec;
    const { latest } = this.#policy;
    const hasChoice = this.#router.hasChoice(options);
    const needsLeader = options.hasLeader === true && latest === undefined;
    const waitMs = scope.remainingMs === Infinity ? ELECTION_WAIT_MS : Infinity;
    const canRepeat = isRepeatable || (!isWrite && hasChoice);
    // The only endpoint also gets the hedge of a write, since it may be a proxy that balances requests.
    const leaves = latest !== undefined && (hasChoice || latest.group?.id === undefined);
    return {
      isWrite,
      canFallBack: !needsLeader && (canRepeat || LOCAL_WRITE.test(path)),
      waitMs: needsLeader ? 0 : waitMs,
      failedAt: this.#failedAt,
      tried: this.#tried,
      busy: leaves ? this.#flights.get(latest)?.route.connection : undefined,
    };
  }

  /** Whatever the application's callbacks throw ends the call through `#fail`, which knows the outcome. */
  async #send(flight: Flight): Promise<void> {
    const { attempt, route, scope, canceler, pending } = flight;
    const { connection, health } = route;
    const { send, isWrite, isOpenEnded, options } = this.#spec;
    const { endpoints, monitor } = this.#router;
    let result: Result | undefined;
    let error: EtcdError | undefined;
    this.#flights.set(attempt, flight);
    const untrack = health && monitor.track(health, (view) => this.#tick(flight, view));
    try {
      if (attempt.mayDuplicate) this.#reportUnknown();
      const { hasLeader } = isOpenEnded ? options : route.metadata;
      // A spread that adds a property is slow enough to show in a profile.
      const { token, canFailOver, clusterId } = route.metadata;
      const write = attempt.group && { id: attempt.group.id, isResend: attempt.isResend };
      const sent = send(connection, { token, hasLeader, canFailOver, clusterId, write }, scope);
      result = await (this.#trace?.attempt(connection.endpoint.text, sent) ?? sent);
    } catch (thrown) {
      error = toEtcdError(thrown);
    }
    untrack?.();
    try {
      if (pending) error = await this.#finishCheck(flight, pending, error);
      if (!error && health && !canceler.aborted) {
        const now = performance.now();
        monitor.observe(health, (result as { header?: ResponseHeader }).header, now);
        health.onResponse(attempt.sentAt, isWrite, now);
        if (endpoints.isForeign(health)) error = await this.#checkCluster(flight);
      }
      if (canceler.aborted) return;
      if (error) return this.#act(this.#onFailure(flight, error));
      this.#spec.onResult?.(result!, connection.endpoint.text);
      this.#flights.delete(attempt);
      this.#cancelAll();
      this.#resolve(result!);
    } catch (thrown) {
      if (!canceler.aborted) this.#fail(thrown);
    }
  }

  /** The error of the guard's check explains a failed attempt, so it takes precedence. */
  async #finishCheck(
    flight: Flight,
    pending: Promise<void>,
    error: EtcdError | undefined,
  ): Promise<EtcdError | undefined> {
    try {
      await flight.scope.race(pending);
      return error;
    } catch (thrown) {
      const isUndone = !this.#spec.isWrite || (error !== undefined && isRefusal(error));
      if (isUndone && thrown instanceof EtcdError && !(thrown instanceof CallError)) return thrown;
      if (error && !flight.canceler.aborted) this.#onFailure(flight, error);
      throw thrown;
    }
  }

  /** Takes a response with an unexpected cluster ID. Returns the error of a read, and throws that of a write. */
  async #checkCluster({ route, scope }: Flight): Promise<EtcdError | undefined> {
    const [connection, health] = [route.connection, route.health!];
    if (connection.isClosed && !health.isRetired) return undefined;
    if (await this.#router.wasRestored(health, scope).catch(() => false)) return undefined;
    const mismatch = EtcdError.from(EtcdErrors.clusterIdMismatch);
    if (!this.#spec.isWrite) return mismatch;
    const text = `applied the write, but belongs to another cluster, ${health.clusterId?.toString(16)}`;
    throw this.#toCallError(mismatch, [toFault(connection, text)], true);
  }

  #tick({ attempt, route, canceler }: Flight, view: EndpointView): Action["kind"] {
    if (canceler.aborted) return "wait";
    const action = this.#policy.onTick(attempt, view);
    if (action.kind === "route" || action.kind === "fail") {
      const { connection } = route;
      this.#faults.set(connection.endpoint.text, toFault(connection, "no response"));
      if (!view.balancesRequests) this.#tried.add(connection);
    }
    this.#act(action);
    return action.kind;
  }

  #onFailure({ attempt, route, position, scope }: Flight, error: EtcdError): Action {
    this.#flights.delete(attempt);
    const { connection, token } = route;
    const { options, path: method } = this.#spec;
    const router = this.#router;
    const action = this.#policy.onFailure(attempt, {
      error,
      now: performance.now(),
      remainingMs: this.#scope.isAborted ? 0 : scope.remainingMs,
      isRecorded: attempt.group?.id !== undefined && isRecorded(error),
      isDisconnected: position !== connection.position || !connection.isReady,
      canLogIn: isStaleToken(error) && router.tokens.discard(token, options.endpoint),
      canMove: router.canMove(route, options),
      hasChoice: router.hasChoice(options),
      wasTried: this.#tried.has(connection),
      endpointCount: router.endpoints.names.length,
    });
    const isIdFailure = this.#writeRouter?.onFailure(connection, attempt, error) === true;
    const isSuspect = isEndpointFailure(error) || (isProxyFailure(error) && !route.path.isDirect);
    if (isSuspect && !isIdFailure && !isRecorded(error) && !isWithdrawn(error))
      this.#avoid(route, error);
    else if (error.message !== WRITE_ID_EXPIRED.message && !isStaleToken(error))
      this.#tried.add(connection);
    router.options.log?.("warn", "retrying of unary invoker failed", {
      target: connection.endpoint.text,
      method,
      attempt: this.#failures++,
      error: error.toRpcString(),
    });
    return action;
  }

  #avoid(route: Route, error: EtcdError): void {
    const { connection } = route;
    this.#tried.add(connection);
    this.#failedAt = performance.now();
    this.#faults.set(connection.endpoint.text, toFault(connection, describeFailure(error)));
    this.#router.fail(route, error);
  }

  #cancelAll(): void {
    this.#search?.abort();
    for (const { canceler } of this.#flights.values()) canceler.abort();
    this.#flights.clear();
  }

  /** Tells the application, once, that the write may be applied late or twice. */
  #reportUnknown(): void {
    const report = this.#onOutcomeUnknown;
    this.#onOutcomeUnknown = undefined;
    report?.();
  }

  /** Every failed call ends here, so that no error can hide an unknown outcome. */
  #fail(thrown: unknown): void {
    const isUnknown = this.#policy.isOutcomeUnknown(thrown);
    this.#cancelAll();
    let last = thrown;
    try {
      if (isUnknown) this.#reportUnknown();
    } catch (error) {
      last = error;
    }
    if (last instanceof EtcdError) return this.#reject(this.#explain(last, isUnknown));
    if (!isUnknown) return this.#reject(last);
    const message = isError(last) ? last.message : String(last);
    this.#reject(this.#explain(new EtcdError(GrpcCode.Unknown, message, { cause: last }), true));
  }

  /** Adds the endpoints and the outcome to an error that is not simply the cluster's response. */
  #explain(last: EtcdError, isUnknown: boolean): EtcdError {
    if (last instanceof CallError && last.method === this.#spec.path && last.isOutcomeUnknown)
      return last;
    const error = this.#policy.toReported(last);
    if (error instanceof CallError) return this.#toCallError(error, error.faults, isUnknown);
    if (!isEndpointFailure(error)) {
      return isUnknown ? this.#toCallError(error, [], isUnknown) : error;
    }
    const faults = new Map(this.#faults);
    if (this.#router.hasChoice(this.#spec.options)) {
      for (const fault of this.#router.endpoints.describeFaults()) {
        faults.set(fault.endpoint, fault);
      }
    }
    return this.#toCallError(error, [...faults.values()], isUnknown);
  }

  #toCallError(
    error: EtcdError,
    faults: readonly EndpointFault[],
    isOutcomeUnknown: boolean,
  ): CallError {
    const { path: method, request = {} } = this.#spec;
    const target = isOutcomeUnknown ? findTarget(request) : undefined;
    const hasEpochChanged = isOutcomeUnknown && this.#writeRouter?.hasEpochChanged;
    const details = { method, faults, isOutcomeUnknown, target, hasEpochChanged };
    return new CallError(error, details, error.cause);
  }
}
