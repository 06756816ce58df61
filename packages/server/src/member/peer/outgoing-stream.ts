/**
 * Sends Raft messages to one URL of a peer over a long-lived connection, and redials when it breaks.
 *
 * Delivery is at most once, and in order within a connection. Messages that cannot be queued are dropped and
 * reported; Raft is responsible for retransmission.
 */
import type { ClientRequest, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import { OTHER_CLUSTER_ERROR, type PeerLink } from "@kvorum/proto";
import type { Clock, Random, Timer } from "../../base/env/env.ts";
import { LOCAL_BUILD } from "../../base/lib/capabilities.ts";
import { errorCode, toError } from "../../base/lib/error-code.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Message } from "../../consensus/raft/messages.ts";
import type { Dialer } from "./dialer.ts";
import { FrameWriter, LINK_ACK, LINK_HEARTBEAT, LINK_PROBE } from "./framing.ts";
import { clusterHeaders, isOtherCluster, parseHex, type PeerIdentity } from "./identity.ts";
import { callPeer } from "./peer-client.ts";
import { isGatewayError } from "./peer-error.ts";
import {
  HEADERS,
  LINK_HEARTBEAT_INTERVAL_MS,
  PATHS,
  STATUS_MISMATCH,
  STATUS_NO_CALLBACK,
  STATUS_REMOVED,
  STATUS_TOO_OLD,
  STREAM_BUFFERED_BYTES_MAX,
  STREAM_PROTOCOL,
} from "./protocol.ts";
import { IdleDetector, isRecent } from "./idle-detector.ts";
import { beginResponse, ResponsePair } from "./response-pair.ts";
import { StreamCalls } from "./stream-calls.ts";
import type { Traffic } from "./traffic.ts";

const REDIAL_DELAY_MS = 100;
/** A rejection persists until the configuration changes, so redial less often after one. */
const REJECTED_REDIAL_DELAY_MS = 1_000;
const PERMANENT_STATUSES: ReadonlySet<number> = new Set([
  STATUS_REMOVED,
  STATUS_MISMATCH,
  STATUS_TOO_OLD,
]);

/** The settings that the links to all peers share. */
export interface LinkSettings {
  readonly dialer: Dialer;
  readonly identity: PeerIdentity;
  /** This member's peer URLs, in case the peer does not know this member yet. */
  readonly localUrls: readonly string[];
  /** Our `--leader-priority`. Defaults to 0. */
  readonly leaderPriority?: number;
  /** Timeout for requests to a peer, other than snapshot uploads. */
  readonly requestTimeoutMs: number;
  /** How long to wait for a peer to accept a stream. */
  readonly dialTimeoutMs: number;
  /** The stream is considered dead if nothing is received for this long. */
  readonly streamIdleTimeoutMs: number;
}

export interface OutgoingStreamOptions extends LinkSettings {
  readonly hasMoved: () => boolean;
  readonly peerId: bigint;
  readonly traffic: Traffic;
  readonly clock: Clock;
  readonly random: Random;
  /** Called once per outage, when the connection breaks or cannot be established. */
  readonly onDown: (reason: string) => void;
  readonly onUp: () => void;
  /** Called when the peer acknowledges a heartbeat. */
  readonly onConfirmed: () => void;
  /** True while the peer is reached at another URL, so that redialing this one is not urgent. */
  readonly isSpare: () => boolean;
  /** Called when a connection ends after the peer has stopped acknowledging its heartbeats. */
  readonly onUnconfirmed?: () => void;
  /** Called for each dial that fails or is rejected. */
  readonly onDialFailed: () => void;
  /** Called when the peer reports that this member was removed from the cluster. */
  readonly onRemoved: () => void;
  /** Called with the peer's cluster id if the peer belongs to a different cluster. */
  readonly onClusterMismatch: (clusterId: bigint) => void;
}

export type LinkFailure = Required<Pick<PeerLink, "error" | "errorKind">> &
  Pick<PeerLink, "uncertifiedURL">;

function networkFailure(error: string): LinkFailure {
  return { error, errorKind: "network" };
}

/**
 * A member rejects a client certificate by closing the connection after the handshake, so a reset counts as a TLS
 * failure too.
 */
function dialFailure(error: Error, socket: Socket | null, url: string): LinkFailure {
  const code = errorCode(error) ?? "";
  const isTls =
    /^ERR_(?:SSL|TLS|OSSL)_|^EPROTO$/.test(code) ||
    (socket instanceof TLSSocket && (Boolean(socket.authorizationError) || code === "ECONNRESET"));
  return {
    error: error.message,
    errorKind: isTls ? "tls" : "network",
    ...(code === "ERR_TLS_CERT_ALTNAME_INVALID" && { uncertifiedURL: url }),
  };
}

/** A member that is still starting knows no cluster ID. */
function isFromMember({ headers }: IncomingMessage): boolean {
  return HEADERS.clusterId in headers || HEADERS.version in headers;
}

function toFailure(response: IncomingMessage): LinkFailure {
  if (isFromMember(response)) return { error: rejectionReason(response), errorKind: "refused" };
  const { statusCode = 0 } = response;
  const error = `peer rejected the stream with status ${statusCode}`;
  return { error, errorKind: isGatewayError(statusCode) ? "network" : "refused" };
}

function rejectionReason({ statusCode, headers }: IncomingMessage): string {
  if (statusCode === STATUS_NO_CALLBACK) {
    return "a proxy does not pass the upgrade, and the peer cannot reach this member's peer URLs to call back";
  }
  if (statusCode !== STATUS_TOO_OLD) return `peer rejected the stream with status ${statusCode}`;
  const missing = headers[HEADERS.missingCapabilities];
  if (missing) {
    return `this member's build lacks ${String(missing)}, which its cluster needs: upgrade it`;
  }
  const requiredVersion = String(headers[HEADERS.neededVersion]);
  return `this member runs Kvorum ${KVORUM_VERSION}, but its cluster needs ${requiredVersion} or newer: upgrade it`;
}

export class OutgoingStream {
  readonly #options: OutgoingStreamOptions;
  readonly #frames = new FrameWriter();
  readonly #url: string;
  #dialRequest: ClientRequest | undefined;
  /** The token of the current dial, and the response to the peer's callback once it has arrived. */
  #callback: { readonly token: string; response?: ServerResponse } | undefined;
  /** Set when a proxy rejects the upgrade, until a dial fails without it too. */
  #omitsUpgrade = false;
  #socket: Duplex | undefined;
  #calls: StreamCalls | undefined;
  #timer: Timer | undefined;
  /** When the oldest unacknowledged heartbeat was sent. */
  #heartbeatSentMs: number | undefined;
  #idle: IdleDetector | undefined;
  /**
   * True if our cluster's origin id has been sent to the peer. The id may become known only after the stream
   * was opened.
   */
  #isOriginSent = false;
  /** When the peer last accepted the stream or acknowledged a heartbeat. */
  #confirmedMs = 0;
  /** Why there is no connection. */
  #failure = networkFailure("not connected yet");
  #probingSinceMs: number | undefined;
  #isDown = false;
  #hasDialFailed = false;
  #isClosed = false;

  constructor(url: string, options: OutgoingStreamOptions) {
    this.#url = url;
    this.#options = options;
    this.#dial();
  }

  /** Why messages do not reach the peer; undefined if the peer has recently confirmed that they do. */
  get failure(): LinkFailure | undefined {
    if (this.#socket === undefined) return this.#failure;
    return isRecent(this.#options.clock, this.#confirmedMs)
      ? undefined
      : networkFailure("no response");
  }

  /** Undefined if there is no connection. */
  get calls(): StreamCalls | undefined {
    return this.#isWritable ? this.#calls : undefined;
  }

  get isConnected(): boolean {
    return this.#socket !== undefined;
  }

  get queuedBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  /** True if a dial has failed since the last connection. */
  get hasDialFailed(): boolean {
    return this.#hasDialFailed;
  }

  /** See `Transport.roundTripMs`. */
  get roundTripMs(): number {
    const { clock, traffic } = this.#options;
    return Math.max(
      traffic.roundTripMs.last,
      clock.monotonicMs() - (this.#heartbeatSentMs ?? Infinity),
    );
  }

  /** Set from `probe` until the peer acknowledges a probe. */
  get probingSinceMs(): number | undefined {
    return this.#probingSinceMs;
  }

  /** Starts the next connections with full-sized packets, because a handshake proves only that small ones arrive. */
  probe(): void {
    this.#probingSinceMs ??= this.#options.clock.monotonicMs();
  }

  reconnect(): void {
    this.#dialRequest?.destroy(new Error("peer URLs changed"));
    this.#socket?.destroy();
  }

  /** Returns the size of the messages, or undefined if there is no connection or the send buffer is full. */
  send(messages: readonly Message[]): number | undefined {
    return this.#isWritable ? this.#frames.write(messages, this.#socket!) : undefined;
  }

  /** Takes over the response to the peer's callback. Returns false if `token` is not that of the current dial. */
  acceptCallback(token: string, response: ServerResponse): boolean {
    const callback = this.#callback;
    if (callback?.token !== token || callback.response !== undefined) return false;
    callback.response = response;
    beginResponse(response);
    return true;
  }

  /** Stops dialing and heartbeats, but leaves the connection open for the messages and calls in flight. */
  drain(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#dialRequest?.destroy();
  }

  close(): void {
    this.drain();
    this.#socket?.destroy();
  }

  /** A socket that the peer has ended discards writes until it closes. */
  get #isWritable(): boolean {
    return this.#socket?.writable === true && this.queuedBytes <= STREAM_BUFFERED_BYTES_MAX;
  }

  #dial(): void {
    if (this.#isClosed) return;
    try {
      this.#request();
    } catch (error) {
      // The member list can hold a URL that cannot be parsed. The timer keeps callbacks out of the constructor.
      const failure = networkFailure(toError(error).message);
      this.#timer = this.#options.clock.setTimer(0, () =>
        this.#onDialFailed(failure, REJECTED_REDIAL_DELAY_MS),
      );
    }
  }

  #request(): void {
    const token = Buffer.from(this.#options.random.bytes(16)).toString("hex");
    const { dialer, identity, peerId, localUrls, hasMoved, leaderPriority = 0 } = this.#options;
    const dial = dialer.request(this.#url, PATHS.stream, {
      agent: false,
      timeout: this.#options.dialTimeoutMs,
      headers: {
        ...(!this.#omitsUpgrade && { connection: "Upgrade", upgrade: STREAM_PROTOCOL }),
        [HEADERS.callbackToken]: token,
        ...clusterHeaders(identity),
        [HEADERS.from]: formatId(identity.memberId),
        [HEADERS.to]: formatId(peerId),
        [HEADERS.version]: KVORUM_VERSION,
        [HEADERS.capabilities]: LOCAL_BUILD.capabilities.join(),
        [HEADERS.leaderPriority]: String(leaderPriority),
        [HEADERS.peerUrls]: localUrls.join(","),
        ...(hasMoved() && { [HEADERS.moved]: "true" }),
      },
    });
    this.#dialRequest = dial;
    this.#callback = { token };
    this.#isOriginSent = identity.originId?.() !== undefined;
    dial.once("upgrade", (_response, socket: Socket) => {
      socket.setNoDelay(true).setTimeout(0);
      this.#attach(socket);
    });
    dial.once("response", (response) => this.#onResponse(response));
    dial.once("timeout", () => dial.destroy(new Error("dial timed out")));
    dial.on("error", (error) => {
      // The connection may also break after the response.
      if (this.#dialRequest === dial)
        this.#onDialFailed(dialFailure(error, dial.socket, this.#url));
    });
    dial.end();
  }

  #onResponse(response: IncomingMessage): void {
    const outgoing = this.#callback?.response;
    if (response.statusCode === 200 && outgoing !== undefined) {
      return this.#attach(new ResponsePair(response, outgoing));
    }
    response.destroy();
    if (isFromMember(response) || this.#omitsUpgrade || this.#isClosed) {
      return this.#onRejected(response);
    }
    // This says nothing about the peer yet, so it is not reported.
    this.#omitsUpgrade = true;
    this.#endDial();
    this.#request();
  }

  #endDial(): void {
    this.#callback?.response?.destroy();
    this.#callback = this.#dialRequest = undefined;
  }

  #onRejected(response: IncomingMessage): void {
    const { identity, onRemoved, onClusterMismatch } = this.#options;
    const clusterId = parseHex(response.headers[HEADERS.clusterId]);
    const { statusCode = 0 } = response;
    const isMismatch = clusterId !== undefined && isOtherCluster(response.headers, identity);
    if (isMismatch) onClusterMismatch(clusterId);
    // A wrong URL can point to any server, so trust a removal notice only from our own cluster.
    else if (clusterId !== undefined && statusCode === STATUS_REMOVED) onRemoved();
    const isPermanent = PERMANENT_STATUSES.has(statusCode);
    this.#onDialFailed(
      isMismatch ? { error: OTHER_CLUSTER_ERROR, errorKind: "otherCluster" } : toFailure(response),
      isPermanent ? REJECTED_REDIAL_DELAY_MS : REDIAL_DELAY_MS,
    );
  }

  #attach(socket: Duplex): void {
    this.#callback = this.#dialRequest = undefined;
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const { clock, streamIdleTimeoutMs, requestTimeoutMs, traffic } = this.#options;
    this.#socket = socket;
    this.#calls = new StreamCalls(socket, clock, requestTimeoutMs);
    this.#idle = new IdleDetector(clock, streamIdleTimeoutMs);
    const connectedMs = clock.monotonicMs();
    this.#confirmedMs = connectedMs;
    this.#isDown = false;
    this.#hasDialFailed = false;
    traffic.streams += 1;
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("error", () => socket.destroy());
    // Otherwise the socket would stay open until its pending writes complete, which they may never do.
    socket.once("end", () => socket.destroy());
    socket.once("close", () => {
      this.#socket = undefined;
      this.#heartbeatSentMs = undefined;
      traffic.streams -= 1;
      if (traffic.streams === 0) traffic.disconnects += 1;
      this.#timer?.cancel();
      const isConfirmed = isRecent(clock, this.#confirmedMs);
      if (!isConfirmed) this.#options.onUnconfirmed?.();
      const reason = isConfirmed ? "connection closed" : "no response";
      // The next dial shows whether the peer is down, so it waits only if the connection was short-lived.
      const delayMs = Math.max(0, connectedMs + REDIAL_DELAY_MS - clock.monotonicMs());
      this.#redial(networkFailure(reason), delayMs);
    });
    if (this.#probingSinceMs !== undefined) {
      this.#heartbeatSentMs = connectedMs;
      socket.write(LINK_PROBE);
    }
    this.#options.onUp();
    this.#scheduleHeartbeat();
  }

  #onData(chunk: Buffer): void {
    this.#idle?.reset();
    try {
      this.#calls?.receive(chunk);
    } catch {
      this.#socket?.destroy();
    }
    if (this.#heartbeatSentMs === undefined || !chunk.includes(LINK_ACK)) return;
    const { clock, traffic } = this.#options;
    this.#confirmedMs = clock.monotonicMs();
    traffic.recordRoundTrip(this.#confirmedMs - this.#heartbeatSentMs);
    this.#heartbeatSentMs = this.#probingSinceMs = undefined;
    this.#options.onConfirmed();
  }

  /**
   * Sends our cluster's origin id if it became known after the stream was opened. A peer from a different
   * cluster rejects the request, and the stream is then closed.
   */
  #sendOrigin(): void {
    const { dialer, identity, peerId: to } = this.#options;
    if (this.#isOriginSent || identity.originId?.() === undefined) return;
    this.#isOriginSent = true;
    const socket = this.#socket;
    const call = { dialer, identity, to, method: "GET", path: PATHS.version } as const;
    callPeer(this.#url, { ...call, timeoutMs: this.#options.dialTimeoutMs }).then(
      ({ status }) => {
        if (status === STATUS_MISMATCH) socket?.destroy();
      },
      () => {
        this.#isOriginSent = false;
      },
    );
  }

  #scheduleHeartbeat(): void {
    const { clock } = this.#options;
    this.#timer = clock.setTimer(LINK_HEARTBEAT_INTERVAL_MS, () => {
      if (this.#idle?.hasTimedOut() === true) this.#socket?.destroy();
      this.#heartbeatSentMs ??= clock.monotonicMs();
      if (this.#socket?.writable === true) this.#socket.write(LINK_HEARTBEAT);
      this.#sendOrigin();
      this.#scheduleHeartbeat();
    });
  }

  #onDialFailed(failure: LinkFailure, delayMs = REDIAL_DELAY_MS): void {
    this.#omitsUpgrade = false;
    this.#redial(failure, this.#options.isSpare() ? REJECTED_REDIAL_DELAY_MS : delayMs);
    if (this.#isClosed) return;
    this.#hasDialFailed = true;
    this.#options.onDialFailed();
  }

  #redial(failure: LinkFailure, delayMs: number): void {
    this.#endDial();
    if (this.#isClosed) return;
    this.#failure = failure;
    if (!this.#isDown) {
      this.#isDown = true;
      this.#options.onDown(failure.error);
    }
    this.#timer?.cancel();
    this.#timer = this.#options.clock.setTimer(delayMs, () => this.#dial());
  }
}
