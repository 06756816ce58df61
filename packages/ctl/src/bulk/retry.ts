/** Retries the RPCs of a long-running command across a leader election or a single member failure. */
import { setTimeout as sleep } from "node:timers/promises";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";

const BACKOFF_MS = [250, 1000, 2000];

/** Reports whether a retry may succeed. The failed request may still have been applied. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  const { code } = error;
  const isUnavailable = code === GrpcCode.Unavailable || code === GrpcCode.DeadlineExceeded;
  return isUnavailable || error.is(EtcdErrors.tooManyRequests);
}

/**
 * Returns a store that retries RPCs after transient errors. Use it only for reads and guarded writes. Nothing is
 * retried until the cluster has responded once.
 */
export function withRetries({ client, call }: Store): Store {
  let hasResponded = false;
  return {
    client,
    call: async (send) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const response = await call(send);
          hasResponded = true;
          return response;
        } catch (error) {
          const backoffMs = BACKOFF_MS[attempt];
          if (!hasResponded || backoffMs === undefined || !isTransient(error)) throw error;
          await sleep(backoffMs);
        }
      }
    },
  };
}
