/** Finds out whether a connection takes write IDs, before a write is sent over it. */
import { type EtcdError, GrpcCode, Health, PROBE_SERVICE } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { isEndpointFailure, isProxyFailure } from "./classify-failure.ts";
import { SLOW_RESPONSE_MS } from "./hedge-timer.ts";

/** A proxy may route each query to another member. */
const QUERIES_MAX = 3;

export interface PositionDemand {
  /** The position must have been returned after this time. */
  readonly after: number;
  /** True if another endpoint could take the write instead. */
  readonly hasOthers: boolean;
  readonly closed: AbortSignal;
}

/**
 * Resolves to an error if the write should look for another connection. Otherwise the position may still be unknown,
 * because the only endpoint must get the write even if it blocks health checks.
 */
export async function queryPosition(
  connection: Connection,
  scope: CallScope,
  { after, hasOthers, closed }: PositionDemand,
): Promise<EtcdError | undefined> {
  const { position } = connection;
  const slowMs = Math.max(SLOW_RESPONSE_MS, 2 * connection.handshakeMs);
  // Half of the call's time is left for the write.
  const waitMs = Math.max(1, Math.min(slowMs, scope.remainingMs / 2 / QUERIES_MAX));
  const isOver = (): boolean => position.updatedAt > after || connection.position !== position;
  let refusal: EtcdError | undefined;
  for (let count = 0; count < QUERIES_MAX && !isOver(); count++) {
    const round = scope.limit(waitMs);
    const query =
      position.query ??
      position.share(check(connection, new CallScope(QUERIES_MAX * slowMs, closed).unref()));
    const error = await round.race(query).catch(toEtcdError);
    scope.throwIfDone();
    if (position.query === query) position.query = undefined;
    if (error === undefined) continue;
    if (hasOthers) return error;
    if (error.code !== GrpcCode.DeadlineExceeded) refusal = error;
  }
  // A new connection may lead to another proxy. A later query that times out does not disprove a refusal.
  return isOver() ? undefined : refusal;
}

async function check(connection: Connection, scope: CallScope): Promise<EtcdError | undefined> {
  const { position } = connection;
  try {
    await connection.unary(Health.check, { service: PROBE_SERVICE }, {}, { scope });
  } catch (thrown) {
    const error = toEtcdError(thrown);
    if (isEndpointFailure(error) || isProxyFailure(error)) return error;
    // A proxy that denies health checks may have passed the query of another call.
    position.update(position.value);
  }
  return undefined;
}
