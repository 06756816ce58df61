/**
 * Tracks the memory of the peers, because each of them applies the writes that this member accepts. Two members exchange
 * reports when they connect, when a report changes, and every second while one of them is short of memory. An alarm in the
 * log would outlive its member, and etcd would not know it.
 */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import type { MemoryReport, Transport } from "../interfaces.ts";

const INTERVAL_MS = 1_000;

export type Peer = Pick<ClusterMember, "id" | "name" | "isLearner">;

export interface PeerMemoryOptions {
  readonly peers: () => readonly Peer[];
  readonly transport: Pick<Transport, "activeSince" | "peer">;
}

export interface PeerReport {
  readonly peer: Peer;
  readonly report: MemoryReport;
  readonly isConnected: boolean;
}

export class PeerMemory {
  readonly #options: PeerMemoryOptions;
  readonly #reports = new Map<string, MemoryReport>();
  /** The report that each peer has, and the connection during which it was sent. */
  readonly #sent = new Map<string, { report: MemoryReport; activeSince: number }>();
  readonly #inFlight = new Set<bigint>();
  #own: MemoryReport | undefined;
  #connected = 0;
  #nextMs = 0;

  constructor(options: PeerMemoryOptions) {
    this.#options = options;
  }

  /** The last report of each current peer that has sent one. */
  list(): PeerReport[] {
    const { peers, transport } = this.#options;
    return peers().flatMap((peer) => {
      const report = this.#reports.get(formatId(peer.id));
      if (report === undefined) return [];
      return [{ peer, report, isConnected: transport.activeSince(peer.id) !== undefined }];
    });
  }

  receive(report: MemoryReport): void {
    this.#reports.set(report.id, report);
  }

  /** `own` is the same object for as long as it does not change. */
  tick(nowMs: number, own: MemoryReport): void {
    const { transport } = this.#options;
    const all = this.#options.peers();
    // A new non-voter must have a report before it has a snapshot.
    const connected = all.filter(({ id }) => transport.activeSince(id) !== undefined).length;
    if (own === this.#own && connected === this.#connected && nowMs < this.#nextMs) return;
    this.#connected = connected;
    this.#own = own;
    this.#nextMs = nowMs + INTERVAL_MS;
    const peers = new Map(all.map(({ id }) => [formatId(id), id]));
    for (const map of [this.#reports, this.#sent]) {
      for (const key of map.keys()) if (!peers.has(key)) map.delete(key);
    }
    for (const [key, id] of peers) {
      const activeSince = transport.activeSince(id);
      const [report, sent] = [this.#reports.get(key), this.#sent.get(key)];
      const isShort = report !== undefined && report.level !== "ok";
      if (activeSince === undefined) {
        // It may return with more memory, so its shortage must not stop writes again before it has reported.
        if (isShort) this.#reports.set(key, { ...report, level: "ok" });
        continue;
      }
      const isCurrent = sent?.report === own && sent.activeSince === activeSince;
      const hasNews = own.level !== "ok" || (own.spare !== undefined && !isCurrent);
      if (hasNews || isShort) void this.#exchange(id, own, activeSince);
    }
  }

  async #exchange(id: bigint, report: MemoryReport, activeSince: number): Promise<void> {
    const peer = this.#options.transport.peer(id);
    if (peer === undefined || this.#inFlight.has(id)) return;
    this.#inFlight.add(id);
    try {
      this.receive(await peer.exchangeMemory(report));
    } catch (error) {
      // The last report stands until the next attempt, unless the peer has been downgraded.
      if (!(error instanceof EtcdError && error.code === GrpcCode.Unimplemented)) return;
      this.#reports.delete(formatId(id));
    } finally {
      this.#inFlight.delete(id);
    }
    this.#sent.set(formatId(id), { report, activeSince });
  }
}
