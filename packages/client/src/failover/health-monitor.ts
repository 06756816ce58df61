/**
 * Probes the endpoints in use, and tells a call or stream when to move. It moves only to an endpoint that has done
 * better since the fault began, so a cluster that is slow as a whole causes no moves.
 */
import { ACTIVE_TICK_MS } from "../transport/active-time.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import type { EndpointSet } from "./endpoint-set.ts";
import { HedgeBudget } from "./hedge-policy.ts";

/** A call or a stream in flight. */
export interface Activity {
  readonly isStream: boolean;
  /** Since when it has been waiting for a response. Infinity if it expects none. */
  readonly waitingSince: () => number;
  /** When to move even if the endpoint passes its probes. */
  readonly hedgeAt?: number | undefined;
  /** The number of earlier moves that got no response. Undefined if the activity times its own hedges. */
  readonly moves?: number | undefined;
  /** The start of a stream that does not require a leader, and so stays open on a member that is cut off. */
  readonly withoutLeaderSince?: number | undefined;
  /** Called at most once. A write that must not be repeated has none. */
  readonly move?: (() => void) | undefined;
}

/** A wait of this length triggers a probe. It is also the interval between probes while the wait or a fault lasts. */
const SLOW_RESPONSE_MS = 500;
/** For how long after its last call an endpoint is still probed. */
const IN_USE_MS = 60_000;
/** A client whose only endpoint is a member's own URL is unlikely to find another member, so it probes less often. */
const DIRECT_INTERVAL_FACTOR = 12;

export class HealthMonitor {
  readonly #endpoints: EndpointSet;
  readonly #intervalMs: number;
  readonly #closed: AbortSignal;
  readonly #activities = new Map<EndpointHealth, Set<Activity>>();
  readonly #budget = new HedgeBudget();
  #timer: NodeJS.Timeout | undefined;
  #startedAt = 0;

  constructor(endpoints: EndpointSet, intervalMs: number, closed: AbortSignal) {
    this.#endpoints = endpoints;
    this.#intervalMs = intervalMs;
    this.#closed = closed;
    endpoints.onChange(() => this.#moveOffFaults());
    closed.addEventListener("abort", () => clearInterval(this.#timer));
  }

  /** Returns a function to call when the activity has ended. */
  track(health: EndpointHealth, activity: Activity): () => void {
    const activities = this.#activities.get(health) ?? new Set();
    this.#activities.set(health, activities.add(activity));
    return () => activities.delete(activity);
  }

  /** Waits for a step that depends on the endpoint. Rejects with the endpoint's fault once a better one is known. */
  race<T>(health: EndpointHealth | undefined, step: Promise<T>): Promise<T> {
    if (health === undefined) return step;
    const startedAt = performance.now();
    return new Promise((resolve, reject) => {
      const untrack = this.track(health, {
        isStream: false,
        waitingSince: () => startedAt,
        // The step reports another cluster by itself, with more detail.
        move: () => health.fault && reject(health.fault.error),
      });
      Promise.resolve(step).finally(untrack).then(resolve, reject);
    });
  }

  /** Runs the monitor until no endpoint is in use. */
  start(): void {
    if (this.#timer !== undefined || this.#closed.aborted) return;
    this.#startedAt = performance.now();
    this.#timer = setInterval(() => this.#tick(), ACTIVE_TICK_MS).unref();
  }

  #tick(): void {
    const now = performance.now();
    const { isDirect, slots } = this.#endpoints;
    let isNeeded = false;
    for (const slot of slots) {
      isNeeded = slot.tick() || isNeeded;
      const health = slot.current;
      const isInUse = now - health.usedAt < IN_USE_MS || this.#activities.has(health);
      isNeeded = health.tick() || isInUse || isNeeded;
      if (isInUse && now - this.#startedAt >= this.#intervalMs) {
        // Each member behind an HTTP/2 proxy gets about as many probes as it would in a list.
        const members = slot.backends.balancesRequests ? slot.backends.memberCount + 1 : 1;
        health.probe((this.#intervalMs * (isDirect ? DIRECT_INTERVAL_FACTOR : 1)) / members);
      }
    }
    for (const [health, activities] of this.#activities) {
      if (activities.size === 0) this.#activities.delete(health);
      else if (!health.isRetired) this.#inspect(health, activities, now);
    }
    this.#moveOffFaults();
    if (isNeeded || this.#activities.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #inspect(health: EndpointHealth, activities: Set<Activity>, now: number): void {
    if (health.fault !== undefined || health.connection.isClosed) {
      for (const other of this.#endpoints.inOrder()) other.probe(SLOW_RESPONSE_MS);
    }
    const isTransferring = health.sinceTransferMs < SLOW_RESPONSE_MS;
    // Hedges come first there, so that a round-robin proxy gives each of them to another member.
    const slowMs = SLOW_RESPONSE_MS * (this.#endpoints.balancesRequests(health.connection) ? 3 : 1);
    const { hasChoice, isDirect, slots } = this.#endpoints;
    const mayHedge = hasChoice && !isTransferring;
    const mayFindMember = !hasChoice && !isDirect && !isTransferring;
    for (const activity of activities) {
      const waitedMs = now - activity.waitingSince();
      if (mayFindMember && waitedMs >= SLOW_RESPONSE_MS) health.sampleMembers();
      // A lagging etcd member passes a probe that has no token, so no fault would start the search.
      if (mayFindMember && now >= (activity.hedgeAt ?? Infinity)) slots[0]?.redial(true);
      if (mayHedge && this.#isHedgeDue(health, activity, now)) move(activity, activities);
      else if (waitedMs >= slowMs) health.probe(SLOW_RESPONSE_MS);
    }
  }

  /** Behind a proxy that balances requests, a probe says nothing about the member that has the activity. */
  #isHedgeDue(
    { connection, fault, probeFailedAt }: EndpointHealth,
    activity: Activity,
    now: number,
  ): boolean {
    const { hedgeAt = Infinity, withoutLeaderSince = Infinity, moves, waitingSince } = activity;
    if (activity.move === undefined) return false;
    if (now >= hedgeAt) return true;
    if (moves === undefined || !this.#endpoints.balancesRequests(connection)) return false;
    if (fault === undefined && probeFailedAt > withoutLeaderSince) return true;
    const delayMs =
      Math.max(SLOW_RESPONSE_MS, 2 * connection.handshakeMs) * 2 ** Math.max(0, moves - 2);
    return now - waitingSince() >= delayMs && (activity.isStream || this.#budget.take(now));
  }

  #moveOffFaults(): void {
    const endpoints = this.#endpoints;
    for (const [health, activities] of this.#activities) {
      if (activities.size === 0) continue;
      // A client whose first endpoint never responded has no cluster yet. The router then holds a vote.
      const others = [...endpoints.known].filter(
        (other) => endpoints.belongs(other) || endpoints.clusterId === undefined,
      );
      if (!health.isRetired && !others.some((other) => this.#isBetter(other, health))) {
        if (health.fault !== undefined) endpoints.redial();
        continue;
      }
      const movesCalls = health.isRetired || !health.connection.isClosed;
      for (const activity of activities) {
        if (activity.isStream || movesCalls) move(activity, activities);
      }
    }
  }

  #isBetter(other: EndpointHealth, current: EndpointHealth): boolean {
    const isHealthy = other.rank === Rank.healthy && other.probedAt > -Infinity;
    // An endpoint that was removed from the client cannot be probed any longer.
    if (current.connection.isClosed) return isHealthy && other.clusterId === current.clusterId;
    if (this.#endpoints.isForeign(current)) return isHealthy;
    const isFresh = other.probedAt >= (current.fault?.confirmedAt ?? Infinity);
    return isFresh && other.rank < Math.min(current.rank, Rank.rejecting);
  }
}

function move(activity: Activity, activities: Set<Activity>): void {
  if (activity.move === undefined) return;
  activities.delete(activity);
  activity.move();
}
