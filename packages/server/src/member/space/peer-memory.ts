/**
 * Tracks the peers that are short of memory, because each of them applies the writes that this member accepts. Two
 * members exchange reports only while one of them is short. An alarm in the log would outlive its member, and etcd and
 * earlier releases would not know it.
 */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { formatId } from "../../membership/member.ts";
import type { MemoryReport, Transport } from "../interfaces.ts";

const INTERVAL_MS = 1_000;

export interface PeerMemoryOptions {
  readonly peerIds: () => readonly bigint[];
  readonly transport: Pick<Transport, "activeSince" | "peer">;
}

export class PeerMemory {
  readonly #options: PeerMemoryOptions;
  readonly #reports = new Map<string, MemoryReport>();
  readonly #inFlight = new Set<bigint>();
  #sentLevel: MemoryReport["level"] = "ok";
  #nextMs = 0;

  constructor(options: PeerMemoryOptions) {
    this.#options = options;
  }

  /** The reports of the peers that are short of memory. */
  get reports(): Iterable<MemoryReport> {
    return this.#reports.values();
  }

  receive(report: MemoryReport): void {
    if (report.level === "ok") this.#reports.delete(report.id);
    else this.#reports.set(report.id, report);
  }

  tick(nowMs: number, own: MemoryReport): void {
    const hasChanged = own.level !== this.#sentLevel;
    const hasNews = hasChanged || own.level !== "ok";
    if (!hasNews && this.#reports.size === 0) return;
    if (!hasChanged && nowMs < this.#nextMs) return;
    this.#sentLevel = own.level;
    this.#nextMs = nowMs + INTERVAL_MS;
    const { peerIds, transport } = this.#options;
    const connected = peerIds().filter((id) => transport.activeSince(id) !== undefined);
    // A member that is down or removed must not stop the others' writes.
    for (const sender of this.#reports.keys()) {
      if (!connected.some((id) => formatId(id) === sender)) this.#reports.delete(sender);
    }
    for (const id of connected) {
      if (hasNews || this.#reports.has(formatId(id))) void this.#exchange(id, own);
    }
  }

  async #exchange(id: bigint, own: MemoryReport): Promise<void> {
    const peer = this.#options.transport.peer(id);
    if (peer === undefined || this.#inFlight.has(id)) return;
    this.#inFlight.add(id);
    try {
      this.receive(await peer.exchangeMemory(own));
    } catch (error) {
      // The last report stands until the next attempt, unless the peer has been downgraded.
      const isUnsupported = error instanceof EtcdError && error.code === GrpcCode.Unimplemented;
      if (isUnsupported) this.#reports.delete(formatId(id));
    } finally {
      this.#inFlight.delete(id);
    }
  }
}
