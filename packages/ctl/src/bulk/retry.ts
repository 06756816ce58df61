/** Retries the calls of a long command during a leader election or the failure of one member. */
import { setTimeout as sleep } from "node:timers/promises";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";

const BACKOFF_MS = [250, 1000, 2000];

/** True if the request may succeed later. It may also have been applied. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  const { code } = error;
  const isLost = code === GrpcCode.Unavailable || code === GrpcCode.DeadlineExceeded;
  return isLost || error.is(EtcdErrors.tooManyRequests);
}

/**
 * Repeats calls after transient errors, so they must be reads or guarded writes. A cluster that has never answered is
 * reported at once.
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
