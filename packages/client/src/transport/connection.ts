/** The gRPC channel to one endpoint, with its connectivity state and the reason for its last failure. */
import { isIP, type Socket } from "node:net";
import { type ConnectionOptions, createSecureContext } from "node:tls";
import type {
  ChannelCredentials,
  Client,
  ClientDuplexStream,
  ClientReadableStream,
  Metadata,
} from "@grpc/grpc-js";
import {
  CLUSTER_ID_METADATA,
  EtcdError,
  EtcdErrors,
  FAILOVER_METADATA,
  GrpcCode,
  type MethodDefinition,
} from "@kvorum/proto";
import { type EndpointFailure, NO_RESPONSE, toFailure } from "../diagnostics/errors.ts";
import { parseAddress, type Endpoint } from "../net/endpoint.ts";
import { proxyFor } from "../net/proxy.ts";
import { type TlsOptions, verifyHost } from "../net/verify-host.ts";
import { type CallScope, TIMER_MS_MAX } from "./call-scope.ts";
import type { GrpcJs } from "./grpc-js.ts";
import type { TransportOptions } from "./options.ts";
import { readStream } from "./read-stream.ts";
import { toEtcdError } from "./to-etcd-error.ts";

const API_VERSION = "3.7";
const KEEPALIVE_MS_MIN = 10_000;
const KEEPALIVE_MS = 30_000;
const KEEPALIVE_TIMEOUT_MS = 10_000;
const SEND_BYTES_MAX = 2 * 1024 * 1024;
const RECONNECT_INITIAL_MS = 50;
const RECONNECT_MS_MAX = 1000;
/** How long a diagnosis is cached. */
const FAILURE_CACHE_MS = 1000;
/** Pings and probes add up to less than this. */
const PROGRESS_BYTES_MIN = 32 * 1024;

export interface RequestMetadata {
  readonly token?: string | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly canFailOver?: boolean | undefined;
  readonly clusterId?: bigint | undefined;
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
  readonly #client: Client;
  readonly #options: TransportOptions;
  readonly #listeners = new Set<() => void>();
  #failure: Promise<EndpointFailure | undefined> | undefined;
  #failureAt = 0;
  #connectingSince: number | undefined;
  #loggedFailure = "";
  #isClosed = false;
  #socket: Socket | undefined;

  constructor(grpc: GrpcJs, endpoint: Endpoint, options: TransportOptions) {
    this.endpoint = endpoint;
    this.#grpc = grpc;
    this.#options = options;
    const credentials = endpoint.isSecure
      ? tlsCredentials(grpc, options.tls ?? {})
      : grpc.credentials.createInsecure();
    onSocket(credentials, (socket) => (this.#socket = socket));
    const route = resolveRoute(endpoint);
    const settings = { ...route.channelOptions, ...channelOptions(endpoint, options) };
    this.#client = new grpc.Client(route.target, credentials, settings);
    this.#watchState();
  }

  get isReady(): boolean {
    return this.#state() === this.#grpc.connectivityState.READY;
  }

  get hasFailed(): boolean {
    return this.#state() === this.#grpc.connectivityState.TRANSIENT_FAILURE;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The bytes received on the current socket, which show progress within a large response. */
  get bytesRead(): number {
    return this.#socket?.bytesRead ?? 0;
  }

  /** The time since the first call of `connect` after the connection was last ready. */
  get connectingMs(): number {
    return this.#connectingSince === undefined ? 0 : performance.now() - this.#connectingSince;
  }

  connect(): void {
    if (!this.isReady) this.#connectingSince ??= performance.now();
    if (!this.#isClosed) this.#client.getChannel().getConnectivityState(true);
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
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        method.path,
        method.requestType.encode,
        method.responseType.decode,
        request,
        this.#encode(metadata),
        { deadline: isRenewable ? Infinity : scope.deadline },
        (error, response) => {
          clearTimeout(timer);
          unsubscribe();
          if (error === null) {
            resolve(response as Response);
          } else {
            reject(toEtcdError(error));
          }
        },
      );
      if (onHeaders !== undefined) call.on("metadata", onHeaders);
      const unsubscribe = scope.onAbort(() => call.cancel());
      const expireAfter = (ms: number, bytesBefore = this.bytesRead): NodeJS.Timeout =>
        setTimeout(() => {
          if (this.bytesRead - bytesBefore >= PROGRESS_BYTES_MIN) {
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
    return this.#client.makeServerStreamRequest(
      method.path,
      encode,
      decode,
      request,
      this.#encode(metadata),
      options,
    );
  }

  bidiStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    metadata: RequestMetadata,
    scope: CallScope,
  ): ClientDuplexStream<Request, Response> {
    const { encode } = method.requestType;
    const { decode } = method.responseType;
    return this.#client.makeBidiStreamRequest(method.path, encode, decode, this.#encode(metadata), {
      deadline: scope.deadline,
    });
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
    this.#client.close();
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
    const failure = await probeEndpoint(this.endpoint, this.#options.tls);
    if (failure !== undefined && failure.text !== this.#loggedFailure) {
      this.#loggedFailure = failure.text;
      const fields = { target: this.endpoint.text, error: failure.text };
      this.#options.log?.("warn", "endpoint is unreachable", fields);
    }
    return failure;
  }

  #state(): number {
    return this.#isClosed
      ? this.#grpc.connectivityState.SHUTDOWN
      : this.#client.getChannel().getConnectivityState(false);
  }

  #watchState(): void {
    this.#client.getChannel().watchConnectivityState(this.#state(), Infinity, () => {
      if (this.isReady) this.#connectingSince = undefined;
      for (const listener of this.#listeners) {
        listener();
      }
      if (!this.#isClosed) this.#watchState();
    });
  }
}

function channelOptions(
  endpoint: Endpoint,
  options: TransportOptions,
): Record<string, string | number> {
  const settings: Record<string, string | number> = {
    "grpc.max_receive_message_length": options.maxRecvBytes ?? -1,
    "grpc.max_send_message_length": options.maxSendBytes ?? SEND_BYTES_MAX,
    "grpc.initial_reconnect_backoff_ms": RECONNECT_INITIAL_MS,
    "grpc.max_reconnect_backoff_ms": RECONNECT_MS_MAX,
    "grpc.service_config_disable_resolution": 1,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_http_proxy": 0,
    "grpc.enable_channelz": 0,
    // The default of 64 KiB per round trip limits the throughput of snapshots and large ranges on a busy member
    // or a high-latency link.
    "grpc-node.flow_control_window": options.receiveWindowBytes ?? 4 * 1024 * 1024,
  };
  const { keepaliveTimeMs = KEEPALIVE_MS, keepaliveTimeoutMs = KEEPALIVE_TIMEOUT_MS } = options;
  if (keepaliveTimeMs > 0) {
    settings["grpc.keepalive_time_ms"] = Math.max(keepaliveTimeMs, KEEPALIVE_MS_MIN);
    settings["grpc.keepalive_timeout_ms"] = keepaliveTimeoutMs;
  }
  const serverName = options.tls?.serverName ?? endpoint.serverName;
  if (endpoint.isSecure && serverName !== undefined) {
    settings["grpc.ssl_target_name_override"] = serverName;
    settings["grpc.default_authority"] = serverName;
  }
  return settings;
}

interface Route {
  readonly target: string;
  readonly channelOptions: Readonly<Record<string, string>>;
}

/** Routes grpc-js to the endpoint directly or through a proxy. */
function resolveRoute(endpoint: Endpoint): Route {
  const { target } = endpoint;
  const address = parseAddress(endpoint);
  const proxy =
    address === undefined || "path" in address ? undefined : proxyFor(address.host, address.port);
  if (proxy === undefined) return { target, channelOptions: {} };
  const { host, port, credentials } = proxy;
  return {
    target: `dns:${isIP(host) === 6 ? `[${host}]` : host}:${port}`,
    channelOptions: {
      "grpc.http_connect_target": target,
      "grpc.default_authority": target.slice("dns:".length),
      ...(credentials !== "" && { "grpc.http_connect_creds": credentials }),
    },
  };
}

function tlsCredentials(grpc: GrpcJs, tls: TlsOptions): ChannelCredentials {
  const { ca = null, key = null, cert = null } = tls;
  const verify =
    tls.insecureSkipVerify === true
      ? { rejectUnauthorized: false }
      : { checkServerIdentity: verifyHost };
  // Go trusts an intermediate CA without its root, and an invitation pins one. Node.js needs this option for that.
  const options = { ca: tls.ca, key: tls.key, cert: tls.cert, allowPartialTrustChain: true };
  // `createSsl` finds the default CAs, and rejects half of a key pair.
  const credentials =
    ca === null || (key === null) !== (cert === null)
      ? grpc.credentials.createSsl(ca, key, cert, verify)
      : grpc.credentials.createFromSecureContext(createSecureContext(options), verify);
  omitAddressFromSni(credentials);
  return credentials;
}

/**
 * grpc-js always sends the host as the TLS server name (SNI). RFC 6066 forbids IP addresses there, and Node.js 26
 * throws on them. Without a server name, the certificate is still verified against the address.
 */
function omitAddressFromSni(credentials: ChannelCredentials): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const { connectionOptions: options } = connector as { connectionOptions?: ConnectionOptions };
    if (options?.servername !== undefined && isIP(options.servername) !== 0) {
      options.servername = "";
    }
    return connector;
  };
}

/** grpc-js does not expose its sockets, but passes each one through the credentials. */
function onSocket(credentials: ChannelCredentials, listener: (socket: Socket) => void): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const connect = connector.connect.bind(connector);
    connector.connect = (socket) => {
      listener(socket);
      return connect(socket);
    };
    return connector;
  };
}
