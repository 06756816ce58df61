/** One remote member: its URLs, our Raft streams to it, and the connection pool for requests. */
import type { ServerResponse } from "node:http";
import type { Clock, Log, Random } from "../env/env.ts";
import type { PeerRequests } from "../member/interfaces.ts";
import { formatId } from "../membership/member.ts";
import type { Message } from "../raft/messages.ts";
import type { Dialer } from "./dialer.ts";
import type { PeerIdentity } from "./identity.ts";
import { MessageLanes } from "./message-lanes.ts";
import type { LinkFailure } from "./outgoing-stream.ts";
import { PeerConnections } from "./peer-connections.ts";
import { createPeerRequests } from "./peer-requests.ts";
import { Traffic } from "./traffic.ts";

export interface PeerOptions {
  readonly dialer: Dialer;
  readonly identity: PeerIdentity;
  /** This member's peer URLs, in case the peer does not know this member yet. */
  readonly localUrls: readonly string[];
  readonly hasMoved: () => boolean;
  readonly leaderPriority: number;
  readonly requestTimeoutMs: number;
  readonly dialTimeoutMs: number;
  /** The stream is considered dead if nothing is received for this long. */
  readonly streamIdleTimeoutMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Called when messages to this peer were dropped. */
  readonly onUnreachable: () => void;
  readonly onDialFailed: () => void;
  readonly onRemoved: () => void;
  /** Called with the peer's cluster id if the peer belongs to a different cluster. */
  readonly onClusterMismatch: (clusterId: bigint) => void;
  /** Called when the peer accepts our stream. */
  readonly onUp: () => void;
}

/** Where a peer may be found. */
export interface PeerUrls {
  /** From the member list. */
  readonly listed: readonly string[];
  /** The URLs that the peer is moving to. */
  readonly planned: readonly string[];
  /** The URLs that the connected peer says it has moved to. */
  readonly announced: readonly string[];
}

export class Peer {
  readonly id: bigint;
  readonly traffic: Traffic = new Traffic();
  readonly #options: PeerOptions;
  readonly #lanes: MessageLanes;
  #known: PeerUrls;
  #urls: readonly string[];
  #connections: PeerConnections;
  #requests: PeerRequests;
  #uploads = 0;
  #unreachableReported = false;

  constructor(id: bigint, urls: readonly string[], options: PeerOptions) {
    this.id = id;
    this.#known = { listed: urls, planned: [], announced: [] };
    this.#urls = urls;
    this.#options = options;
    this.#connections = new PeerConnections(options.clock, options.dialer.pooledMax);
    this.#requests = this.#createRequests();
    const { dialer, identity, localUrls, leaderPriority, streamIdleTimeoutMs, clock, log } =
      options;
    const { onRemoved, onClusterMismatch, onUp } = options;
    this.#lanes = new MessageLanes(urls, {
      dialer,
      identity,
      localUrls,
      hasMoved: options.hasMoved,
      leaderPriority,
      peerId: id,
      traffic: this.traffic,
      idleTimeoutMs: streamIdleTimeoutMs,
      requestTimeoutMs: options.requestTimeoutMs,
      dialTimeoutMs: options.dialTimeoutMs,
      clock,
      random: options.random,
      onRemoved,
      onClusterMismatch,
      onDialFailed: options.onDialFailed,
      onUp: () => {
        log.info("connected to peer", { "remote-peer-id": formatId(id) });
        onUp();
      },
      onDown: (reason) =>
        log.warn("lost connection to peer", { "remote-peer-id": formatId(id), reason }),
    });
  }

  get requests(): PeerRequests {
    return this.#requests;
  }

  get roundTripMs(): number {
    return this.#lanes.control.roundTripMs;
  }

  /** Why messages do not reach the peer; undefined if they do. */
  get sendFailure(): LinkFailure | undefined {
    return this.#lanes.failure;
  }

  get hasDialFailed(): boolean {
    return this.#lanes.control.hasDialFailed;
  }

  get urls(): readonly string[] {
    return this.#urls;
  }

  acceptCallback(token: string, response: ServerResponse): boolean {
    return this.#lanes.acceptCallback(token, response);
  }

  reconnect(): void {
    this.#lanes.control.reconnect();
  }

  setUrls(changes: Partial<PeerUrls>): void {
    this.#known = { ...this.#known, ...changes };
    const { listed, planned, announced } = this.#known;
    const urls = announced.length > 0 ? announced : [...new Set([...listed, ...planned])];
    if (urls.join() === this.#urls.join()) return;
    this.#urls = urls;
    this.#lanes.control.setUrls(urls);
    this.#connections.close();
    this.#connections = new PeerConnections(this.#options.clock, this.#options.dialer.pooledMax);
    this.#requests = this.#createRequests();
  }

  /** Returns the URL for the next snapshot upload, in round-robin order, or undefined if the peer has no URL. */
  nextUploadUrl(): string | undefined {
    return this.#urls[this.#uploads++ % this.#urls.length];
  }

  /** Returns the messages that were dropped. */
  send(messages: readonly Message[]): readonly Message[] {
    const unsent = this.#lanes.send(messages);
    const sent = unsent.length === 0;
    this.traffic.sent += messages.length - unsent.length;
    this.traffic.unsent += unsent.length;
    // Report an outage to Raft once, not for every dropped message.
    if (!sent && !this.#unreachableReported) this.#options.onUnreachable();
    this.#unreachableReported = !sent;
    return unsent;
  }

  close(): void {
    this.#lanes.close();
    this.#connections.close();
  }

  #createRequests(): PeerRequests {
    const { dialer, identity, requestTimeoutMs: timeoutMs } = this.#options;
    const target = { dialer, identity, to: this.id, urls: this.#urls, timeoutMs };
    const getCalls = () => this.#lanes.control.calls;
    return createPeerRequests({ ...target, connections: this.#connections, getCalls });
  }
}
