/** The connection to one endpoint, with its connectivity state and the reason for its last failure. */
import type { Metadata } from "@grpc/grpc-js";
import {
  Auth,
  Backoff,
  Cluster,
  CLUSTER_ID_METADATA,
  EtcdError,
  EtcdErrors,
  FAILOVER_METADATA,
  FIRST_ATTEMPT_CLUSTER_ID,
  GrpcCode,
  Health,
  Lease,
  LOG_POSITION_METADATA,
  type MethodDefinition,
  POSITION_QUERY,
  RESEND_CLUSTER_ID,
  type ResponseHeader,
  Watch,
  WATCHER_REFUSAL_METADATA,
  WRITE_ID_METADATA,
} from "@kvorum/proto";
import { channels, type ConnectionMessage } from "../diagnostics/channels.ts";
import { type EndpointFailure, NO_RESPONSE, toFailure } from "../diagnostics/errors.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { API_VERSION, Call, type CallSettings } from "./call.ts";
import type { CallKind } from "./call-queue.ts";
import { type CallScope, TIMER_MS_MAX } from "./call-scope.ts";
import { CallStream } from "./call-stream.ts";
import { Channel } from "./channel.ts";
import { getPingIntervalMs } from "./keepalive.ts";
import type { DialerModule } from "./load-dialer.ts";
import { hasReachedHandler, type LogPosition } from "./log-position.ts";
import type { DialOptions } from "./options.ts";
import { readStream } from "./read-stream.ts";
import { toCallFailure } from "./to-etcd-error.ts";
import { WatchChannels } from "./watch-channels.ts";

const HEDGE_MS_MIN = 1000;
/** The time that gRPC's connection backoff protocol gives an attempt. */
const HEDGE_MS_MAX = 20_000;
/** An endpoint that one call has named would otherwise be dialed for as long as the client runs. */
const UNWANTED_MS = 30 * 60_000;
const REDIAL_BACKOFF = new Backoff(50, 1000);
/** Connections that end sooner than this are reopened with a backoff, from the second in a row. */
const STABLE_MS = 1000;
/** A proxy that limits the requests per connection ends a busy one sooner, which is no reason to wait. */
const STABLE_BYTES = 16 * 1024;
/** How long a diagnosis is cached. */
const FAILURE_CACHE_MS = 1000;
/** Pings and probes add up to less than this. */
const PROGRESS_BYTES_MIN = 32 * 1024;

let lastId = 0;

export interface RequestMetadata {
  readonly token?: string | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly canFailOver?: boolean | undefined;
  readonly clusterId?: bigint | undefined;
  readonly write?: { readonly id: string | undefined; readonly isResend: boolean } | undefined;
  /** True for a stream that has been open before. It is not sent. */
  readonly isResumed?: boolean | undefined;
  readonly extra?: Readonly<Record<string, string>> | undefined;
}

export interface UnaryScope {
  readonly scope: CallScope;
  /** Extends the deadline by this much for as long as data arrives. */
  readonly renewalMs?: number | undefined;
  /** Called with the metadata that precedes the response. */
  readonly onHeaders?: ((metadata: Metadata) => void) | undefined;
}

export class Connection {
  readonly endpoint: Endpoint;
  readonly #module: DialerModule;
  #options: DialOptions;
  readonly #listeners = new Set<() => void>();
  /** Identifies the current or next HTTP/2 connection in diagnostics. */
  #id = ++lastId;
  #channel: Channel;
  /** Replaces `#channel` if it connects first. */
  #hedge: Channel | undefined;
  readonly #watchChannels = new WatchChannels((onChange) => this.#dialAgain(onChange));
  #dialTimer: NodeJS.Timeout | undefined;
  #connectingSince: number | undefined;
  #wantedAt = 0;
  #failedDials = 0;
  #shortConnections = 0;
  #reopenAt = 0;
  #isClosed = false;
  #failure: Promise<EndpointFailure | undefined> | undefined;
  #failureAt = 0;
  #diagnosis: AbortController | undefined;
  #loggedFailure = "";

  constructor(module: DialerModule, endpoint: Endpoint, options: DialOptions) {
    this.endpoint = endpoint;
    this.#module = module;
    this.#options = options;
    this.#channel = this.#createChannel();
  }

  get isReady(): boolean {
    return this.#channel.state === "connected";
  }

  /** True from a failed attempt until one succeeds. */
  get hasFailed(): boolean {
    return this.#failedDials > 0 && !this.#isClosed;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Each HTTP/2 connection has its own object, which is valid only for calls that start before the next `await`. */
  get position(): LogPosition {
    return this.#channel.position;
  }

  /** True if the server has no health service. Every member has one, but etcd's grpc-proxy does not. */
  get isProxy(): boolean {
    return this.#channel.lacksHealthService;
  }

  /** True if the watches have outgrown the server's stream limit. */
  get hasManyWatches(): boolean {
    return this.#watchChannels.areInUse;
  }

  get hasBacklog(): boolean {
    return this.#channel.hasBacklog;
  }

  get handshakeMs(): number {
    return this.#channel.dialed?.handshakeMs ?? 0;
  }

  /** The bytes received on the current socket, which show progress within a large response. */
  get bytesRead(): number {
    return this.#channel.dialed?.socket.bytesRead ?? 0;
  }

  get remoteAddress(): string | undefined {
    return this.#channel.dialed?.socket.remoteAddress;
  }

  /** The time since the first call of `connect` after the connection was last ready. */
  get connectingMs(): number {
    return this.#connectingSince === undefined ? 0 : performance.now() - this.#connectingSince;
  }

  /** Dials until the connection is ready or closed. After it is lost, only another call of this method dials again. */
  connect(): void {
    this.#wantedAt = performance.now();
    if (this.isReady || this.#isClosed || this.#connectingSince !== undefined) return;
    this.#connectingSince = this.#wantedAt;
    if (this.#connectingSince >= this.#reopenAt) this.#dial();
    else this.#dialAfter(this.#reopenAt - this.#connectingSince);
  }

  /** Calls `listener` whenever `isReady` or `hasFailed` may have changed. Returns a function that removes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    metadata: RequestMetadata,
    { scope, renewalMs = 0, onHeaders }: UnaryScope,
  ): Promise<Response> {
    const isRenewable = renewalMs > 0 && renewalMs <= TIMER_MS_MAX;
    const channel = this.#channel;
    const { position } = channel;
    const { id, isResend } = metadata.write ?? {};
    const isProbe = method.path === Health.check.path || method.path === Cluster.memberList.path;
    const isQuery = id === undefined && (isProbe || position.value === undefined);
    const settings = this.#settings(
      method.path,
      metadata,
      isRenewable ? scope.child(undefined) : scope,
    );
    const encoded = settings.metadata;
    if (isQuery || id !== undefined) encoded.set(WRITE_ID_METADATA, id ?? POSITION_QUERY);
    if (id !== undefined) {
      encoded.set(CLUSTER_ID_METADATA, isResend ? RESEND_CLUSTER_ID : FIRST_ATTEMPT_CLUSTER_ID);
    }
    let headers: Metadata | undefined;
    let response: Response | undefined;
    return new Promise((resolve, reject) => {
      const call: Call<Request, Response> = new Call(method, settings, {
        onHeaders: (received) => {
          headers = received;
          onHeaders?.(headers);
        },
        onResponse: (received) => {
          response = received;
          call.read();
        },
        onEnd: (error) => {
          clearTimeout(timer);
          const failure = error && toCallFailure(error, settings.scope);
          channel.lacksHealthService ||=
            failure?.code === GrpcCode.Unimplemented && method.path === Health.check.path;
          headers ??= error?.metadata;
          const [value] = headers?.get(LOG_POSITION_METADATA) ?? [];
          const isAnswered = isQuery && (failure ? hasReachedHandler(failure) : response);
          if (isAnswered || value !== undefined)
            position.update(value, findClusterId(headers, response));
          else if (id !== undefined && !failure) position.confirmedAt = performance.now();
          if (!failure && response !== undefined) resolve(response);
          else reject(failure ?? new EtcdError(GrpcCode.Unimplemented, "No message received"));
        },
      });
      const bytesRead = (): number => channel.dialed?.socket.bytesRead ?? 0;
      const expireAfter = (ms: number, bytesBefore = bytesRead()): NodeJS.Timeout =>
        setTimeout(() => {
          if (bytesRead() - bytesBefore >= PROGRESS_BYTES_MIN) {
            timer = expireAfter(renewalMs);
          } else {
            reject(EtcdError.from(EtcdErrors.contextDeadlineExceeded));
            call.cancel();
          }
        }, ms);
      let timer = isRenewable ? expireAfter(scope.remainingMs) : undefined;
      call.write(request);
      call.end();
      call.read();
      channel.start(call);
    });
  }

  serverStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    metadata: RequestMetadata,
    scope: CallScope,
  ): CallStream<Request, Response> {
    const stream = this.bidiStream(method, metadata, scope);
    stream.write(request);
    stream.end();
    return stream;
  }

  bidiStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    metadata: RequestMetadata,
    scope: CallScope,
  ): CallStream<Request, Response> {
    const isWatch = method.path === Watch.watch.path;
    const extra = { ...metadata.extra, ...(isWatch && { [WATCHER_REFUSAL_METADATA]: "true" }) };
    const stream = new CallStream(
      method,
      this.#settings(method.path, { ...metadata, extra }, scope),
    );
    if (isWatch && !this.#isClosed) this.#watchChannels.start(stream.call, this.#channel);
    else this.#channel.start(stream.call);
    return stream;
  }

  /** Sends one request on a bidirectional stream, and resolves to the first response. */
  async exchange<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    metadata: RequestMetadata,
    scope: CallScope,
  ): Promise<Response> {
    const stream = this.bidiStream(method, metadata, scope);
    stream.write(request);
    for await (const response of readStream(stream, scope)) return response;
    throw new EtcdError(GrpcCode.Unavailable, "the stream ended without a response");
  }

  /**
   * Diagnoses why there is no connection. Resolves to undefined if the endpoint is reachable. If the channel
   * has not failed yet and the probe takes longer than `timeoutMs`, reports "no response". Never rejects.
   */
  async failure(timeoutMs: number): Promise<EndpointFailure | undefined> {
    if (this.#isClosed) return undefined;
    const now = performance.now();
    if (this.#failure === undefined || now - this.#failureAt > FAILURE_CACHE_MS) {
      this.#failureAt = now;
      this.#failure = this.#probe();
    }
    if (this.hasFailed) return this.#failure;
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<EndpointFailure>((resolve) => {
      timer = setTimeout(resolve, timeoutMs, toFailure(this.endpoint, NO_RESPONSE));
    });
    try {
      const failure = await Promise.race([this.#failure, timeout]);
      // The channel has a head start, so it may connect to a distant endpoint before the probe does.
      return this.isReady ? undefined : failure;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Nothing dials after this. Calls that have started may finish, and the socket closes after the last one. */
  close(): void {
    this.drain();
    this.#channel.close();
  }

  /** Like `close`, but accepts further calls for as long as one is running. */
  drain(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#dialTimer);
    this.#diagnosis?.abort();
    this.#hedge?.close();
    this.#watchChannels.close();
    this.#channel.drain();
    this.#notify();
  }

  #settings(path: string, request: RequestMetadata, scope: CallScope): CallSettings {
    const { token, hasLeader, canFailOver, clusterId, extra } = request;
    const metadata = new this.#module.Metadata();
    metadata.set("client-api-version", API_VERSION);
    if (hasLeader === true) metadata.set("hasleader", "true");
    if (canFailOver === true) metadata.set(FAILOVER_METADATA, "true");
    if (clusterId !== undefined) metadata.set(CLUSTER_ID_METADATA, clusterId.toString(16));
    if (token !== undefined && token !== "") metadata.set("token", token);
    for (const [name, value] of Object.entries(extra ?? {})) metadata.set(name, value);
    const kind = classifyCall(path, request, scope);
    return { metadata, scope, kind, maxSendBytes: this.#options.maxSendBytes };
  }

  async #probe(): Promise<EndpointFailure | undefined> {
    const { signal } = (this.#diagnosis ??= new AbortController());
    const { probeEndpoint } = await import("../diagnostics/probe-endpoint.ts");
    const { tls, certificates } = this.#options;
    const text = this.endpoint.isSecure ? certificates?.failure : undefined;
    const failure =
      text === undefined
        ? await probeEndpoint(this.endpoint, { ...tls, ...certificates?.current }, signal)
        : toFailure(this.endpoint, { reason: "other", text, isTransient: true });
    if (signal.aborted) return undefined;
    if (failure !== undefined && failure.text !== this.#loggedFailure) {
      this.#loggedFailure = failure.text;
      const fields = { target: this.endpoint.text, error: failure.text };
      this.#options.log?.("warn", "endpoint is unreachable", fields);
    }
    return failure;
  }

  #createChannel(): Channel {
    return new Channel(this.#options, (channel) => {
      if (channel.state === "connected") this.#onConnected(channel);
      else if (channel.state === "failed") this.#onFailed(channel);
      else this.#onEnded(channel.state === "lost" ? "lost" : "closed");
      this.#notify();
    });
  }

  /**
   * An attempt that DNS or a load balancer has routed to a dead host would block the endpoint. The oldest attempt is
   * hedged, not aborted, because the link may be slow. Each hedge gets half as much time as that attempt has had.
   */
  #dial(): void {
    this.#hedge?.close();
    if (performance.now() - this.#wantedAt > UNWANTED_MS) {
      this.#channel.close();
      this.#channel = this.#createChannel();
      this.#hedge = this.#connectingSince = undefined;
      return;
    }
    this.#hedge = this.#channel.state === "idle" ? undefined : this.#createChannel();
    const channel = this.#hedge ?? this.#channel;
    channel.connect(new this.#module.Dialer(this.endpoint, this.#options, channel.position));
    const elapsedMs = performance.now() - this.#channel.since;
    this.#dialAfter(Math.min(Math.max(HEDGE_MS_MIN, elapsedMs / 2), HEDGE_MS_MAX));
  }

  /** Dials the address of the current connection, because the client checks the health of that one alone. */
  #dialAgain(onChange: () => void): Channel {
    const options = { ...this.#options, ip: this.remoteAddress, expectsWrites: undefined };
    const channel = new Channel(options, onChange);
    channel.connect(new this.#module.Dialer(this.endpoint, options, channel.position));
    return channel;
  }

  #dialAfter(delayMs: number): void {
    clearTimeout(this.#dialTimer);
    this.#dialTimer = setTimeout(() => this.#dial(), delayMs).unref();
  }

  #onConnected(channel: Channel): void {
    clearTimeout(this.#dialTimer);
    (channel === this.#channel ? this.#hedge : this.#channel)?.close();
    this.#channel = channel;
    this.#hedge = undefined;
    this.#connectingSince = undefined;
    this.#failedDials = 0;
    this.#publish("connected");
  }

  #onFailed(channel: Channel): void {
    if (channel === this.#channel) this.#channel = this.#hedge ?? this.#createChannel();
    this.#hedge = undefined;
    // The jitter spreads the clients of a member that restarts.
    this.#dialAfter(REDIAL_BACKOFF.delayMs(this.#failedDials++) * (0.8 + 0.2 * Math.random()));
    if (this.#failedDials === 1) this.#publish("failed");
  }

  /** The listeners see that the connection is not ready, so they check the server of the next one. */
  #onEnded(state: "lost" | "closed"): void {
    const { since, hadTooManyPings } = this.#channel;
    const now = performance.now();
    const isStable = now - since >= STABLE_MS || this.bytesRead >= STABLE_BYTES;
    this.#shortConnections = isStable ? 0 : this.#shortConnections + 1;
    if (this.#shortConnections > 1) {
      this.#reopenAt = now + REDIAL_BACKOFF.delayMs(this.#shortConnections - 2);
    }
    if (hadTooManyPings) {
      this.#options = { ...this.#options, keepaliveTimeMs: 2 * getPingIntervalMs(this.#options) };
    }
    this.#watchChannels.close();
    this.#publish(state);
    this.#id = ++lastId;
    if (!this.#isClosed) this.#channel = this.#createChannel();
  }

  #publish(state: ConnectionMessage["state"]): void {
    channels.connection.publish({ id: this.#id, endpoint: this.endpoint.text, state });
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}

/** A renewal may need a new token first. */
function classifyCall(path: string, { isResumed }: RequestMetadata, scope: CallScope): CallKind {
  if (scope.isBackground) return "probe";
  if (path === Lease.leaseKeepAlive.path || path === Auth.authenticate.path) return "renewal";
  return isResumed === true ? "resumed" : "other";
}

/** A health check has the cluster ID in its metadata, and other responses in their message. */
function findClusterId(headers: Metadata | undefined, response: unknown): unknown {
  const { header } = (response ?? {}) as { header?: ResponseHeader };
  return headers?.get(CLUSTER_ID_METADATA)[0] ?? header?.clusterId.toString(16);
}
