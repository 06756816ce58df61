import {
  Backoff,
  canonicalCode,
  classifyError,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  quorumSize,
  WRITE_APPLIED,
  WRITE_HAD_NO_EFFECT,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import {
  classifyFailure,
  type FailureKind,
  isNotSent,
  isProxyFailure,
  isProxyRefusal,
  isProxyRejection,
  isRefusal,
  isStaleToken,
  isStreamRefused,
  isUnavailable,
  lacksQuorum,
  mayBeApplied,
} from "./classify-failure.ts";
import { checkTimer, type EndpointView, isOverdue, type Wait } from "./hedge-timer.ts";
import { type AttemptGroup, type Path, type Position, WriteAttempts } from "./write-attempts.ts";

export interface CallTraits {
  readonly isWrite: boolean;
  /** True if the caller has declared the call idempotent. */
  readonly isRepeatable: boolean;
  /** True for a read that is not declared repeatable, but whose caller has not forbidden a retry either. */
  readonly canRepeatRead: boolean;
  /** It may run for long. A member would abort it halfway for lack of a leader, so it does not require one. */
  readonly isOpenEnded: boolean;
  readonly needsLeader: boolean;
  readonly isLong: boolean;
  readonly requestBytes: () => number;
}

export interface PolicyEnv {
  readonly random: () => number;
  readonly createNonce: () => string;
}

export interface Attempt {
  readonly path: Path;
  readonly sentAt: number;
  readonly halfTimeoutMs: number;
  /** Undefined for a read. */
  readonly group: AttemptGroup | undefined;
  readonly isResend: boolean;
  /** True if the write may be applied by this attempt and by an earlier one. */
  readonly mayDuplicate: boolean;
}

/** The event that an attempt has ended with an error. */
export interface Failure {
  readonly error: EtcdError;
  readonly now: number;
  /** The time until the deadline: Infinity without one, and 0 once the call is canceled. */
  readonly remainingMs: number;
  /** True if the error is the cluster's result for all attempts with this ID. */
  readonly isRecorded: boolean;
  /** True if the connection has ended, or takes no further calls. */
  readonly isDisconnected: boolean;
  readonly canLogIn: boolean;
  /** False if the client knows that another attempt would reach the same member. */
  readonly canMove: boolean;
  /** True if it knows another member. */
  readonly hasChoice: boolean;
  /** True if the call has failed on this connection before. */
  readonly wasTried: boolean;
  readonly endpointCount: number;
}

export type Action =
  | { readonly kind: "wait" | "probe" | "confirm" }
  /** Finds an endpoint for another attempt. It replaces a search that is in progress. */
  | { readonly kind: "route"; readonly delayMs: number }
  /** Like "route", after canceling the attempts in flight, whose responses would describe an earlier ID. */
  | { readonly kind: "restart"; readonly delayMs: number }
  | { readonly kind: "fail"; readonly error: unknown };

/** A call without a deadline is retried for this long. */
const RETRY_MS_MAX = 30_000;
const RETRY_BACKOFF = new Backoff(25, 500);
const BACKOFF_JITTER = 0.1;
/** A source whose tokens are rejected this often has no better one. */
const LOGINS_MAX = 8;
const WAIT: Action = { kind: "wait" };

/**
 * The state machine of one call: events go in, and actions come out. It does no I/O, and takes the time and the random numbers
 * from its driver, `RetryingCall`.
 *
 * A lost response leaves a write in doubt. Retrying on every `Unavailable`, as gRPC's own policy does, could apply it twice, and
 * never retrying would fail calls at each leader change. So each failure is classified by what it proves (`classify-failure.ts`),
 * and `WriteAttempts` remembers what the failures so far have left open.
 *
 *     routing ──onRoute──→ in flight ──response──→ done
 *        ↑                  │      └──rejected, or lost and not safe to repeat──→ failed
 *        └──a safe retry, or a hedge, which leaves the attempt in flight
 *
 * Invariants:
 *
 * 1. While an attempt may have been applied, the next one has its ID, and goes over a connection that has shown that the cluster
 *    deduplicates it. Only the cluster's recorded decision frees the ID. So the write is applied at most once, unless the caller
 *    has declared it repeatable. A write without an ID has to trust a refusal, and is repeated once after REFUSED_STREAM.
 * 2. An attempt counts as open from `onRoute` until a failure proves that it had no effect. `isOutcomeUnknown` follows from that count,
 *    so "not applied" is true whichever error comes last: a status, a failed login, an abort or `close()`.
 * 3. At most one search for an endpoint is in progress, and only the latest attempt is hedged. So a slow cluster gets few copies.
 * 4. A failure that is not final ends the call only if no other attempt is in flight, because that one may still succeed.
 */
export class CallPolicy {
  /** Undefined for a read. */
  readonly write: WriteAttempts | undefined;
  readonly #traits: CallTraits;
  readonly #env: PolicyEnv;
  /** The attempts in flight, from the earliest to the latest. Only the latest is hedged or retried. */
  #inFlight: Attempt[] = [];
  #isRouting = true;
  /** True if the last hedge has found no endpoint, or was rejected. */
  #isBlocked = false;
  #hedges = 0;
  #failures = 0;
  #logins = 0;
  #firstFailedAt = Infinity;
  /** The attempts that may follow one which may be applied. A write has at most one, unless it is repeatable. */
  #extraAttempt: "unused" | "granted" | "used" = "unused";
  /** The first failure that has left the outcome of a write unknown. */
  #cause: EtcdError | undefined;
  #lastError: EtcdError | undefined;
  /** The error of the last two attempts, if it says more than a timeout would. */
  #persistentError: EtcdError | undefined;
  #verdict: EtcdError | undefined;

  constructor(traits: CallTraits, env: PolicyEnv) {
    this.#traits = traits;
    this.#env = env;
    this.write = traits.isWrite ? new WriteAttempts(env.createNonce) : undefined;
  }

  get latest(): Attempt | undefined {
    return this.#inFlight.at(-1);
  }

  /** True if the next attempt may use any connection. Otherwise it needs the epoch of the write's ID. */
  get canStartOver(): boolean {
    const isAllowed = this.#traits.isRepeatable || this.#extraAttempt === "granted";
    return isAllowed || this.write?.canStartOver !== false;
  }

  /** Takes the endpoint that a search has found. Returns the attempt to send, or undefined if it would not be safe there. */
  onRoute(
    path: Path,
    position: Position | undefined,
    now: number,
    remainingMs: number,
  ): Attempt | undefined {
    const { write } = this;
    const isResend = write?.canResend(position) === true;
    if (!isResend && !this.canStartOver) return undefined;
    const mayDuplicate = !isResend && write?.canStartOver === false;
    const group = write?.start(position);
    const halfTimeoutMs = remainingMs / 2;
    const attempt = { path, sentAt: now, halfTimeoutMs, group, isResend, mayDuplicate };
    if (this.#extraAttempt === "granted") this.#extraAttempt = "used";
    this.#inFlight.push(attempt);
    this.#isRouting = this.#isBlocked = false;
    return attempt;
  }

  /** Takes the error of a search, a login or a guard. It says nothing about the attempts in flight. */
  onRouteFailure(error: unknown): Action {
    this.#isRouting = false;
    this.#isBlocked = true;
    return this.#inFlight.length > 0 ? WAIT : { kind: "fail", error };
  }

  onTick(attempt: Attempt, view: EndpointView): Action {
    const wait = this.#describeWait(attempt);
    const kind = checkTimer(wait, view);
    if (kind !== "leave") return { kind };
    if (this.#isRouting || attempt !== this.latest) return WAIT;
    if (!wait.canRepeat || (this.#isBlocked && isOverdue(wait, view))) return failWithTimeout();
    this.#hedges++;
    this.#isRouting = true;
    return { kind: "route", delayMs: 0 };
  }

  onFailure(attempt: Attempt, failure: Failure): Action {
    const { error, now, remainingMs } = failure;
    const wasLatest = attempt === this.latest;
    this.#inFlight = this.#inFlight.filter((other) => other !== attempt);
    this.#firstFailedAt = Math.min(this.#firstFailedAt, now);
    const { group } = attempt;
    if (group && (failure.isRecorded || error.message.startsWith(WRITE_APPLIED))) {
      return this.#onDecision(group, failure);
    }
    const kind = this.#classify(attempt, failure);
    if (group) this.#record(group, attempt.path, kind, error);
    if (remainingMs === 0) {
      // The member has the call's deadline too, so its report of the timeout races with the client's timer.
      return lacksQuorum(error) ? failWithTimeout() : { kind: "fail", error };
    }
    this.#notePersistence(error);
    const isOutOfTime = remainingMs === Infinity && now - this.#firstFailedAt >= RETRY_MS_MAX;
    if (!isOutOfTime && this.#canRetry(attempt, kind, failure)) {
      if (!wasLatest && !this.#isRouting) return WAIT;
      // A backoff with jitter would reorder the concurrent writes whose position has expired.
      return this.#retry("route", failure, error.message === WRITE_ID_EXPIRED.message);
    }
    // An earlier attempt of the write may still succeed, and a later one of any call.
    const isFinal = kind === "rejected" && group?.id === undefined;
    if (this.#inFlight.length > 0 && !isFinal) {
      this.#isBlocked = true;
      return WAIT;
    }
    if (kind === "rejected" || isRefusedForGood(error)) this.#verdict = error;
    return { kind: "fail", error };
  }

  /** Reports whether a call that ends with this error may have been applied, or may still be. */
  isOutcomeUnknown(error: unknown): boolean {
    // A member's verdict on the request would also have met a copy that a proxy had sent earlier.
    const isVerdict = this.#verdict !== undefined && error === this.#verdict;
    return (isVerdict ? this.write?.hasOpenAttempt : this.write?.mayBeApplied) === true;
  }

  /** Returns the error to report, for a call that ends with `last`. */
  toReported(last: EtcdError): EtcdError {
    const isTimeout = last.code === GrpcCode.DeadlineExceeded;
    const hasLostResponse = !this.#traits.isRepeatable && this.write?.hasOpenAttempt === true;
    if (!hasLostResponse) {
      const isInformative = isTimeout && last.cause === undefined && !this.write?.hasOpenAttempt;
      return (isInformative ? this.#persistentError : undefined) ?? last;
    }
    const saysSo = mayBeApplied(last) || last.message.startsWith(WRITE_APPLIED);
    if (last === this.#cause || (saysSo && !isTimeout)) return last;
    // Programs take a status such as "too many requests" to mean that nothing was written, and would repeat the write.
    const { code, message } = this.#cause ?? EtcdErrors.contextDeadlineExceeded;
    return new EtcdError(code, message, { cause: isTimeout ? last.cause : last });
  }

  /** Returns the violated invariant, if any. Only tests call this, after an event that has not ended the call. @internal */
  findViolation(): string | undefined {
    for (const { group } of this.#inFlight) {
      const inFlight = this.#inFlight.filter((attempt) => attempt.group === group).length;
      if (group && group.open < inFlight) return "CallPolicy: an attempt in flight is not open";
    }
    const isStuck = this.#inFlight.length === 0 && !this.#isRouting;
    return isStuck ? "CallPolicy: nothing will continue the call" : undefined;
  }

  #describeWait({ sentAt, halfTimeoutMs, group }: Attempt): Wait {
    const { isWrite, isRepeatable, isOpenEnded, isLong, requestBytes } = this.#traits;
    const hasId = group?.id !== undefined;
    return {
      since: isWrite && isOpenEnded ? Infinity : sentAt,
      halfTimeoutMs,
      hedges: this.#hedges,
      isWrite,
      canRepeat: !isWrite || isRepeatable || hasId,
      isHarmless: !isWrite || hasId,
      isLong,
      requestBytes: isWrite ? requestBytes() : 0,
    };
  }

  #classify({ path, group }: Attempt, failure: Failure): FailureKind {
    const { error, isDisconnected } = failure;
    if (isStreamRefused(error)) {
      // HAProxy also refuses a stream that it has forwarded, even after a GOAWAY. Only a call without an ID has to rely on that.
      return path.isDirect || (isDisconnected && group?.id === undefined) ? "unsent" : "lost";
    }
    // A rate limit is a result, unless the caller could take it for proof that nothing was written.
    if (classifyError(error) === "overloaded" && group?.id !== undefined) {
      const isDoubtful = group.open > 1 || group.refusedOn.length > 0 || path.balancesRequests;
      if (isDoubtful) return "refused";
    }
    return classifyFailure(error, this.#traits.isOpenEnded, path.isDirect);
  }

  #record(group: AttemptGroup, path: Path, kind: FailureKind, error: EtcdError): void {
    const write = this.write!;
    const isExpired = error.message === WRITE_ID_EXPIRED.message;
    // Such a write is resent as if it had not left, but a proxy may have forwarded it. A member that is stopping
    // also refuses streams, under any of its addresses, so this takes proof of a proxy.
    const isRefusedByProxy = kind === "unsent" && isStreamRefused(error) && path.balancesRequests;
    if (group.id !== undefined && (isExpired || error.is(EtcdErrors.clusterIdMismatch))) {
      write.failId(group, isExpired);
    } else if (kind === "refused" || isRefusedByProxy) write.refuse(group, path);
    else if (kind === "unsent" || kind === "rejected") write.reject(group);
    else if (mayBeApplied(error) || isProxyFailure(error)) {
      this.#cause ??= error;
    }
  }

  /** Takes the result of all attempts that have the group's ID. Only this permits a new ID after a lost response. */
  #onDecision(group: AttemptGroup, failure: Failure): Action {
    const { error, isRecorded, remainingMs } = failure;
    let isCurable: boolean;
    if (error.message.startsWith(WRITE_APPLIED)) {
      this.write!.close(group);
      isCurable = isRecorded && this.#traits.isRepeatable && this.#extraAttempt === "unused";
      this.#extraAttempt = "used";
    } else {
      this.write!.discard(group);
      this.#verdict = error;
      this.#cause = undefined;
      isCurable = error.message === WRITE_HAD_NO_EFFECT.message || this.#canRenewToken(failure);
    }
    if (!isCurable || remainingMs === 0) return { kind: "fail", error };
    this.#inFlight = [];
    return this.#retry("restart", failure, false);
  }

  #canRenewToken({ error, canLogIn }: Failure): boolean {
    // A certificate needs no renewal: users or roles changed while the request was in the log, and it had no effect.
    if (error.is(EtcdErrors.authOldRevision)) return true;
    return isStaleToken(error) && canLogIn && ++this.#logins <= LOGINS_MAX;
  }

  #canRetry({ group }: Attempt, kind: FailureKind, failure: Failure): boolean {
    const { error, canMove, hasChoice, wasTried } = failure;
    const { isWrite, isRepeatable, canRepeatRead, needsLeader } = this.#traits;
    const hasId = group?.id !== undefined;
    if (!hasId && !this.canStartOver) return this.#grantExtraAttempt(kind, error);
    if (kind === "unsent" || isProxyRefusal(error)) return true;
    if (isStaleToken(error)) return this.#canRenewToken(failure);
    if (hasId && error.message === WRITE_ID_EXPIRED.message) return this.canStartOver;
    if (hasId && error.is(EtcdErrors.clusterIdMismatch)) return true;
    if (kind === "unreadable") return false;
    if (kind === "rejected") {
      // Another member may have an intact copy, and another proxy may forward the method.
      const isCorrupt = !isWrite && canonicalCode(error) === GrpcCode.DataLoss;
      if (isCorrupt || isProxyRejection(error)) return hasChoice && !wasTried;
      return isRepeatable && isUnavailable(error);
    }
    if (kind === "refused" && canMove) return true;
    if (needsLeader && error.is(EtcdErrors.noLeader)) return false;
    if (isRefusedForGood(error)) return hasId && group.open > 0;
    if (isRepeatable || hasId) return true;
    if (isWrite) return false;
    // The only endpoint may be a balancer. A member's report that it cannot serve is a result, which a retry would hide.
    const isResult = lacksQuorum(error) && !error.is(EtcdErrors.leaderChanged);
    return hasChoice || (canRepeatRead && !isResult);
  }

  /** As grpc-go does, the client repeats a write without an ID once if its stream was refused. */
  #grantExtraAttempt(kind: FailureKind, error: EtcdError): boolean {
    const isFirstRefusal = isStreamRefused(error) && this.#extraAttempt === "unused";
    if (kind !== "unsent" && !isFirstRefusal) return false;
    this.#extraAttempt = "granted";
    return true;
  }

  /** As in clientv3, there is a backoff only after a quorum of the endpoints has been tried. */
  #retry(kind: "route" | "restart", { endpointCount }: Failure, isImmediate: boolean): Action {
    this.#isRouting = true;
    const rounds = ++this.#failures / quorumSize(endpointCount);
    if (isImmediate || !Number.isInteger(rounds)) return { kind, delayMs: 0 };
    const jitter = 1 + BACKOFF_JITTER * (this.#env.random() * 2 - 1);
    return { kind, delayMs: RETRY_BACKOFF.delayMs(rounds - 1) * jitter };
  }

  #notePersistence(error: EtcdError): void {
    const isRepeated = error.message === this.#lastError?.message;
    const isInformative = !lacksQuorum(error) && !isNotSent(error);
    this.#persistentError = isRepeated && isInformative ? error : undefined;
    this.#lastError = error;
  }
}

function failWithTimeout(): Action {
  return { kind: "fail", error: EtcdError.from(EtcdErrors.contextDeadlineExceeded) };
}

/** True for the refusal of a learner or of another cluster, which waiting does not end. */
function isRefusedForGood(error: EtcdError): boolean {
  return (isRefusal(error) && !isUnavailable(error)) || isStaleToken(error);
}
