/** Retries the RPCs of a long-running command across a leader election or a single member failure. */
import { setTimeout as sleep } from "node:timers/promises";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";

const BACKOFF_MS = [250, 1000, 2000];

/** Reports whether a retry may succeed. The failed request may still have been applied. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  const { code } = error;
  const isLost = code === GrpcCode.Unavailable || code === GrpcCode.DeadlineExceeded;
  return isLost || error.is(EtcdErrors.tooManyRequests);
}

/**
 * Retries RPCs after transient errors, so they must be reads or guarded writes. If the cluster has never
 * responded, the error is thrown immediately.
 */
export function retrying({ client, call }: Store): Store {
  let hasAnswered = false;
  return {
    client,
    call: async (make) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const response = await call(make);
          hasAnswered = true;
          return response;
        } catch (error) {
          const backoffMs = BACKOFF_MS[attempt];
          if (!hasAnswered || backoffMs === undefined || !isTransient(error)) throw error;
          await sleep(backoffMs);
        }
      }
    },
  };
}
