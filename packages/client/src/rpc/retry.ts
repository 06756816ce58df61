import { setTimeout as sleep } from "node:timers/promises";
import {
  Backoff,
  classifyError,
  type ErrorClass,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  isError,
  isTransient,
} from "@kvorum/proto";
import { CallError } from "../diagnostics/errors.ts";
import { CallScope } from "../transport/call-scope.ts";
import type { WriteOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { toOutcomeUnknown } from "./outcome-unknown.ts";

export const RETRY_DELAY_MS = 100;
const OVERLOAD_DELAY_MS_MAX = 2000;

export interface RetryLimits {
  /** A failure after this long is final. Default: no limit. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Retries an idempotent call through member failures, timeouts, elections and the classes of errors in `also`. */
export function retryTransient<Result>(
  limits: RetryLimits,
  call: (options: WriteOptions) => Promise<Result>,
  ...also: readonly ErrorClass[]
): Promise<Result>;
/** @internal */
export function retryTransient<Result>(
  limits: CallScope,
  call: (options: WriteOptions) => Promise<Result>,
  ...also: readonly ErrorClass[]
): Promise<Result>;
export async function retryTransient<Result>(
  limits: RetryLimits | CallScope,
  call: (options: WriteOptions) => Promise<Result>,
  ...also: readonly ErrorClass[]
): Promise<Result> {
  let uncertain: CallError | undefined;
  try {
    return await retry(limits, also, call, (error) => {
      if (error instanceof CallError && error.isOutcomeUnknown) uncertain ??= error;
    });
  } catch (error) {
    // The error of the last try says nothing about the earlier ones.
    throw uncertain === undefined ? error : toOutcomeUnknown(asEtcdError(error), uncertain);
  }
}

/** Converts the reason of an abort, or the error of the application's own code, which cannot carry an outcome. */
function asEtcdError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  const isAbort = isError(error) && error.name === "AbortError";
  if (isAbort) return EtcdError.from(EtcdErrors.contextCanceled, { cause: error });
  return new EtcdError(GrpcCode.Unknown, isError(error) ? error.message : String(error), {
    cause: error,
  });
}

async function retry<Result>(
  limits: RetryLimits | CallScope,
  also: readonly ErrorClass[],
  call: (options: WriteOptions) => Promise<Result>,
  onFailure: (error: unknown) => void,
): Promise<Result> {
  const signal = limits instanceof CallScope ? undefined : limits.signal;
  const scope = limits instanceof CallScope ? limits : new CallScope(limits.timeoutMs, signal);
  const backoff = new Backoff(RETRY_DELAY_MS, OVERLOAD_DELAY_MS_MAX);
  for (;;) {
    signal?.throwIfAborted();
    let delayMs = RETRY_DELAY_MS;
    try {
      const { parent, ...options } = repeatableOptions(scope);
      // An application may replace `signal`, which the parent would override.
      return await call(scope === limits ? { ...options, parent } : options);
    } catch (thrown) {
      onFailure(thrown);
      const error = toEtcdError(thrown);
      const isOver = scope.isExpired || (scope === limits && scope.isAborted);
      if (isOver || !isTransient(error, ...also)) throw thrown;
      if (classifyError(error) === "overloaded") delayMs = backoff.nextMs();
    }
    await (signal ? sleep(delayMs, undefined, { signal }) : scope.sleep(delayMs));
  }
}

/** An outage can look like a misconfiguration, as when a name stops resolving while its pods restart. */
export const OUTAGE_ERRORS: readonly ErrorClass[] = ["overloaded", "misconfigured"];

/** Retries an idempotent call until the scope is done. It is for callers that have reached the cluster before. */
export function retryThroughOutage<Result>(
  scope: CallScope,
  call: (options: WriteOptions) => Promise<Result>,
): Promise<Result> {
  return retryTransient(scope, call, ...OUTAGE_ERRORS);
}

/** Options for an idempotent write within `scope`. */
export function repeatableOptions(scope: CallScope): WriteOptions {
  return { ...scope.callOptions(), retry: "repeatable" };
}

/** Reports whether a compaction or a restore has removed the revision of a read, so that the caller must start again. */
export function isRevisionGone(thrown: unknown): boolean {
  const error = toEtcdError(thrown);
  return error.is(EtcdErrors.compacted) || error.is(EtcdErrors.futureRevision);
}
