/** The client's events on `node:diagnostics_channel`. They carry no request, response or metadata, which may hold secrets. */
import { type Channel, channel } from "node:diagnostics_channel";
import type { EtcdError } from "@kvorum/proto";

/** The message of the TracingChannel `kvorum:call`. All events of a call share one object. */
export interface CallMessage {
  /** The gRPC path, such as "/etcdserverpb.KV/Put". */
  readonly method: string;
  readonly kind: "unary" | "stream";
  /** The number of attempts so far, including hedges and reopened streams. */
  readonly attempts: number;
  /** The endpoint that has served the call, or else that of the latest attempt. */
  readonly endpoint: string | undefined;
  /** Set when the call ends. "unknown" describes a failed write that may have been applied. */
  readonly outcome: "ok" | "canceled" | "failed" | "unknown" | undefined;
  readonly error?: Error;
}

/** The message of `kvorum:attempt`, which is published when an attempt ends, and before its call ends. */
export interface AttemptMessage {
  readonly call: CallMessage;
  /** The first attempt has the number 1. */
  readonly attempt: number;
  readonly endpoint: string;
  readonly durationMs: number;
  /** An attempt that has lost to a hedge has the code Canceled. */
  readonly error: EtcdError | undefined;
}

/** The message of `kvorum:connection`. */
export interface ConnectionMessage {
  /** Identifies the connection within the process. An endpoint may have several at a time. */
  readonly id: number;
  readonly endpoint: string;
  /** "connected" is followed by "lost", or by "closed" if the client ends the connection. After "failed", it keeps trying. */
  readonly state: "connected" | "failed" | "lost" | "closed";
}

/** The message of `kvorum:certificates`, which is published when a reload finds a change. */
export interface CertificatesMessage {
  /** The reason why the client keeps its previous certificates. */
  readonly error: Error | undefined;
  /** The expiry of the client certificate for new connections. */
  readonly expiresAt: Date | undefined;
}

type CallEvent = "start" | "end" | "asyncStart" | "asyncEnd" | "error";

export const channels: Readonly<
  Record<CallEvent | "attempt" | "connection" | "certificates", Channel>
> = {
  start: channel("tracing:kvorum:call:start"),
  end: channel("tracing:kvorum:call:end"),
  asyncStart: channel("tracing:kvorum:call:asyncStart"),
  asyncEnd: channel("tracing:kvorum:call:asyncEnd"),
  error: channel("tracing:kvorum:call:error"),
  attempt: channel("kvorum:attempt"),
  connection: channel("kvorum:connection"),
  certificates: channel("kvorum:certificates"),
};

export function isTracing(): boolean {
  const { start, end, asyncStart, asyncEnd, error, attempt } = channels;
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers ||
    attempt.hasSubscribers
  );
}
