/** The transport of a migrating cluster. Kvorum members use their own protocol with each other, and etcd's with etcd. */
import type { PeerLink } from "@kvorum/proto";
import type { Build } from "../../base/lib/capabilities.ts";
import type { LinkFault, PeerHandler, PeerRequests, Transport } from "../../member/interfaces.ts";
import type { WithReachedUrls } from "../../store/membership/reached-urls.ts";
import type { Message, NodeId } from "../../consensus/raft/messages.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import { exportDatabase } from "./database.ts";
import { EtcdPeer, type EtcdPeerOptions } from "./etcd-peer.ts";

export interface MixedTransportOptions
  extends Pick<
    EtcdPeerOptions,
    | "env"
    | "dialer"
    | "identity"
    | "localUrls"
    | "localVersion"
    | "findProblem"
    | "requestTimeoutMs"
    | "inspect"
  > {
  readonly native: WithReachedUrls<Transport>;
  readonly host: PeerHandler;
  readonly state: StateMachine;
  readonly isShadow: () => boolean;
  /** Called when an etcd member has accepted a snapshot. */
  readonly onSnapshotSent: () => void;
}

const UNKNOWN_PEERS_MAX = 8;
/** A removed member learns of its removal from the leader's last messages, and is never told to stop in another way. */
const REMOVAL_DELAY_MS = 1_000;

export class MixedTransport implements Transport {
  readonly #options: MixedTransportOptions;
  readonly #peers = new Map<NodeId, EtcdPeer>();
  readonly #removed = new Set<NodeId>();
  #isClosed = false;

  constructor(options: MixedTransportOptions) {
    this.#options = options;
  }

  get etcdPeers(): EtcdPeer[] {
    return [...this.#peers.values()].filter(
      ({ id, version }) => version !== undefined && !this.#removed.has(id),
    );
  }

  /** Undefined for a member that is not connected. */
  findPeer(id: NodeId): "kvorum" | { readonly version: string } | undefined {
    if (this.#options.native.activeSince(id) !== undefined) return "kvorum";
    const version = this.#peers.get(id)?.version;
    return version === undefined ? undefined : { version };
  }

  get links(): PeerLink[] {
    return this.etcdPeers.map(({ link }) => link);
  }

  /** Returns the etcd member that has made a request. One that the local log has not reached may be the leader. */
  admit(id: NodeId, urls: readonly string[], version: string): EtcdPeer | undefined {
    const { state, identity } = this.#options;
    if (id === identity.memberId || state.cluster.isRemoved(id)) return undefined;
    const hasRoom = this.#peers.size < state.cluster.size + UNKNOWN_PEERS_MAX;
    if (!this.#peers.has(id) && urls.length > 0 && hasRoom) this.addPeer(id, urls);
    const peer = this.#peers.get(id);
    peer?.setVersion(version);
    return peer;
  }

  send(messages: Message[]): Message[] {
    const { native, host, isShadow } = this.#options;
    const [unsent, others]: [Message[], Message[]] = [[], []];
    for (const message of messages) {
      const peer = this.#etcd(message.to);
      if (message.type === "MsgProp" && isShadow()) continue;
      if (peer === undefined) others.push(message);
      else if (!peer.send(message)) unsent.push(message);
    }
    for (const { type, to } of unsent) if (type === "MsgApp") host.reportUnreachable(to);
    return others.length === 0 ? unsent : [...unsent, ...native.send(others)];
  }

  async sendSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const peer = this.#etcd(message.to);
    if (peer === undefined) return this.#options.native.sendSnapshot(message, chunks);
    const view = await this.#options.state.freeze();
    try {
      const { snapshot, chunks: pages } = await exportDatabase(view);
      try {
        await peer.sendSnapshot({ ...message, snapshot }, pages);
        this.#options.onSnapshotSent();
      } finally {
        // Finish any interrupted read, so that the view is not in use when it is closed.
        await pages.return(undefined);
      }
    } finally {
      await view.close();
    }
  }

  addPeer(id: NodeId, peerURLs: readonly string[]): void {
    const known = this.#peers.get(id);
    if (known !== undefined) known.urls = peerURLs;
    else if (!this.#isClosed) this.#peers.set(id, this.#createPeer(id, peerURLs));
    if (this.#etcd(id) === undefined) this.#options.native.addPeer(id, peerURLs);
  }

  removePeer(id: NodeId): void {
    this.#options.native.removePeer(id);
    this.#removed.add(id);
    this.#options.env.clock.setTimer(REMOVAL_DELAY_MS, () => {
      this.#peers.get(id)?.close();
      this.#peers.delete(id);
      this.#removed.delete(id);
    });
  }

  activeSince(id: NodeId): number | undefined {
    return this.#options.native.activeSince(id) ?? this.#peers.get(id)?.activeSince;
  }

  reachedUrl(id: NodeId): string | undefined {
    return this.#options.native.reachedUrl?.(id);
  }

  linkFault(id: NodeId): LinkFault | undefined {
    return this.#options.native.linkFault(id);
  }

  leaderPriority(id: NodeId): number {
    return this.#options.native.leaderPriority(id);
  }

  build(id: NodeId): Build | undefined {
    return this.#options.native.build(id);
  }

  peer(id: NodeId): PeerRequests | undefined {
    return this.#etcd(id)?.requests ?? this.#options.native.peer(id);
  }

  /** Stops speaking etcd's protocol, for good. */
  closeEtcd(): void {
    this.#isClosed = true;
    for (const peer of this.#peers.values()) {
      peer.setVersion(undefined);
      peer.close();
    }
    this.#peers.clear();
  }

  close(): Promise<void> {
    this.closeEtcd();
    return this.#options.native.close();
  }

  #etcd(id: NodeId): EtcdPeer | undefined {
    const peer = this.#peers.get(id);
    if (peer?.version === undefined) return undefined;
    // The member has restarted as Kvorum, and a partition has kept the old streams open.
    if (this.#options.native.activeSince(id) !== undefined) peer.setVersion(undefined);
    return peer.version === undefined ? undefined : peer;
  }

  #createPeer(id: NodeId, urls: readonly string[]): EtcdPeer {
    const { native, host, state } = this.#options;
    const peer: EtcdPeer = new EtcdPeer(id, urls, {
      ...this.#options,
      hasAuth: () => state.auth.isEnabled,
      isKvorum: () => native.activeSince(id) !== undefined,
      // While the peer is gone, the native transport dials it, and reports that it is down.
      onKindChange: () => {
        if (peer.version !== undefined) native.removePeer(id);
        else if (!this.#removed.has(id)) native.addPeer(id, peer.urls);
      },
      onMessages: (messages) => host.receive(messages),
      onRemoved: () => host.removedFromCluster(id, true),
    });
    return peer;
  }
}
