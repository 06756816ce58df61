/**
 * A grpc-js channel that is limited to one HTTP/2 connection. grpc-js would reconnect and move calls to the new
 * connection, which may lead to another server than the one that the caller has checked.
 */
import { isIP, type Socket } from "node:net";
import type { ChannelCredentials, ChannelOptions, Client } from "@grpc/grpc-js";
import { CLUSTER_ID_METADATA, GrpcCode, LOG_POSITION_METADATA } from "@kvorum/proto";
import { channels, type ConnectionMessage } from "../diagnostics/channels.ts";
import { parseAddress, type Endpoint } from "../net/endpoint.ts";
import { proxyFor } from "../net/proxy.ts";
import { TIMER_MS_MAX } from "./call-scope.ts";
import { EarlyQuery, findSession } from "./early-query.ts";
import type { GrpcJs } from "./grpc-js.ts";
import { LogPosition } from "./log-position.ts";
import { neverIndexWriteIds } from "./never-index.ts";
import type { TransportOptions } from "./options.ts";
import { rotateTarget, type Rotation } from "./rotating-resolver.ts";
import { SocketRefs } from "./socket-refs.ts";
import { tlsCredentials } from "./tls-credentials.ts";

export const API_VERSION = "3.7";

const KEEPALIVE_MS_MIN = 10_000;
const KEEPALIVE_MS = 30_000;
const KEEPALIVE_TIMEOUT_MS = 10_000;
const SEND_BYTES_MAX = 2 * 1024 * 1024;
const RECONNECT_INITIAL_MS = 50;
const RECONNECT_MS_MAX = 1000;

let lastId = 0;

interface Handshake {
  readonly startedAt: number;
  /** The socket that carries HTTP/2, which differs from the TCP socket with TLS. */
  secured?: Socket;
  query?: EarlyQuery;
}

export interface DialOptions extends TransportOptions {
  /** Default: the addresses of a name are tried in the order of the system's resolver. */
  readonly rotation?: Rotation | undefined;
}

export class Channel {
  readonly client: Client;
  readonly position: LogPosition = new LogPosition();
  readonly sockets: SocketRefs = new SocketRefs();
  /** The duration of the TLS and HTTP/2 handshakes, which take at least one round trip. */
  handshakeMs = 0;
  lacksHealthService = false;
  openCalls = 0;
  /**
   * A connection has 2^30 stream IDs, and grpc-js fails every call after the last one. Half of them are left for its
   * own retries.
   */
  callsLeft: number = 2 ** 29;
  /** The ping interval for later channels, if the server has ended this one because of too many pings. */
  nextKeepaliveMs: number | undefined;
  readonly #options: TransportOptions;
  readonly #authority: string;
  readonly #id = ++lastId;
  readonly #endpoint: string;
  #query: EarlyQuery | undefined;
  readonly #grpc: GrpcJs;
  /** Sockets in their TLS or HTTP/2 handshake, which grpc-js leaves open when it closes a channel. */
  readonly #handshaking = new Map<Socket, Handshake>();
  #socket: Socket | undefined;
  #readyAt: number | undefined;
  #acceptedAt = 0;
  #isClosed = false;

  constructor(grpc: GrpcJs, endpoint: Endpoint, options: DialOptions, onChange: () => void) {
    this.#grpc = grpc;
    this.#options = options;
    this.#endpoint = endpoint.text;
    const credentials = endpoint.isSecure
      ? tlsCredentials(grpc, options, this.position)
      : grpc.credentials.createInsecure();
    onSocket(credentials, (socket) => this.#addSocket(socket));
    const route = resolveRoute(grpc, endpoint, options.rotation);
    const settings = { ...route.channelOptions, ...channelOptions(endpoint, options) };
    const host = /^dns:(.*)/.exec(endpoint.target)?.[1] ?? "localhost";
    this.#authority = String(settings["grpc.default_authority"] ?? host);
    this.client = new grpc.Client(route.target, credentials, settings);
    this.#watchState(onChange);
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

  /** The time since the channel became ready, or 0. */
  get ageMs(): number {
    return this.#readyAt === undefined ? 0 : performance.now() - this.#readyAt;
  }

  get bytesRead(): number {
    return this.#socket?.bytesRead ?? 0;
  }

  get remoteAddress(): string | undefined {
    return this.#socket?.remoteAddress;
  }

  /** The time for which a server that accepted the TCP connection has sent nothing at all, or 0. */
  get silentMs(): number {
    const isSilent = this.#socket?.destroyed === false && this.bytesRead === 0;
    return isSilent ? performance.now() - this.#acceptedAt : 0;
  }

  connect(): void {
    this.client.getChannel().getConnectivityState(true);
  }

  /** Calls that have started may finish. */
  close(): void {
    if (!this.isReady) for (const socket of this.#handshaking.keys()) socket.destroy();
    this.#query?.cancel();
    const wasOpen = this.#readyAt !== undefined && !this.#isClosed;
    this.#isClosed = true;
    this.client.close();
    if (wasOpen) this.#publish("closed");
  }

  #publish(state: ConnectionMessage["state"]): void {
    channels.connection.publish({ id: this.#id, endpoint: this.#endpoint, state });
  }

  #addSocket(socket: Socket): (secured: Socket) => void {
    // On an error, grpc-js destroys the socket.
    if (this.#isClosed) throw new Error("the channel is closed");
    if (this.#readyAt !== undefined) throw new Error("the channel has a connection");
    this.#socket = socket;
    this.sockets.add(socket);
    this.#acceptedAt = performance.now();
    const handshake: Handshake = { startedAt: performance.now() };
    this.#handshaking.set(socket, handshake);
    socket.once("close", () => this.#handshaking.delete(socket));
    return (secured) => {
      handshake.secured = secured;
      this.sockets.add(secured);
      if (this.#options.expectsWrites?.() !== true) return;
      // grpc-js creates the session in a later microtask.
      setImmediate(() => {
        const session = this.#handshaking.has(socket) ? findSession(secured) : undefined;
        if (session === undefined || session.destroyed || session.closed) return;
        handshake.query = new EarlyQuery(session, this.#authority, API_VERSION);
      });
    };
  }

  #onReady(): void {
    this.#readyAt = performance.now();
    this.#publish("connected");
    const sockets = [...this.#handshaking.keys()];
    // grpc-js leaves the socket to a frozen address open when another address of the name responds.
    this.#socket = sockets.find(({ bytesRead }) => bytesRead > 0) ?? this.#socket;
    for (const socket of sockets) {
      if (socket !== this.#socket && socket.bytesRead === 0) socket.destroy();
    }
    const handshakes = [...this.#handshaking.values()].filter(({ secured }) => secured);
    this.#handshaking.clear();
    const [first, second] = handshakes;
    this.handshakeMs = this.#readyAt - (first?.startedAt ?? this.#readyAt);
    if (first?.secured === undefined || second !== undefined) {
      // grpc-js has raced several addresses, and does not tell which one it uses.
      for (const { query } of handshakes) query?.cancel();
      return;
    }
    neverIndexWriteIds(findSession(first.secured));
    this.#query = first.query;
    const query = first.query?.response.then((headers) => {
      this.lacksHealthService ||= Number(headers?.["grpc-status"]) === GrpcCode.Unimplemented;
      if (headers)
        this.position.update(headers[LOG_POSITION_METADATA], headers[CLUSTER_ID_METADATA]);
      return undefined;
    });
    if (query !== undefined) void this.position.share(query);
    findSession(first.secured)?.prependListener("goaway", (_code, _stream, reason?: Buffer) => {
      if (reason?.toString() !== "too_many_pings") return;
      const { keepaliveTimeMs = KEEPALIVE_MS } = this.#options;
      this.nextKeepaliveMs = 2 * Math.max(keepaliveTimeMs, KEEPALIVE_MS_MIN);
    });
  }

  #state(): number {
    return this.#isClosed
      ? this.#grpc.connectivityState.SHUTDOWN
      : this.client.getChannel().getConnectivityState(false);
  }

  #watchState(onChange: () => void): void {
    this.client.getChannel().watchConnectivityState(this.#state(), Infinity, () => {
      if (this.isReady) {
        if (this.#readyAt === undefined) this.#onReady();
      } else if (this.#readyAt !== undefined && !this.#isClosed) {
        this.#isClosed = true;
        // grpc-js is in the middle of a state change, whose remaining steps would reopen a closed channel.
        setImmediate(() => this.close());
        this.#publish("lost");
      } else if (this.hasFailed) this.#publish("failed");
      onChange();
      if (!this.#isClosed) this.#watchState(onChange);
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
    const intervalMs = Math.max(keepaliveTimeMs, KEEPALIVE_MS_MIN);
    settings["grpc.keepalive_time_ms"] = Math.min(intervalMs, TIMER_MS_MAX);
    settings["grpc.keepalive_timeout_ms"] = Math.min(keepaliveTimeoutMs, TIMER_MS_MAX);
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
  readonly channelOptions: ChannelOptions;
}

/** Routes grpc-js to the endpoint directly or through a proxy. */
function resolveRoute(grpc: GrpcJs, endpoint: Endpoint, rotation: Rotation | undefined): Route {
  const { target } = endpoint;
  const address = parseAddress(endpoint);
  const direct = { target, channelOptions: {} };
  if (address === undefined || "path" in address) return direct;
  const proxy = proxyFor(address.host, address.port);
  if (proxy === undefined) return rotation ? rotateTarget(grpc, target, rotation) : direct;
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

/** grpc-js does not expose its sockets, but passes each one through the credentials. */
function onSocket(
  credentials: ChannelCredentials,
  listener: (socket: Socket) => (secured: Socket) => void,
): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const connect = connector.connect.bind(connector);
    connector.connect = async (socket) => {
      const onSecured = listener(socket);
      const result = await connect(socket);
      onSecured(result.socket);
      return result;
    };
    return connector;
  };
}
