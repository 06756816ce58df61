/** The log position that one HTTP/2 connection has returned. It proves that write IDs reach a cluster that honors them. */
import { type EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

const POSITION = /^([0-9a-f]+)\.[0-9a-f]+$/;

export class LogPosition {
  /** `EPOCH.INDEX`, or undefined without proof. */
  value: string | undefined;
  epoch: string | undefined;
  /** The time of the last response to a query, with or without a position. */
  updatedAt: number = -Infinity;
  /** A query in flight, which concurrent writes share. It resolves to its error, if any. */
  query: Promise<EtcdError | undefined> | undefined;

  update(header: unknown): void {
    [this.value, this.epoch] = (typeof header === "string" ? POSITION.exec(header) : null) ?? [];
    this.updatedAt = performance.now();
  }

  /** Makes the next write query the position, unless it has been updated since `time`. */
  invalidate(time: number): void {
    if (this.updatedAt <= time) this.updatedAt = -Infinity;
  }

  share(query: Promise<EtcdError | undefined>): Promise<EtcdError | undefined> {
    const shared = query.finally(() => {
      if (this.query === shared) this.query = undefined;
    });
    return (this.query = shared);
  }
}

/** Reports whether a query has passed the server's interceptors, which add the position, although its call failed. */
export function hasReachedHandler(error: EtcdError): boolean {
  return error.code === GrpcCode.NotFound || error.is(EtcdErrors.authNotEnabled);
}
