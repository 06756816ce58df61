/** The log position that one HTTP/2 connection has returned. It proves that write IDs reach a cluster that honors them. */
import { type EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

const POSITION = /^([0-9a-f]+)\.([0-9a-f]+)$/;
/** An older position may have expired, in which case a write whose response is lost could not be resent. */
const AGE_MS_MAX = 60_000;

export class LogPosition {
  /** `EPOCH.INDEX`, or undefined without proof. */
  value: string | undefined;
  epoch: string | undefined;
  /** In hexadecimal. */
  clusterId: string | undefined;
  /** The last time that a member has returned the position, or has seen no need to replace it. */
  confirmedAt: number = -Infinity;
  /** The time of the last response to a query, with or without a position. */
  updatedAt: number = -Infinity;
  /** A query in flight, which concurrent writes share. It resolves to its error, if any. */
  query: Promise<EtcdError | undefined> | undefined;
  #index = 0;
  #endQuery: ((error: undefined) => void) | undefined;

  /** Records the response to a query. */
  update(header: unknown, clusterId?: unknown): void {
    const [value, epoch, hex = "0"] =
      (typeof header === "string" ? POSITION.exec(header) : null) ?? [];
    const index = Number.parseInt(hex, 16);
    if (epoch !== this.epoch) this.clusterId = undefined;
    // A proxy may lead to a member that lags.
    if (epoch !== this.epoch || index > this.#index)
      [this.value, this.epoch, this.#index] = [value, epoch, index];
    if (typeof clusterId === "string") this.clusterId = clusterId;
    this.confirmedAt = this.updatedAt = performance.now();
    // Later writes would otherwise overtake those that wait for the query.
    this.#endQuery?.(undefined);
  }

  /** An attempt with an ID cannot name its cluster, so the client compares the one that has issued the position. */
  belongsTo(clusterId: bigint | undefined): boolean {
    return clusterId === undefined || clusterId.toString(16) === this.clusterId;
  }

  /** Reports whether a write to this cluster should query the position first. */
  needsQuery(clusterId: bigint | undefined): boolean {
    if (this.updatedAt === -Infinity) return true;
    if (this.value === undefined) return false;
    return performance.now() - this.confirmedAt > AGE_MS_MAX || !this.belongsTo(clusterId);
  }

  /** Makes the next write query the position, unless it has been updated since `time`. */
  invalidate(time: number): void {
    if (this.updatedAt <= time) this.updatedAt = -Infinity;
  }

  share(query: Promise<EtcdError | undefined>): Promise<EtcdError | undefined> {
    const updated = new Promise<undefined>((resolve) => (this.#endQuery = resolve));
    const shared = Promise.race([query, updated]).finally(() => {
      if (this.query === shared) this.query = undefined;
    });
    return (this.query = shared);
  }
}

/** Reports whether a query has passed the server's interceptors, which add the position, although its call failed. */
export function hasReachedHandler(error: EtcdError): boolean {
  return error.code === GrpcCode.NotFound || error.is(EtcdErrors.authNotEnabled);
}
