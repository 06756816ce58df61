/** The connection to one endpoint, with its connectivity state and the reason for its last failure. */
import type { EventEmitter } from "node:events";
import type { ClientDuplexStream, ClientReadableStream, Metadata } from "@grpc/grpc-js";
import {
  Backoff,
  Cluster,
  CLUSTER_ID_METADATA,
  EtcdError,
  EtcdErrors,
  FAILOVER_METADATA,
  FIRST_ATTEMPT_CLUSTER_ID,
  GrpcCode,
  Health,
  LOG_POSITION_METADATA,
  type MethodDefinition,
  POSITION_QUERY,
  RESEND_CLUSTER_ID,
  type ResponseHeader,
  WRITE_ID_METADATA,
} from "@kvorum/proto";
import { type EndpointFailure, NO_RESPONSE, toFailure } from "../diagnostics/errors.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { type CallScope, TIMER_MS_MAX } from "./call-scope.ts";
import { API_VERSION, Channel, type DialOptions } from "./channel.ts";
import type { GrpcJs } from "./grpc-js.ts";
import { hasReachedHandler, type LogPosition } from "./log-position.ts";
import { readStream } from "./read-stream.ts";
import { toEtcdError } from "./to-etcd-error.ts";
import { UnaryCall } from "./unary-call.ts";

const HEDGE_INITIAL_MS = 2000;
/** The time that gRPC's connection backoff protocol gives an attempt. */
const HEDGE_MS_MAX = 20_000;
/** The host of a frozen member, or a balancer in front of it, accepts a connection and then sends nothing. */
const SILENCE_MS = 750;
const SILENCE_HEDGES_MAX = 4;
/** Connections that end sooner than this are reopened with a backoff, from the second in a row. */
const STABLE_MS = 1000;
const REOPEN_INITIAL_MS = 25;
/** How long a diagnosis is cached. */
const FAILURE_CACHE_MS = 1000;
/** Pings and probes add up to less than this. */
const PROGRESS_BYTES_MIN = 32 * 1024;

export interface RequestMetadata {
  readonly token?: string | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly canFailOver?: boolean | undefined;
  readonly clusterId?: bigint | undefined;
  readonly write?: { readonly id: string | undefined; readonly isResend: boolean } | undefined;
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
  readonly #grpc: GrpcJs;
  #options: DialOptions;
  readonly #listeners = new Set<() => void>();
  readonly #hedgeBackoff = new Backoff(HEDGE_INITIAL_MS, HEDGE_MS_MAX);
  readonly #reopenBackoff = new Backoff(REOPEN_INITIAL_MS, STABLE_MS);
  #reopenAt = 0;
  #wasStable = true;
  #isClosed = false;
  #channel: Channel;
  /** Replaces `#channel` if it is ready first. */
  #hedge: Channel | undefined;
  /** Earlier channels that have run out of stream IDs. Each closes after its last call. */
  readonly #exhausted = new Set<Channel>();
  #hedgeAt = Infinity;
  #hedges = 0;
  #calls = 0;
  #failure: Promise<EndpointFailure | undefined> | undefined;
  #failureAt = 0;
  #connectingSince: number | undefined;
  #loggedFailure = "";

  constructor(grpc: GrpcJs, endpoint: Endpoint, options: DialOptions) {
    this.endpoint = endpoint;
    this.#grpc = grpc;
    this.#options = options;
    this.#channel = this.#openChannel();
  }

  get isReady(): boolean {
    return this.#channel.isReady;
  }

  get hasFailed(): boolean {
    return this.#channel.hasFailed;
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

  get handshakeMs(): number {
    return this.#channel.handshakeMs;
  }

  /** The bytes received on the current socket, which show progress within a large response. */
  get bytesRead(): number {
    return this.#channel.bytesRead;
  }

  get remoteAddress(): string | undefined {
    return this.#channel.remoteAddress;
  }

  /** The time since the first call of `connect` after the connection was last ready. */
  get connectingMs(): number {
    return this.#connectingSince === undefined ? 0 : performance.now() - this.#connectingSince;
  }

  /**
   * Call repeatedly while waiting for the connection. grpc-js never times out an attempt, so one that DNS or a load
   * balancer has routed to a dead host would block the endpoint. It is hedged, not aborted, because the link may be slow.
   */
  connect(): void {
    if (this.isReady || this.isClosed) return;
    const now = performance.now();
    if (this.#connectingSince === undefined) {
      this.#connectingSince = now;
      this.#hedges = 0;
      this.#hedgeBackoff.reset();
      this.#hedgeAt = now + this.#hedgeBackoff.nextMs();
    } else if (now >= this.#hedgeAt || this.#isSilent()) {
      this.#hedgeAt = now + (now >= this.#hedgeAt ? this.#hedgeBackoff.nextMs() : HEDGE_INITIAL_MS);
      this.#hedges++;
      this.#hedge?.close();
      this.#hedge = this.#openChannel();
    }
    if (now < this.#reopenAt) return;
    this.#channel.connect();
    this.#hedge?.connect();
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
    const encoded = this.#encode(metadata);
    if (isQuery || id !== undefined) encoded.set(WRITE_ID_METADATA, id ?? POSITION_QUERY);
    if (id !== undefined) {
      encoded.set(CLUSTER_ID_METADATA, isResend ? RESEND_CLUSTER_ID : FIRST_ATTEMPT_CLUSTER_ID);
    }
    let headers: Metadata | undefined;
    return new Promise((resolve, reject) => {
      const deadline = isRenewable ? Infinity : scope.deadline;
      const call = new UnaryCall(channel.client.getChannel(), method, deadline);
      const setHeaders = (received: Metadata): void => {
        headers = received;
        onHeaders?.(headers);
      };
      call.start(request, encoded, setHeaders, (error, response) => {
        clearTimeout(timer);
        unsubscribe();
        const failure = error && scope.explain(toEtcdError(error));
        channel.lacksHealthService ||=
          failure?.code === GrpcCode.Unimplemented && method.path === Health.check.path;
        headers ??= error?.metadata;
        const [value] = headers?.get(LOG_POSITION_METADATA) ?? [];
        const isAnswered = isQuery && (failure === null || hasReachedHandler(failure));
        if (isAnswered || value !== undefined)
          position.update(value, findClusterId(headers, response));
        else if (id !== undefined && failure === null) position.confirmedAt = performance.now();
        if (failure === null) resolve(response as Response);
        else reject(failure);
        release();
      });
      const release = this.#retain(scope);
      const unsubscribe = scope.onCancel(() => call.cancel());
      const expireAfter = (ms: number, bytesBefore = channel.bytesRead): NodeJS.Timeout =>
        setTimeout(() => {
          if (channel.bytesRead - bytesBefore >= PROGRESS_BYTES_MIN) {
            timer = expireAfter(renewalMs);
          } else {
            reject(EtcdError.from(EtcdErrors.contextDeadlineExceeded));
            call.cancel();
          }
        }, ms);
      let timer = isRenewable ? expireAfter(scope.remainingMs) : undefined;
    });
  }

  serverStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    metadata: RequestMetadata,
    scope: CallScope,
  ): ClientReadableStream<Response> {
    const { encode } = method.requestType;
    const { decode } = method.responseType;
    const options = { deadline: scope.deadline };
    const stream = this.#channel.client.makeServerStreamRequest(
      method.path,
      encode,
      decode,
      request,
      this.#encode(metadata),
      options,
    );
    return this.#count(stream, scope);
  }

  bidiStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    metadata: RequestMetadata,
    scope: CallScope,
  ): ClientDuplexStream<Request, Response> {
    const { encode } = method.requestType;
    const { decode } = method.responseType;
    const stream = this.#channel.client.makeBidiStreamRequest(
      method.path,
      encode,
      decode,
      this.#encode(metadata),
      {
        deadline: scope.deadline,
      },
    );
    // grpc-js reports a proxy's error page only after both sides have ended the stream.
    stream.on("metadata", (headers: Metadata) => {
      if (!String(headers.get("content-type")[0]).startsWith("application/grpc")) stream.end();
    });
    return this.#count(stream, scope);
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

  close(): void {
    this.#isClosed = true;
    this.#channel.close();
    this.#hedge?.close();
    for (const channel of this.#exhausted) channel.close();
  }

  /** Closes after the last call. On a closed channel, the next keepalive ping would fail the calls that remain. */
  drain(): void {
    this.#isClosed = true;
    if (this.#calls === 0 || !this.isReady) this.close();
  }

  #count<Call extends EventEmitter>(call: Call, scope: CallScope): Call {
    return call.on("status", this.#retain(scope));
  }

  /** Counts a call. Returns a function to call when it has ended. */
  #retain(scope: CallScope): () => void {
    const channel = this.#channel;
    const sockets = scope.isBackground ? undefined : channel.sockets;
    sockets?.ref();
    this.#calls++;
    channel.openCalls++;
    channel.callsLeft--;
    return () => {
      sockets?.unref();
      channel.openCalls--;
      if (channel.callsLeft <= 0) this.#retire(channel);
      if (--this.#calls === 0 && this.#isClosed) this.close();
    };
  }

  /** To the listeners, this looks like the loss of the connection, so they check the server of the next one. */
  #retire(channel: Channel): void {
    if (channel === this.#channel && !this.#isClosed) {
      this.#exhausted.add(channel);
      this.#replaceChannel();
      this.#onChannelChange();
    }
    if (channel.openCalls === 0 && this.#exhausted.delete(channel)) channel.close();
  }

  #isSilent(): boolean {
    if (this.#hedges >= SILENCE_HEDGES_MAX) return false;
    return Math.min(this.#channel.silentMs, this.#hedge?.silentMs ?? Infinity) >= SILENCE_MS;
  }

  #encode({ token, hasLeader, canFailOver, clusterId, extra }: RequestMetadata): Metadata {
    const metadata = new this.#grpc.Metadata();
    metadata.set("client-api-version", API_VERSION);
    if (hasLeader === true) metadata.set("hasleader", "true");
    if (canFailOver === true) metadata.set(FAILOVER_METADATA, "true");
    if (clusterId !== undefined) metadata.set(CLUSTER_ID_METADATA, clusterId.toString(16));
    if (token !== undefined && token !== "") metadata.set("token", token);
    for (const [name, value] of Object.entries(extra ?? {})) metadata.set(name, value);
    return metadata;
  }

  async #probe(): Promise<EndpointFailure | undefined> {
    const { probeEndpoint } = await import("../diagnostics/probe-endpoint.ts");
    const { tls, certificates } = this.#options;
    const text = this.endpoint.isSecure ? certificates?.failure : undefined;
    const failure =
      text === undefined
        ? await probeEndpoint(this.endpoint, { ...tls, ...certificates?.current })
        : toFailure(this.endpoint, { reason: "other", text, isTransient: true });
    if (failure !== undefined && failure.text !== this.#loggedFailure) {
      this.#loggedFailure = failure.text;
      const fields = { target: this.endpoint.text, error: failure.text };
      this.#options.log?.("warn", "endpoint is unreachable", fields);
    }
    return failure;
  }

  #openChannel(): Channel {
    return new Channel(this.#grpc, this.endpoint, this.#options, () => this.#onChannelChange());
  }

  #replaceChannel(): void {
    const isStable = this.#channel.ageMs >= STABLE_MS;
    if (isStable) this.#reopenBackoff.reset();
    else if (!this.#wasStable) this.#reopenAt = performance.now() + this.#reopenBackoff.nextMs();
    this.#wasStable = isStable;
    const keepaliveTimeMs = this.#channel.nextKeepaliveMs;
    if (keepaliveTimeMs !== undefined) this.#options = { ...this.#options, keepaliveTimeMs };
    this.#channel = this.#openChannel();
  }

  #onChannelChange(): void {
    if (this.#channel.isClosed && !this.#isClosed) this.#replaceChannel();
    if (!this.isReady && this.#hedge?.isReady === true) {
      [this.#channel, this.#hedge] = [this.#hedge, this.#channel];
    }
    if (this.isReady) {
      this.#connectingSince = undefined;
      this.#hedge?.close();
      this.#hedge = undefined;
    }
    for (const listener of this.#listeners) {
      listener();
    }
  }
}

/** A health check has the cluster ID in its metadata, and other responses in their message. */
function findClusterId(headers: Metadata | undefined, response: unknown): unknown {
  const { header } = (response ?? {}) as { header?: ResponseHeader };
  return headers?.get(CLUSTER_ID_METADATA)[0] ?? header?.clusterId.toString(16);
}
