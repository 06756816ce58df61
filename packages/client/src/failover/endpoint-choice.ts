/**
 * Chooses the endpoint for one attempt of a call or stream, without I/O. A client's first call goes to its first endpoint
 * without a probe. Every other endpoint, and one that has failed, is used only after a probe has shown that it serves the same
 * cluster.
 */
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Connection } from "../transport/connection.ts";
import { isProxyFailure, isRefusal, isUnavailable } from "./classify-failure.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import { type EndpointSet, PROBE_INTERVAL_MS } from "./endpoint-set.ts";

/** Restricts the endpoints that an attempt may use. */
export interface Demand {
  readonly isWrite?: boolean;
  /** If no endpoint is healthy, any that responds will do: the request needs no quorum, or can move on later. */
  readonly canFallBack: boolean;
  /** Otherwise, whether one will do that is slow, but has not reported a missing leader. */
  readonly acceptsSlow?: boolean;
  /** Otherwise, how long to wait for a healthy endpoint once all have failed. */
  readonly waitMs: number;
  /** When an earlier attempt failed. The fault may affect other members, so older probes do not count. */
  readonly failedAt?: number | undefined;
  /** The connections on which the request has failed, which are chosen last. */
  readonly tried?: ReadonlySet<Connection>;
  /** The connection on which it is in flight, which is not chosen unless a proxy balances its requests. */
  readonly busy?: Connection | undefined;
  /** The connections that cannot take it. */
  readonly excluded?: ReadonlySet<Connection>;
}

/** How long a request without a deadline waits for an election, before it fails with "no leader". */
export const ELECTION_WAIT_MS = 10_000;
/** The first endpoint's head start, as in Happy Eyeballs (RFC 8305). A client that makes one call opens one connection. */
export const HEAD_START_MS = 200;
/** How long an endpoint may take to connect before a worse one is used. TLS takes three round trips. */
const CONNECT_WAIT_MS = 2000;
/** A write that cannot be repeated does not rely on a probe that is more than this many intervals old. */
const PROBE_VALID_INTERVALS = 4;

/** Waiting does not help with a learner, as it does with a proxy that has no backend. */
function rejectsForGood({ rank, fault }: EndpointHealth): boolean {
  if (rank !== Rank.rejecting || fault === undefined) return false;
  return isRefusal(fault.error) && !isUnavailable(fault.error);
}

function lacksBackend(health: EndpointHealth): boolean {
  const { rank, fault } = health;
  return rank === Rank.rejecting && fault?.confirmedAt !== undefined && !rejectsForGood(health);
}

function isOnlySlow({ rank, fault }: EndpointHealth): boolean {
  return rank === Rank.noQuorum && fault?.error.is(EtcdErrors.noLeader) === false;
}

/** grpc-proxy accepts a write even without a backend, and drops the ID with which the client could resend it. */
function needsProbe(health: EndpointHealth, { isWrite = false }: Demand): boolean {
  return (
    isWrite && health.isPresumedHealthy && (health.connection.isProxy || health.hasProxyResponse)
  );
}

/** A refusal does not name the member's cluster. That may be a restore, of which the application must hear before a call moves on. */
function needsIdentifying({ clusterId, fault, connection, isDown }: EndpointHealth): boolean {
  const wasRefused = fault?.error.is(EtcdErrors.clusterIdMismatch) === true;
  return wasRefused && clusterId === undefined && connection.isReady && !isDown;
}

/** A timeout behind a proxy that balances requests concerns one member, for as long as others respond. */
export function isPartlyServing({ backends, rank }: EndpointHealth, now: number): boolean {
  if (rank !== Rank.unresponsive || !backends.balancesRequests) return false;
  return now - backends.reportedAt < 2 * PROBE_INTERVAL_MS;
}

export class EndpointChoice {
  readonly #endpoints: EndpointSet;
  readonly #demand: Demand;
  readonly #connectWaitMs: number;
  readonly #backendWaitMs: number;
  #startedAt: number | undefined;

  constructor(endpoints: EndpointSet, demand: Demand, remainingMs: number, dialTimeoutMs: number) {
    this.#endpoints = endpoints;
    this.#demand = demand;
    this.#connectWaitMs = Math.min(CONNECT_WAIT_MS, remainingMs / 2, dialTimeoutMs / 2);
    this.#backendWaitMs = Math.min(ELECTION_WAIT_MS, remainingMs / 2);
  }

  /** Returns undefined if the request should wait for the probes that this has started. Throws if no wait would help. */
  pick(now: number): EndpointHealth | undefined {
    const waitedMs = now - (this.#startedAt ??= now);
    const endpoints = this.#endpoints;
    const health = endpoints.hasChoice
      ? this.#pickNext(waitedMs, now)
      : this.#pickOnly(waitedMs, now);
    if (health !== undefined) endpoints.markUsed(health, now, this.#demand.isWrite);
    return health;
  }

  /** Uses the only member known whatever its health, after a short search for another behind the same endpoint. */
  #pickOnly(waitedMs: number, now: number): EndpointHealth | undefined {
    const endpoints = this.#endpoints;
    const { busy, failedAt, canFallBack, isWrite = false } = this.#demand;
    const slot = endpoints.slot(endpoints.names[0] ?? "");
    const health = slot.current;
    const { connection, fault } = health;
    const isUnverified = endpoints.isPinned && !endpoints.belongs(health);
    const isRetry = failedAt !== undefined;
    const isConfirmed = fault?.confirmedAt !== undefined;
    const wasRejected = isRetry && fault && (isRefusal(fault.error) || isProxyFailure(fault.error));
    const isSuspect = isConfirmed || wasRejected === true;
    if (!connection.isReady || isSuspect || isUnverified) health.probe(0, now);
    // A lagging etcd member passes a probe that has no token, so no fault would start the search for a hedge.
    slot.redial(now, busy === connection);
    if (!connection.isReady || isUnverified || busy === connection) return undefined;
    // A proxy without a backend would leave the outcome unknown. It gets the write in the end, since it may block probes.
    if (isWrite && !canFallBack && lacksBackend(health) && waitedMs < this.#backendWaitMs) {
      return undefined;
    }
    if (!isSuspect || waitedMs >= this.#connectWaitMs || slot.backends.isDirect) return health;
    if (!isConfirmed) return undefined;
    const canMoveLater = canFallBack && !isWrite && !isRetry;
    return slot.isSearching && !canMoveLater ? undefined : health;
  }

  /** Takes the first endpoint that is healthy and untried. */
  #pickNext(waitedMs: number, now: number): EndpointHealth | undefined {
    const all: EndpointHealth[] = [];
    for (const health of this.#endpoints.inOrder()) {
      const { connection } = health;
      if (this.#isUsable(health, now) && !this.#wasTried(health)) {
        for (const skipped of all) skipped.probe(this.#endpoints.intervalMs, now);
        return health;
      }
      if (health.isPresumedHealthy && !connection.isReady) {
        health.actions.connect();
        if (connection.connectingMs < HEAD_START_MS) return undefined;
      }
      if (needsProbe(health, this.#demand)) {
        health.probe(0, now);
        if (waitedMs < HEAD_START_MS) return undefined;
      }
      if (needsIdentifying(health)) {
        health.probe(0, now);
        if (waitedMs < this.#connectWaitMs) return undefined;
      }
      all.push(health);
    }
    return this.#search(all, waitedMs, now);
  }

  /** Probes all endpoints, and settles for less than a healthy, untried one once every result is in. */
  #search(
    all: readonly EndpointHealth[],
    waitedMs: number,
    now: number,
  ): EndpointHealth | undefined {
    const endpoints = this.#endpoints;
    for (const slot of endpoints.slots) {
      slot.redial(now, this.#isBusy(slot.current) && slot.backends.isShared);
    }
    const isDown = ({ connection, isDown: hasNoMember }: EndpointHealth): boolean =>
      connection.isReady
        ? hasNoMember
        : connection.hasFailed || connection.connectingMs > this.#connectWaitMs;
    const isIdentified = all.every((health) => health.clusterId !== undefined || isDown(health));
    if (isIdentified || waitedMs >= HEAD_START_MS) endpoints.vote(isIdentified);
    const usable = all.filter((health) => this.#isUsable(health, now));
    const untried = usable.find((health) => !this.#wasTried(health));
    if (untried !== undefined) return untried;
    const isProbed = (health: EndpointHealth): boolean =>
      health.clusterId !== undefined && health.probedAt > this.#validAfter(now);
    for (const health of all) {
      health.probe(isProbed(health) && health.fault === undefined ? endpoints.intervalMs : 0, now);
    }
    const partial = all.find((health) => isPartlyServing(health, now) && this.#isEligible(health));
    if (partial && (all.length === 1 || waitedMs >= HEAD_START_MS)) return partial;
    const isSettled = all.every((health) => isDown(health) || isProbed(health));
    const mayWait = waitedMs < this.#connectWaitMs;
    if (!isSettled && mayWait) return undefined;
    if (usable.length > 0) return usable[0];
    if (mayWait && endpoints.slots.some((slot) => slot.isSearching)) return undefined;
    return this.#pickFaulty(all, isSettled, waitedMs);
  }

  #pickFaulty(
    all: readonly EndpointHealth[],
    isSettled: boolean,
    waitedMs: number,
  ): EndpointHealth | undefined {
    const { canFallBack, acceptsSlow = false, waitMs } = this.#demand;
    const faulty = all.filter((health) => health.fault && this.#isEligible(health));
    const [best] = faulty.toSorted((a, b) => a.rank - b.rank);
    if (canFallBack || best?.fault === undefined) return best;
    const slow = acceptsSlow ? faulty.find(isOnlySlow) : undefined;
    if (slow !== undefined) return slow;
    const { error, confirmedAt } = best.fault;
    // Until a probe confirms a fault, its error is that of another call.
    if (confirmedAt === undefined) return undefined;
    // A probe of etcd takes several requests, so a proxy can give one of each probe to the member that does not respond.
    if (best.rank === Rank.unresponsive && best.backends.balancesRequests) return best;
    const isFinal = waitedMs >= waitMs || all.every(rejectsForGood);
    if (!isSettled || !isFinal || error.code === GrpcCode.DeadlineExceeded) return undefined;
    throw best.rank === Rank.noQuorum ? EtcdError.from(EtcdErrors.noLeader) : error;
  }

  #wasTried({ connection }: EndpointHealth): boolean {
    return this.#demand.tried?.has(connection) === true;
  }

  #isBusy({ connection, backends }: EndpointHealth): boolean {
    return this.#demand.busy === connection && !backends.balancesRequests;
  }

  #isEligible(health: EndpointHealth): boolean {
    const { connection } = health;
    if (this.#isBusy(health) || this.#demand.excluded?.has(connection) === true) return false;
    return connection.isReady && this.#endpoints.belongs(health);
  }

  #isUsable(health: EndpointHealth, now: number): boolean {
    if (health.fault !== undefined || !this.#isEligible(health)) return false;
    if (!health.isPresumedHealthy) return health.probedAt > this.#validAfter(now);
    return this.#demand.failedAt === undefined && !needsProbe(health, this.#demand);
  }

  /** The time after which a probe must have ended. */
  #validAfter(now: number): number {
    const { canFallBack, failedAt = -Infinity } = this.#demand;
    if (canFallBack) return failedAt;
    return Math.max(failedAt, now - PROBE_VALID_INTERVALS * this.#endpoints.intervalMs);
  }
}
