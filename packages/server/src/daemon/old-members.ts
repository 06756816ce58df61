/** Connects the detection of members from before a restore to the peer port. */
import { setMaxListeners } from "node:events";
import { isRestoredTerm, type RestoreDetails } from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import type { Env, Timer } from "../base/env/env.ts";
import { OldMemberMonitor, PROBE_INTERVAL_MS } from "../features/old-members/monitor.ts";
import { probePeer, type ProbeResult } from "../features/old-members/probe-peer.ts";
import { readHeaders } from "../features/old-members/read-headers.ts";
import type { PeerHandler } from "../member/interfaces.ts";
import type { Member } from "../member/member.ts";
import { formatId } from "../store/membership/member.ts";
import { peerTimeoutMs } from "../member/peer/protocol.ts";
import type { PeerServer } from "../member/peer/server.ts";
import type { PeerTransport } from "../member/peer/transport.ts";
import { clientHost } from "../transport/rpc/client-address.ts";
import {
  readSourceCluster,
  type SourceCluster,
  UNKNOWN_SOURCE,
} from "../store/state/source-cluster.ts";
import type { TlsConfigs } from "./tls-configs.ts";

export interface OldMembersOptions {
  readonly config: Config;
  readonly env: Env;
  readonly member: Member;
  readonly host: PeerHandler;
  readonly server: PeerServer;
  readonly transport: PeerTransport;
  readonly tls: TlsConfigs;
  readonly localAddress: string | undefined;
}

export class OldMembers {
  readonly #options: OldMembersOptions;
  readonly #monitor: OldMemberMonitor;
  readonly #timeoutMs: number;
  readonly #closed = new AbortController();
  #source: SourceCluster | undefined;
  #timer: Timer | undefined;

  constructor(options: OldMembersOptions) {
    const { config, env, member, host, tls } = options;
    this.#options = options;
    this.#timeoutMs = peerTimeoutMs(config.flags["election-timeout"]);
    setMaxListeners(0, this.#closed.signal);
    this.#monitor = new OldMemberMonitor({
      clock: env.clock,
      log: env.log,
      clusterId: member.identity.clusterId,
      cluster: host,
      localUrls: config.peerUrls,
      source: () => this.#readSource(),
      trustedCas: () => tls.peers?.trust().authorities ?? [],
      restoredMs: () => tls.pki?.policy("peer").restoredMs?.(),
      probe: (url) => this.#probe(url),
      timeoutMs: this.#timeoutMs,
    });
    this.#listen();
    if (tls.pki !== undefined) this.#presentCertificate();
  }

  get details(): RestoreDetails | undefined {
    return this.#monitor.details;
  }

  close(): void {
    this.#timer?.cancel();
    this.#closed.abort();
  }

  #listen(): void {
    const { server, tls, env } = this.#options;
    const monitor = this.#monitor;
    const run = (work: Promise<void>): void =>
      void work.catch((error: unknown) => env.log.debug("failed to examine a peer", { error }));
    server.observer = {
      onRequest: ({ headers, socket }) =>
        run(monitor.onRequest({ headers, host: clientHost(socket) ?? "" })),
      onMalformed: (host) => run(monitor.onFailedHandshake(host)),
    };
    if (tls.peers === undefined) return;
    tls.peers.observer = {
      onRejected: ({ host = "", certificate }) => run(monitor.onFailedHandshake(host, certificate)),
      onOtherRestore: async ({ socket, host = "" }, certificate) => {
        const headers = await readHeaders(socket, this.#timeoutMs);
        run(monitor.onRequest({ headers, host, certificate }));
      },
    };
  }

  /** A member that joins receives the record with its first Raft snapshot. Earlier releases wrote none. */
  #readSource(): SourceCluster | undefined {
    const { core, lastEntry } = this.#options.member;
    try {
      this.#source ??= readSourceCluster(core.state.backend);
    } catch {
      // The store is being replaced or has failed, and the member must still report its status.
    }
    return this.#source ?? (isRestoredTerm(lastEntry.term) ? UNKNOWN_SOURCE : undefined);
  }

  async #probe(url: string): Promise<ProbeResult> {
    const { env, tls, localAddress } = this.#options;
    const { signal } = this.#closed;
    if (signal.aborted) return {};
    const { secureContext } = tls.peers?.dialOptions() ?? {};
    const timeoutMs = this.#timeoutMs;
    return probePeer(url, {
      clock: env.clock,
      tls: { secureContext },
      localAddress,
      timeoutMs,
      signal,
    });
  }

  /**
   * This member may be the old one. With TLS 1.3, its streams disconnect from an untrusted peer before they send a
   * certificate, so a restored cluster at that peer's address could not tell who is dialing.
   */
  #presentCertificate(): void {
    const { env, host, transport, tls } = this.#options;
    this.#timer = env.clock.setTimer(PROBE_INTERVAL_MS, () => this.#presentCertificate());
    if (tls.pki?.policy("peer").isRenewed() !== true) return;
    const failed = transport.links.filter(({ errorKind }) => errorKind === "tls");
    for (const { id, peerURLs } of host.members()) {
      if (!failed.some((link) => link.id === formatId(id))) continue;
      for (const url of peerURLs) void this.#probe(url);
    }
  }
}
