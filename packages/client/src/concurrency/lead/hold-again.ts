import { type EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";
import { CallScope } from "../../transport/call-scope.ts";
import { toEtcdError } from "../../transport/to-etcd-error.ts";
import type { WaitOptions } from "../queue-waiter.ts";

const PAUSE_MS = 500;

/** Errors after which another attempt may do better: of the cluster, and of a session that has ended. */
const PASSING_CODES: ReadonlySet<number> = new Set([
  GrpcCode.DeadlineExceeded,
  GrpcCode.Internal,
  GrpcCode.ResourceExhausted,
  GrpcCode.Unavailable,
]);
const PASSING_ERRORS: ReadonlySet<EtcdStatus | undefined> = new Set([
  EtcdErrors.electionNotLeader,
  EtcdErrors.leaseNotFound,
  EtcdErrors.sessionExpired,
  EtcdErrors.tooManyRequests,
]);

/** Work that must stop when `held` aborts, because what it holds is lost. */
export type HeldWork<Result, More extends unknown[]> = (
  held: AbortSignal,
  ...more: More
) => Promise<Result>;

/** Waits within the limits until something is held, and runs `work` meanwhile. */
export type Hold<Result, More extends unknown[]> = (
  work: HeldWork<Result, More>,
  limits: WaitOptions,
) => Promise<Result>;

/**
 * Holds something again after each loss, until `work` ends while it is held. The limits apply to each wait. While the
 * cluster does not answer, it is asked again. Throws what `work` throws, and errors that no other attempt can cure.
 */
export async function holdAgain<Result, More extends unknown[]>(
  hold: Hold<Result, More>,
  work: HeldWork<Result, More>,
  { timeoutMs, signal }: WaitOptions,
): Promise<Result> {
  let scope = new CallScope(timeoutMs, signal);
  for (;;) {
    const state = { hasBegun: false, isLost: false };
    const observed: HeldWork<Result, More> = async (held, ...more) => {
      state.hasBegun = true;
      try {
        return await work(held, ...more);
      } finally {
        state.isLost = held.aborted;
      }
    };
    try {
      const result = await hold(observed, scope.callOptions());
      if (!state.isLost) return result;
    } catch (thrown) {
      const mayPass = !scope.isAborted && !scope.isOver && isPassing(toEtcdError(thrown));
      if (!state.isLost && (state.hasBegun || !mayPass)) throw thrown;
    }
    if (state.isLost) scope = new CallScope(timeoutMs, signal);
    else await scope.sleep(PAUSE_MS);
  }
}

function isPassing({ code, status }: EtcdError): boolean {
  return PASSING_CODES.has(code) || PASSING_ERRORS.has(status);
}
