/**
 * Shows the reads, writes and streams on a connection its health, and starts the probes that they ask for. It does no I/O. An
 * endpoint is superseded only by one that has done better since the fault began, so a slow cluster causes no moves.
 */
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import type { EndpointSet } from "./endpoint-set.ts";
import { type EndpointView, SLOW_RESPONSE_MS } from "./hedge-timer.ts";

/** Ticks the timer of an attempt, which leaves the actions "probe" and "confirm" to the caller. */
export type Tick = (view: EndpointView) => string;

export function tickAttempts(
  endpoints: EndpointSet,
  health: EndpointHealth,
  attempts: ReadonlySet<Tick>,
  now: number,
): void {
  const view = describe(endpoints, health, now);
  if (!health.isRetired && (health.fault !== undefined || health.connection.isClosed)) {
    for (const other of endpoints.inOrder()) other.probe(SLOW_RESPONSE_MS, now);
    if (!view.isSuperseded && health.fault !== undefined) {
      for (const slot of endpoints.slots) slot.redial(now);
    }
  }
  const actions = new Set([...attempts].map((tick) => tick(view)));
  if (actions.has("confirm")) {
    // An upload fills the link's queues, which the probes of the other endpoints measure.
    const probesMs = endpoints.known.map(({ latencyMs }) => latencyMs).filter(Number.isFinite);
    health.confirm(Math.max(view.handshakeMs, ...probesMs), now);
  }
  if (!actions.has("probe")) return;
  const isTransferring = now - view.transferAt < SLOW_RESPONSE_MS;
  if (!endpoints.hasChoice && view.mayReachAnother && !isTransferring) {
    health.actions.sampleMembers();
  }
  health.probe(SLOW_RESPONSE_MS, now);
}

function describe(endpoints: EndpointSet, health: EndpointHealth, now: number): EndpointView {
  const { connection, isRetired, calls, writes, readAt, confirmation } = health;
  // A client whose first endpoint never responded has no cluster yet. The router then holds a vote.
  const hasBetter = endpoints.known.some(
    (other) =>
      (endpoints.belongs(other) || endpoints.clusterId === undefined) &&
      isBetter(other, health, endpoints.isForeign(health)),
  );
  return {
    now,
    isSuperseded: isRetired || (hasBetter && !connection.isClosed),
    isReplaced: hasBetter && connection.isClosed,
    mayReachAnother: !endpoints.isDirect,
    balancesRequests: health.backends.balancesRequests,
    hasBacklog: connection.hasBacklog,
    transferAt: health.transferAt,
    handshakeMs: connection.handshakeMs,
    calls,
    writes,
    readAt,
    confirmation,
  };
}

function isBetter(other: EndpointHealth, current: EndpointHealth, isForeign: boolean): boolean {
  const isHealthy = other.rank === Rank.healthy && other.probedAt > -Infinity;
  // An endpoint that was removed from the client cannot be probed any longer.
  if (current.connection.isClosed) return isHealthy && other.clusterId === current.clusterId;
  if (isForeign) return isHealthy;
  if (current.rank === Rank.unresponsive && current.isChecking && !current.isOverdue) return false;
  const isFresh = other.probedAt >= (current.fault?.confirmedAt ?? Infinity);
  return isFresh && other.rank < Math.min(current.rank, Rank.rejecting);
}
