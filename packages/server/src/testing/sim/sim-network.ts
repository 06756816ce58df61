/**
 * A network that drops, delays, duplicates and reorders messages, and disconnects links in one direction or
 * both, silently or with a reset. In-flight messages to a member that dies are lost. Every message is encoded and decoded in transit.
 * Links may also have a profile, whose delay and bandwidth apply before those faults.
 */
import type {
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  HashKVRequest,
  HashKVResponse,
} from "@kvorum/proto";
import { type Build, CAPABILITY_SINCE, LOCAL_BUILD } from "../../base/lib/capabilities.ts";
import { isReleaseBefore } from "../../base/lib/version.ts";
import type { Prng } from "../../base/lib/testing/prng.ts";
import type { LinkFault, PeerHandler, PeerRequests, Transport } from "../../member/interfaces.ts";
import { isBulk } from "../../member/peer/message-lanes.ts";
import { decodeMessage, encodeMessage } from "../../consensus/raft/codec.ts";
import type { Message, NodeId } from "../../consensus/raft/messages.ts";
import type { SimClock } from "./sim-clock.ts";
import { type Connection, type LinkProfile, SimLink } from "./sim-link.ts";
import { StreamLosses } from "./stream-losses.ts";

export interface NetworkFaults {
  /** The fractions of messages that are dropped and that are delivered twice. */
  readonly loss: number;
  readonly duplicate: number;
  readonly delayMinMs: number;
  readonly delayMeanMs: number;
}

export const NO_NETWORK_FAULTS: NetworkFaults = {
  loss: 0,
  duplicate: 0,
  delayMinMs: 0.2,
  delayMeanMs: 0.5,
};

export interface SimNode {
  readonly host: PeerHandler;
  readonly clock: SimClock;
  readonly transport: SimTransport;
  readonly leaderPriority: number;
}

/** A peer that has been unresponsive for longer than this is considered disconnected. */
const PEER_TIMEOUT_MS = 5_000;
/** A snapshot has a longer response timeout than other requests. */
const SNAPSHOT_TIMEOUT_MS = 30_000;
const REDIAL_DELAY_MS = 100;

interface Packet {
  readonly connection: Connection;
  readonly bytes: number;
  readonly isAtMostOnce: boolean;
}

const REQUEST: Packet = { connection: "control", bytes: 200, isAtMostOnce: false };

export class SimNetwork {
  faults: NetworkFaults = NO_NETWORK_FAULTS;
  /** Called once for each pair of members. By default, links have no delay of their own and unlimited bandwidth. */
  drawProfile: ((a: NodeId, b: NodeId) => LinkProfile) | undefined;
  /** The members that claim to run another release. */
  readonly releases: Map<NodeId, string> = new Map();
  readonly streamLosses: StreamLosses = new StreamLosses(() => this.#clock.monotonicMs());
  readonly #prng: Prng;
  readonly #clock: SimClock;
  readonly #nodes = new Map<NodeId, SimNode>();
  /** The disconnected links, one per direction: "from>to". */
  readonly #disconnected = new Set<string>();
  readonly #links = new Map<string, SimLink>();
  /** The streams that were reset and cannot be dialed again yet, with the number of faults that hold each. */
  readonly #resets = new Map<string, number>();

  constructor(prng: Prng, clock: SimClock) {
    this.#prng = prng;
    this.#clock = clock;
  }

  attach(id: NodeId, node: SimNode): void {
    this.#nodes.set(id, node);
  }

  detach(id: NodeId): void {
    this.#nodes.delete(id);
  }

  /** Call after `detach` if the machine has survived its process, and so resets its connections and refuses new ones. */
  resetConnections(id: NodeId): void {
    for (const [observer, node] of this.#nodes) {
      const isRefused = (): boolean => !this.#nodes.has(id) && !this.isDisconnected(id, observer);
      this.#reportDownWhile(node, id, isRefused);
    }
  }

  /** Resets the stream that `from` has dialed, and refuses its redials for this duration. */
  resetStream(from: NodeId, to: NodeId, durationMs: number): void {
    const key = `${from}>${to}`;
    const count = (change: number): void =>
      void this.#resets.set(key, (this.#resets.get(key) ?? 0) + change);
    count(1);
    this.#clock.setTimer(durationMs, () => count(-1));
    this.#nodes.get(to)?.transport.markInactive(from);
    const isDown = (): boolean => this.isReset(from, to) && this.isReset(to, from);
    if (!isDown()) return;
    this.#reportDownWhile(this.#nodes.get(from), to, isDown);
    this.#reportDownWhile(this.#nodes.get(to), from, isDown);
  }

  isReset(from: NodeId, to: NodeId): boolean {
    return (this.#resets.get(`${from}>${to}`) ?? 0) > 0;
  }

  /** Reports each failed dial, as the peer transport does. */
  #reportDownWhile(observer: SimNode | undefined, id: NodeId, isDown: () => boolean): void {
    const dial = (): void => {
      if (observer?.transport.peer(id) === undefined || !isDown()) return;
      observer.transport.markInactive(id);
      observer.host.reportDown(id);
      observer.clock.setTimer(REDIAL_DELAY_MS, dial);
    };
    observer?.clock.setTimer(this.delayMs(), dial);
  }

  node(id: NodeId): PeerHandler | undefined {
    const node = this.#nodes.get(id);
    return node?.clock.isAlive === true ? node.host : undefined;
  }

  leaderPriority(id: NodeId): number {
    return this.#nodes.get(id)?.leaderPriority ?? 0;
  }

  disconnect(from: NodeId, to: NodeId): void {
    this.#disconnected.add(`${from}>${to}`);
  }

  heal(): void {
    this.#disconnected.clear();
    this.streamLosses.clear();
  }

  isDisconnected(from: NodeId, to: NodeId): boolean {
    return this.#disconnected.has(`${from}>${to}`) || this.isReset(from, to);
  }

  createTransport(id: NodeId, clock: SimClock): SimTransport {
    return new SimTransport(this, id, clock);
  }

  #link(from: NodeId, to: NodeId): SimLink | undefined {
    if (this.drawProfile === undefined) return undefined;
    if (!this.#links.has(`${from}>${to}`)) {
      const profile = this.drawProfile(from, to);
      this.#links.set(`${from}>${to}`, new SimLink(profile, this.#prng));
      this.#links.set(`${to}>${from}`, new SimLink(profile, this.#prng));
    }
    return this.#links.get(`${from}>${to}`);
  }

  /** Resolves when the link has taken a chunk of a snapshot. Chunks are streamed, so none waits for a round trip. */
  async writeChunk(from: NodeId, to: NodeId, bytes: number): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const sentMs = this.#link(from, to)?.reserve("snapshot", bytes, nowMs);
    if (sentMs !== undefined) await this.sleepOn(from, sentMs - nowMs);
  }

  /** Runs `deliver` at the receiver after a delay. The message may be dropped or duplicated. */
  transmit(
    from: NodeId,
    to: NodeId,
    deliver: (host: PeerHandler) => void,
    { connection, bytes, isAtMostOnce }: Packet = REQUEST,
  ): void {
    const { loss, duplicate } = this.faults;
    if (this.isDisconnected(from, to) || this.#prng.nextFloat() < loss) return;
    const copies = !isAtMostOnce && this.#prng.nextFloat() < duplicate ? 2 : 1;
    const nowMs = this.#clock.monotonicMs();
    const link = this.#link(from, to);
    const linkMs = (link?.send(connection, bytes, nowMs) ?? nowMs) - nowMs;
    const isOrdered = link !== undefined && this.faults === NO_NETWORK_FAULTS;
    for (let copy = 0; copy < copies; copy++) {
      this.#clock.setTimer(linkMs + (isOrdered ? 0 : this.delayMs()), () => {
        const node = this.#nodes.get(to);
        if (node?.clock.isAlive !== true || this.isDisconnected(from, to)) return;
        // A process that is paused or busy receives the message later.
        node.clock.defer(() => this.#arrive(node, from, to, deliver));
      });
    }
  }

  #arrive(node: SimNode, from: NodeId, to: NodeId, deliver: (host: PeerHandler) => void): void {
    if (this.#nodes.get(to) !== node) return;
    if (node.host.isRemoved(from)) return this.#notifyRemoved(to, from);
    node.transport.markActive(from);
    deliver(node.host);
  }

  /** Returns the number of chunks that arrive before the connection breaks, or all of them if it does not break. */
  chunksDelivered(from: NodeId, to: NodeId, chunks: number): number {
    if (this.isDisconnected(from, to)) return 0;
    return this.#prng.nextFloat() < this.faults.loss * 2 ? this.#prng.nextInt(chunks + 1) : chunks;
  }

  /** Notifies a removed member of its removal, as the peer port does. */
  #notifyRemoved(from: NodeId, removed: NodeId): void {
    this.#clock.setTimer(this.delayMs(), () => {
      const node = this.#nodes.get(removed);
      if (node?.clock.isAlive === true && !this.isDisconnected(from, removed)) {
        node.host.removedFromCluster(from);
      }
    });
  }

  /** Sleeps on a member's clock. */
  sleepOn(id: NodeId, durationMs: number): Promise<void> {
    return (this.#nodes.get(id)?.clock ?? this.#clock).sleep(durationMs);
  }

  delayMs(): number {
    const { delayMinMs, delayMeanMs } = this.faults;
    const exponential = -Math.log(1 - this.#prng.nextFloat()) * (delayMeanMs - delayMinMs);
    return delayMinMs + exponential;
  }
}

export class SimTransport implements Transport {
  readonly #network: SimNetwork;
  readonly #id: NodeId;
  readonly #clock: SimClock;
  readonly #peers = new Set<NodeId>();
  readonly #activity = new Map<NodeId, { since: number; last: number }>();

  constructor(network: SimNetwork, id: NodeId, clock: SimClock) {
    this.#network = network;
    this.#id = id;
    this.#clock = clock;
  }

  /**
   * Sends the messages, and returns those addressed to members that are down or whose stream was reset. The
   * sender cannot detect a partition.
   */
  send(messages: Message[]): Message[] {
    const unsent: Message[] = [];
    for (const message of messages) {
      const { to } = message;
      const isUp = this.#network.node(to) !== undefined && !this.#network.isReset(this.#id, to);
      if (!this.#peers.has(to) || !isUp) {
        unsent.push(message);
        continue;
      }
      const bytes = Buffer.from(encodeMessage(message));
      const connection = isBulk(message) ? "bulk" : "control";
      if (this.#network.streamLosses.drops(this.#id, to, connection, bytes.length)) continue;
      // A real stream delivers at most once. Raft tolerates duplicates, but a duplicate proposal would be
      // applied twice.
      const isAtMostOnce = message.type === "MsgProp";
      this.#network.transmit(this.#id, to, (host) => host.receive([decodeMessage(bytes)]), {
        connection,
        bytes: bytes.length,
        isAtMostOnce,
      });
    }
    return unsent;
  }

  async sendSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const copies: Buffer[] = [];
    for await (const chunk of chunks) {
      copies.push(Buffer.from(chunk));
      await this.#network.writeChunk(this.#id, message.to, chunk.length);
    }
    const bytes = Buffer.from(encodeMessage(message));
    const { to } = message;
    const receive = (host: PeerHandler): Promise<void> =>
      host.receiveSnapshot(decodeMessage(bytes), this.#replay(to, copies));
    await this.#request(to, receive, SNAPSHOT_TIMEOUT_MS);
  }

  /** Yields the chunks as they arrive. If the connection breaks, the receiver detects it only after a timeout. */
  async *#replay(to: NodeId, chunks: readonly Buffer[]): AsyncIterable<Uint8Array> {
    const delivered = this.#network.chunksDelivered(this.#id, to, chunks.length);
    for (const chunk of chunks.slice(0, delivered)) {
      await this.#network.sleepOn(to, this.#network.delayMs());
      yield chunk;
    }
    if (delivered === chunks.length) return;
    await this.#network.sleepOn(to, PEER_TIMEOUT_MS);
    throw new Error("connection lost");
  }

  addPeer(id: NodeId): void {
    this.#peers.add(id);
  }

  removePeer(id: NodeId): void {
    this.#peers.delete(id);
  }

  activeSince(id: NodeId): number | undefined {
    const activity = this.#activity.get(id);
    const now = this.#clock.monotonicMs();
    return activity !== undefined && now - activity.last < PEER_TIMEOUT_MS
      ? activity.since
      : undefined;
  }

  /** A member that claims an earlier release detects nothing. */
  linkFault(id: NodeId): LinkFault | undefined {
    const { streamLosses, releases } = this.#network;
    if (releases.has(this.#id)) return undefined;
    if (!this.#network.node(id) || this.#network.isDisconnected(this.#id, id)) return "down";
    const isStalled =
      streamLosses.isNoticed(this.#id, id, "sender") ||
      streamLosses.isNoticed(id, this.#id, "receiver");
    return isStalled ? "stalled" : undefined;
  }

  leaderPriority(id: NodeId): number {
    return this.#network.leaderPriority(id);
  }

  build(id: NodeId): Build | undefined {
    if (this.activeSince(id) === undefined) return undefined;
    const release = this.#network.releases.get(id);
    return release === undefined ? LOCAL_BUILD : toBuild(release);
  }

  /** Call this for everything received from a peer. A peer that has dialed this member becomes reachable from it. */
  markActive(id: NodeId): void {
    this.#peers.add(id);
    const now = this.#clock.monotonicMs();
    const activity = this.#activity.get(id);
    const since =
      activity !== undefined && now - activity.last < PEER_TIMEOUT_MS ? activity.since : now;
    this.#activity.set(id, { since, last: now });
  }

  /** Call this when the stream from a peer closes. */
  markInactive(id: NodeId): void {
    this.#activity.delete(id);
  }

  peer(id: NodeId): PeerRequests | undefined {
    if (!this.#peers.has(id)) return undefined;
    return {
      promoteMember: (member) => this.#request(id, (host) => host.promoteMember(member)),
      leaseRenew: (lease) => this.#request(id, (host) => host.leaseRenew(lease)),
      leaseTimeToLive: (request: LeaseTimeToLiveRequest) =>
        this.#request<LeaseTimeToLiveResponse>(id, (host) => host.leaseTimeToLive(request)),
      hashKV: (request: HashKVRequest) =>
        this.#request<HashKVResponse>(id, (host, signal) => host.hashKV(request, signal)),
      hasFreeSpace: () => this.#request(id, (host) => host.hasFreeSpace()),
      announceBackup: (timeMs) => this.#request(id, async (host) => host.announceBackup(timeMs)),
      exchangeMemory: (report) => this.#request(id, (host) => host.exchangeMemory(report)),
      restoreSpace: (bytes) => this.#request(id, (host) => host.restoreSpace(bytes)),
      diagnose: () => this.#request(id, (host) => host.diagnose()),
      erase: (step) => this.#request(id, (host) => host.erase(step)),
      historySegments: (index) => this.#request(id, (host) => host.historySegments(index)),
      compareLog: (report) => this.#request(id, (host) => host.compareLog(report)),
      historyChunk: (request) => this.#request(id, (host) => host.historyChunk(request)),
    };
  }

  close(): Promise<void> {
    this.#peers.clear();
    return Promise.resolve();
  }

  /** Sends a request and resolves to its response. If either is lost, rejects after a timeout and closes the connection. */
  #request<T>(
    to: NodeId,
    request: (host: PeerHandler, signal: AbortSignal) => Promise<T>,
    timeoutMs = PEER_TIMEOUT_MS,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const closed = new AbortController();
      this.#clock.setTimer(timeoutMs, () => {
        closed.abort();
        reject(new Error("no response"));
      });
      this.#network.transmit(this.#id, to, (host) => {
        const respond = (settle: () => void): void => this.#network.transmit(to, this.#id, settle);
        request(host, closed.signal).then(
          (value) => respond(() => resolve(value)),
          (error: unknown) => respond(() => reject(error)),
        );
      });
    });
  }
}

/** Returns the build that a release advertises. */
function toBuild(release: string): Build {
  const known = Object.entries(CAPABILITY_SINCE).filter(
    ([, since]) => !isReleaseBefore(release, since),
  );
  return { release, capabilities: known.map(([name]) => name) };
}
