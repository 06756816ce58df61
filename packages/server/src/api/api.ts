/** Assembles a member's gRPC API: the methods, interceptors and error mapping for an RPC server. */
import { EtcdError, EtcdErrors, isError, type MemberDetails } from "@kvorum/proto";
import type { Clock, Log } from "../base/env/env.ts";
import { InvariantError } from "../base/lib/assert.ts";
import type { ApiExtension, MemberInterface } from "../member/interfaces.ts";
import { RedirectError } from "../base/lib/redirect-error.ts";
import type { Call, Interceptor, MethodRegistration } from "../transport/rpc/service.ts";
import { RpcError } from "../transport/rpc/status.ts";
import { authMethods } from "./auth.ts";
import { callMemory } from "./call-memory.ts";
import { clusterMethods } from "./cluster.ts";
import { electionMethods } from "./concurrency/election.ts";
import { lockMethods } from "./concurrency/lock.ts";
import { healthMethods } from "./health.ts";
import { clientVersionGuard, failoverGuard, leaderGuard, learnerGuard } from "./interceptors.ts";
import { kvMethods } from "./kv.ts";
import { leaseMethods } from "./lease.ts";
import { maintenanceMethods } from "./maintenance.ts";
import { redirectGuard, toRedirection } from "./redirect.ts";
import { requestLog } from "./request-log.ts";
import { watchMethods } from "./watch.ts";
import { writeIdGuard } from "./write-ids.ts";

export interface ApiOptions {
  readonly member: MemberInterface;
  readonly clock: Clock;
  readonly log: Log;
  /** Unary requests slower than this are logged as warnings. */
  readonly slowRequestMs: number;
  /** Returns the extra details that a client can request in a `Status` call. */
  readonly getDetails: () => MemberDetails;
  /** Kvorum's own services. */
  readonly extensions: readonly ApiExtension[];
  /** Called when a handler throws an `InvariantError`. Must terminate the process. */
  readonly onInvariantViolation: (error: InvariantError) => void;
}

export interface Api {
  readonly methods: readonly MethodRegistration[];
  /** The only methods for a client with an invitation certificate. */
  readonly joinerMethods: readonly MethodRegistration[];
  readonly interceptors: readonly Interceptor[];
  readonly errorToStatus: (error: unknown, call?: Call) => RpcError;
  /** The status used to close open streams when the server stops. */
  readonly stopStatus: RpcError;
}

/** A request message may exceed `--max-request-bytes` by this much, to allow for gRPC and Raft overhead. */
export const REQUEST_OVERHEAD_BYTES: number = 512 * 1024;

export function createApi(options: ApiOptions): Api {
  const { member, log, extensions } = options;
  const methods = [
    ...kvMethods(member),
    ...watchMethods(member, options.clock),
    ...leaseMethods(member),
    ...clusterMethods(member),
    ...maintenanceMethods(member, options),
    ...authMethods(member),
    ...lockMethods(member),
    ...electionMethods(member),
    ...healthMethods(member, options.clock),
    ...extensions.flatMap((extension) => extension.methods),
  ];
  return {
    methods: extensions.reduce((inner, { wrap }) => (wrap ? inner.map(wrap) : inner), methods),
    joinerMethods: extensions.flatMap(({ joinerMethods = [] }) => joinerMethods),
    interceptors: [
      ...extensions.flatMap(({ interceptor }) => interceptor ?? []),
      requestLog({ clock: options.clock, log, slowMs: options.slowRequestMs }),
      learnerGuard(member),
      clientVersionGuard,
      redirectGuard(member, options.clock),
      leaderGuard(member, options.clock),
      failoverGuard(member),
      writeIdGuard(member, methods),
      callMemory(),
    ],
    errorToStatus: (error, call) =>
      error instanceof RedirectError && call !== undefined
        ? toRedirection(error, call)
        : errorToStatus(error, options),
    stopStatus: new RpcError(EtcdErrors.stopped.code, EtcdErrors.stopped.message),
  };
}

/**
 * The only place where member errors are converted to gRPC statuses.
 *
 * An `EtcdError` keeps its code and message. Any other error except an `RpcError` is
 * unexpected: it is logged with its stack, and the client receives code Unknown with only the message.
 */
function errorToStatus(error: unknown, options: ApiOptions): RpcError {
  if (error instanceof EtcdError) return new RpcError(error.code, error.message);
  if (error instanceof RpcError) return error;
  if (error instanceof InvariantError) options.onInvariantViolation(error);
  const stack = isError(error) ? error.stack : undefined;
  options.log.warn("unexpected error while serving a request", { error, stacktrace: stack });
  return RpcError.from(error);
}
