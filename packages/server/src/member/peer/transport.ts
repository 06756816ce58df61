/** The Raft transport: maintains one `Peer` per remote member and routes messages to it. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { PeerLink, RejectedMember } from "@kvorum/proto";
import type { Clock, Env } from "../../base/env/env.ts";
import type { Build } from "../../base/lib/capabilities.ts";
import type { LinkFault, PeerHandler, PeerRequests, Transport } from "../interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import { encodeMessage } from "../../consensus/raft/codec.ts";
import type { MetricFamily } from "../../base/metrics/metric-family.ts";
import type { Message, NodeId } from "../../consensus/raft/messages.ts";
import { frameHeader } from "./framing.ts";
import { isRecent } from "./idle-detector.ts";
import type { LinkSettings } from "./outgoing-stream.ts";
import { type LogRequirements, PeerBuilds } from "./peer-builds.ts";
import { uploadToPeer } from "./peer-client.ts";
import { bodyOrThrow } from "./peer-error.ts";
import { Peer } from "./peer.ts";
import { PATHS } from "./protocol.ts";
import type { ReachedUrls } from "../../store/membership/reached-urls.ts";
import { callBack, type PeerStream, ResponsePair } from "./response-pair.ts";
import { SilentStreamDetector } from "./silent-stream-detector.ts";
import { type PeerTraffic, trafficMetrics } from "./traffic.ts";

/** Maximum number of connected members that are not in the local membership yet. Normally there is at most one. */
const UNKNOWN_PEERS_MAX = 8;
/** A snapshot upload that makes no progress for this long has failed. */
const SNAPSHOT_IDLE_TIMEOUT_MS = 30_000;
/** A silent stream is noticed well before it is closed, which leaves time for an election. */
const SILENCE_SHARE_OF_IDLE_TIMEOUT = 0.6;

export interface PeerTransportOptions extends LinkSettings {
  readonly env: Pick<Env, "clock" | "log" | "random">;
  /** Without it, a restart forgets the former URLs of peers. */
  readonly reached?: ReachedUrls | undefined;
  readonly receiver: Pick<PeerHandler, "reportUnreachable" | "reportDown"> & LogRequirements;
  /** Called when a peer reports that this member was removed from the cluster. */
  readonly onRemoved: (reporter: NodeId) => void;
  /** Called when a member of a different cluster responds at the URL of peer `id`. */
  readonly onClusterMismatch: (id: NodeId, clusterId: bigint) => void;
}

export class PeerTransport implements Transport {
  readonly #options: PeerTransportOptions;
  readonly #peers = new Map<NodeId, Peer>();
  /** Peers whose URLs point to a member of a different cluster, with that cluster's id. */
  readonly #mismatchedClusters = new Map<NodeId, bigint>();
  /** Peers that are not in the local membership and are known only because they dialed us. */
  readonly #unknownPeers = new Set<NodeId>();
  readonly #builds: PeerBuilds;
  /** The leader priority that each peer reported when it last connected. */
  readonly #priorities = new Map<NodeId, number>();
  readonly #incoming: IncomingStreams;
  readonly #uploads = new AbortController();
  #hasMoved = false;

  constructor(options: PeerTransportOptions) {
    this.#options = options;
    this.#builds = new PeerBuilds(options.receiver);
    this.#incoming = new IncomingStreams(options.env.clock);
  }

  send(messages: Message[]): Message[] {
    const unsent: Message[] = [];
    for (const [to, batch] of Map.groupBy(messages, ({ to }) => to)) {
      let sendable = batch;
      // A rejected peer cannot respond, and a request for its vote could disturb the elections among its own peers.
      if (this.#builds.isRejected(to)) {
        unsent.push(...batch);
        continue;
      }
      if (batch.some(isAppend) && !this.#supportsLog(to)) {
        unsent.push(...batch.filter(isAppend));
        sendable = batch.filter((message) => !isAppend(message));
      }
      for (const message of this.#peers.get(to)?.send(sendable) ?? sendable) unsent.push(message);
    }
    return unsent;
  }

  async sendSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (!this.#supportsLog(message.to)) {
      throw new Error("the peer's release is too old or not known yet");
    }
    const url = this.#peers.get(message.to)?.url;
    if (url === undefined) throw new Error("no such peer");
    const call = {
      dialer: this.#options.dialer,
      to: message.to,
      signal: this.#uploads.signal,
      method: "POST",
      path: PATHS.snapshot,
      timeoutMs: Math.max(SNAPSHOT_IDLE_TIMEOUT_MS, this.#options.requestTimeoutMs),
      identity: this.#options.identity,
    } as const;
    bodyOrThrow(await uploadToPeer(url, call, withMessage(message, chunks)));
  }

  addPeer(id: NodeId, peerURLs: readonly string[]): void {
    this.#unknownPeers.delete(id);
    this.#mismatchedClusters.delete(id);
    const peer = this.#peers.get(id);
    if (peer === undefined) this.#createPeer(id, peerURLs);
    else peer.setUrls({ listed: peerURLs });
  }

  #createPeer(id: NodeId, peerURLs: readonly string[]): void {
    const { env, reached, receiver, onRemoved } = this.#options;
    const peer = new Peer(id, peerURLs, {
      ...this.#options,
      ...env,
      reachedUrl: reached?.get(id),
      onReached: (url) => {
        // No operator has assigned the URLs of an unknown peer.
        if (!this.#unknownPeers.has(id)) reached?.set(id, url);
      },
      hasMoved: () => this.#hasMoved,
      onRemoved: () => onRemoved(id),
      onUp: () => this.#mismatchedClusters.delete(id),
      // A callback may have used the plaintext URL.
      onSecured: () => this.#incoming.closeCallbacks(id),
      onClusterMismatch: (clusterId) => this.#reportClusterMismatch(id, clusterId),
      onUnreachable: () => receiver.reportUnreachable(id),
      onDialFailed: () => this.#reportIfDown(id),
    });
    this.#peers.set(id, peer);
  }

  /** Also dials the URLs that peers are moving to. With `hasMoved`, tells them to dial this member's own URLs. */
  setMoves(planned: ReadonlyMap<NodeId, readonly string[]>, hasMoved: boolean): void {
    const mustAnnounce = hasMoved && !this.#hasMoved;
    this.#hasMoved = hasMoved;
    for (const peer of this.#peers.values()) {
      peer.setUrls({ planned: planned.get(peer.id) ?? [] });
      if (mustAnnounce) peer.reconnect();
    }
  }

  /** Call when a peer opens a stream, with the URLs that it advertises. They apply while it is connected. */
  recordUrls(id: NodeId, advertised: readonly string[], hasMoved: boolean): void {
    this.#peers.get(id)?.setUrls({ advertised, announced: hasMoved ? advertised : [] });
  }

  reachedUrl(id: NodeId): string | undefined {
    return this.#options.reached?.get(id);
  }

  /** Returns the URL at which the peer is connected, provided that an operator has assigned it, now or formerly. */
  trustedUrl(id: NodeId): string | undefined {
    const peer = this.#peers.get(id);
    const url = this.reachedUrl(id);
    return peer?.isConnected === true && peer.url === url ? url : undefined;
  }

  removePeer(id: NodeId): void {
    this.#dropPeer(id);
    // When the removed member redials, the rejection tells it that it was removed.
    this.#incoming.close(id);
  }

  activeSince(id: NodeId): number | undefined {
    return this.#incoming.activeSince(id);
  }

  linkFault(id: NodeId): LinkFault | undefined {
    const peer = this.#peers.get(id);
    if (peer === undefined) return undefined;
    const { sendFailure, traffic } = peer;
    const silenceMs = SILENCE_SHARE_OF_IDLE_TIMEOUT * this.#options.streamIdleTimeoutMs;
    const isSilent = this.#incoming.hasSilentStream(id, silenceMs + traffic.recoveryMs);
    if (isSilent || sendFailure?.errorKind === "stalled") return "stalled";
    return sendFailure && "down";
  }

  roundTripMs(id: NodeId): number | undefined {
    return this.#peers.get(id)?.roundTripMs;
  }

  queuedBytes(id: NodeId): number {
    return this.#peers.get(id)?.queuedBytes ?? 0;
  }

  /**
   * Call when a member of our cluster opens a stream to us. If the member is unknown, our membership is stale, and the
   * member may be the leader that has to catch us up, so we connect to the URLs that it advertises.
   */
  addIncoming(id: NodeId, urls: readonly string[], socket: PeerStream): void {
    this.#incoming.add(id, socket);
    const isUnknown = !this.#peers.has(id) && id !== this.#options.identity.memberId;
    if (!isUnknown || urls.length === 0 || this.#unknownPeers.size >= UNKNOWN_PEERS_MAX) return;
    this.#unknownPeers.add(id);
    this.#createPeer(id, urls);
  }

  /** Requests the messages of a peer whose stream was not upgraded. */
  callBack(
    id: NodeId,
    token: string,
    {
      advertised,
      hasMoved,
      signal,
    }: { advertised: string[]; hasMoved: boolean; signal: AbortSignal },
  ): Promise<IncomingMessage> {
    const { dialer, identity, dialTimeoutMs: timeoutMs } = this.#options;
    const urls = this.#peers.get(id)?.getCallbackUrls(advertised, hasMoved) ?? advertised;
    return callBack(urls, token, { dialer, identity, to: id, timeoutMs, signal });
  }

  /** Returns false if no dial to the peer is waiting for this callback. */
  acceptCallback(id: NodeId, token: string, response: ServerResponse): boolean {
    return this.#peers.get(id)?.acceptCallback(token, response) === true;
  }

  recordBuild(id: NodeId, build: Build): void {
    this.#builds.recordAccepted(id, build);
  }

  /** Call when a peer was rejected because its build cannot apply the log. */
  recordRejection(id: NodeId, build: Build): void {
    if (this.#peers.has(id)) this.#builds.recordRejected(id, build);
  }

  get rejectedMembers(): RejectedMember[] {
    return this.#builds.rejectedMembers;
  }

  get links(): PeerLink[] {
    return [...this.#peers.values()].map(({ id, sendFailure, urlMismatch }) => ({
      id: formatId(id),
      canSend: sendFailure === undefined,
      canReceive: this.#incoming.isReceiving(id),
      ...sendFailure,
      ...urlMismatch,
      ...(urlMismatch.unlistedURL !== undefined && {
        wasListed: this.trustedUrl(id) !== undefined,
      }),
    }));
  }

  leaderPriority(id: NodeId): number {
    return this.#priorities.get(id) ?? 0;
  }

  recordLeaderPriority(id: NodeId, priority: number): void {
    this.#priorities.set(id, priority);
  }

  build(id: NodeId): Build | undefined {
    return this.activeSince(id) === undefined ? undefined : this.#builds.get(id);
  }

  countReceived(id: NodeId, messages: number): void {
    const traffic = this.#peers.get(id)?.traffic;
    if (traffic !== undefined) traffic.received += messages;
  }

  removeIncoming(id: NodeId, socket: PeerStream): void {
    this.#incoming.remove(id, socket);
    const traffic = this.#peers.get(id)?.traffic;
    if (traffic !== undefined) traffic.receivedBytes += socket.bytesRead;
    const isDisconnected = this.#incoming.activeSince(id) === undefined;
    if (isDisconnected && this.#unknownPeers.has(id)) this.#dropPeer(id);
    else if (isDisconnected) this.#peers.get(id)?.setUrls({ advertised: [], announced: [] });
    this.#reportIfDown(id);
  }

  peer(id: NodeId): PeerRequests | undefined {
    return this.#peers.get(id)?.requests;
  }

  traffic(): Pick<PeerTraffic, "id" | "traffic">[] {
    return [...this.#peers.values()].map(({ id, traffic }) => ({ id, traffic }));
  }

  metrics(): MetricFamily[] {
    const peers = [...this.#peers.values()].map(({ id, traffic }) => {
      return { id, traffic, receivedBytes: this.#incoming.receivedBytes(id) };
    });
    return trafficMetrics(this.#options.identity.memberId, peers);
  }

  /**
   * True if the peer's build supports every request type in the log. Waiting for the peer to report its build does
   * not delay replication, because the build arrives on the connection that also carries its Raft responses.
   */
  #supportsLog(id: NodeId): boolean {
    return this.#builds.supportsLog(this.build(id));
  }

  /** Closed streams alone prove little, because a proxy or a firewall can reset those of a healthy peer. */
  #reportIfDown(id: NodeId): void {
    const isDown =
      this.#peers.get(id)?.hasDialFailed === true && this.activeSince(id) === undefined;
    if (isDown) this.#options.receiver.reportDown(id);
  }

  #reportClusterMismatch(id: NodeId, clusterId: bigint): void {
    if (this.#mismatchedClusters.get(id) === clusterId) return;
    this.#mismatchedClusters.set(id, clusterId);
    this.#options.onClusterMismatch(id, clusterId);
  }

  #dropPeer(id: NodeId): void {
    this.#peers.get(id)?.close();
    this.#peers.delete(id);
    this.#unknownPeers.delete(id);
    this.#mismatchedClusters.delete(id);
    this.#options.reached?.set(id, undefined);
    this.#builds.remove(id);
    this.#priorities.delete(id);
  }

  close(): Promise<void> {
    this.#uploads.abort(new Error("the member is stopping"));
    this.#incoming.closeAll();
    for (const peer of this.#peers.values()) peer.close();
    this.#peers.clear();
    return this.#options.reached?.flush() ?? Promise.resolve();
  }
}

const isAppend = ({ type }: Message): boolean => type === "MsgApp";

/** Yields a snapshot upload: the framed Raft message, then the snapshot data. */
async function* withMessage(
  message: Message,
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  const bytes = encodeMessage(message);
  yield frameHeader(bytes.length);
  yield bytes;
  yield* chunks;
}

interface PeerStreams {
  /** The control stream and the bulk stream, and briefly their predecessors when the peer redials. */
  readonly sockets: Set<PeerStream>;
  readonly silence: SilentStreamDetector;
  readonly sinceMs: number;
  receivedMs: number;
}

/**
 * The streams that peers have opened to us, by member id. The peer may still be unknown: a joining member can
 * dial before this member has applied the entry that adds it.
 */
class IncomingStreams {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #streams = new Map<NodeId, PeerStreams>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add(id: NodeId, socket: PeerStream): void {
    const nowMs = this.#clock.monotonicMs();
    const streams = this.#streams.getOrInsert(id, {
      sockets: new Set(),
      silence: new SilentStreamDetector(),
      sinceMs: nowMs,
      receivedMs: 0,
    });
    streams.sockets.add(socket);
    streams.receivedMs = nowMs;
    streams.silence.onOpen(socket, nowMs);
    socket.on("data", () => {
      streams.receivedMs = this.#clock.monotonicMs();
      streams.silence.onData(socket, streams.receivedMs);
    });
  }

  remove(id: NodeId, socket: PeerStream): void {
    const streams = this.#streams.get(id);
    streams?.sockets.delete(socket);
    streams?.silence.onClose(socket, this.#clock.monotonicMs());
    if (streams?.sockets.size === 0) this.#streams.delete(id);
  }

  /**
   * Returns the monotonic time in ms since which the peer has been continuously connected, or undefined if it
   * has no stream.
   */
  activeSince(id: NodeId): number | undefined {
    return this.#streams.get(id)?.sinceMs;
  }

  isReceiving(id: NodeId): boolean {
    const streams = this.#streams.get(id);
    return streams !== undefined && isRecent(this.#clock, streams.receivedMs);
  }

  hasSilentStream(id: NodeId, timeoutMs: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    return this.#streams.get(id)?.silence.hasSilentStream(nowMs, timeoutMs) === true;
  }

  /** Bytes received on the streams that are still open. */
  receivedBytes(id: NodeId): number {
    const sockets = [...(this.#streams.get(id)?.sockets ?? [])];
    return sockets.reduce((total, socket) => total + socket.bytesRead, 0);
  }

  close(id: NodeId): void {
    for (const socket of this.#streams.get(id)?.sockets ?? []) socket.destroy();
  }

  closeCallbacks(id: NodeId): void {
    for (const socket of this.#streams.get(id)?.sockets ?? []) {
      if (socket instanceof ResponsePair) socket.destroy();
    }
  }

  closeAll(): void {
    for (const id of this.#streams.keys()) this.close(id);
  }
}
