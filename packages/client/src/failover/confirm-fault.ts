/**
 * Confirms a fault on a new connection, with a request that needs no storage. A probe also fails if it is queued behind
 * an upload, or while etcd defragments.
 */
import { Cluster, Health, PROBE_SERVICE } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { isEndpointFailure } from "./classify-failure.ts";
import type { Confirmation } from "./hedge-timer.ts";

const TIMEOUT_MS_MIN = 1000;
/** The request takes at most as long as three handshakes. One that takes this much more has waited in the queue of a full link. */
const QUEUE_DELAY_MS_MIN = 100;

export interface FaultCheck {
  readonly handshakeMs: number;
  /** The round trip at present, which an upload prolongs. */
  readonly roundTripMs: number;
  readonly needsToken: boolean;
  readonly closed: AbortSignal;
}

/** Resolves once the connection is ready or has failed, in which case a call fails at once. */
function connect(connection: Connection): Promise<void> {
  return new Promise((resolve) => {
    connection.onChange(() => (connection.isReady || connection.hasFailed) && resolve());
    connection.connect();
  });
}

/** Closes `fresh`, which may lead to another cluster, and so gets no token. */
export async function confirmFault(
  fresh: Connection,
  { handshakeMs, roundTripMs, needsToken, closed }: FaultCheck,
): Promise<Confirmation> {
  // The new handshake measures a queue that is only on the path to this endpoint.
  const createScope = (): CallScope =>
    new CallScope(TIMEOUT_MS_MIN + 6 * Math.max(roundTripMs, fresh.handshakeMs), closed).unref();
  const lateAt = performance.now() + 3 * handshakeMs + QUEUE_DELAY_MS_MIN;
  const metadata = { hasLeader: true };
  try {
    await createScope().race(connect(fresh));
    const scope = createScope();
    // grpc-proxy answers health checks itself.
    if (needsToken)
      await fresh.unary(Health.check, { service: PROBE_SERVICE }, metadata, { scope });
    else await fresh.unary(Cluster.memberList, { linearizable: false }, metadata, { scope });
  } catch (error) {
    if (isEndpointFailure(toEtcdError(error))) return "down";
  } finally {
    fresh.close();
  }
  return performance.now() < lateAt ? "idle link" : "full link";
}
