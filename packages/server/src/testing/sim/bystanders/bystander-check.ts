/**
 * Checks that bystanders are served in time. A failure is excused only where it would also happen without the other client:
 * during an outage that the run has caused, or because the data has reached a limit, alone or beside clients that the
 * member has no reason to restrain.
 */
import { EtcdErrors, MEMORY_REFUSAL } from "@kvorum/proto";
import { measureData } from "../../../member/memory/measure-data.ts";
import { MemoryBudget } from "../../../member/memory/memory-budget.ts";
import { RpcError } from "../../../transport/rpc/status.ts";
import { Violation } from "../commit-record.ts";
import type { SimClock } from "../sim-clock.ts";
import type { ClientPort } from "./client-port.ts";
import type { DataLedger } from "./data-ledger.ts";
import { MIB } from "./draw.ts";
import type { Server } from "./serving-cluster.ts";

/** An application may wait for the two seconds that lagging watchers get, and for one more. */
export const WAIT_MS_MAX = 3_000;
/** The outage that a member's exit causes begins at most this long after it. */
export const EXIT_POLL_MS = 50;
/** Rejected writes resume at 95% of the memory budget, and the data is sampled only now and then. */
const FULL_MEMORY_RATIO = 0.93;
/** docs/reference/resource-limits.md: the data leaves clients what they hold and a sixth, of 75% less the hysteresis. */
const CLIENT_MARGIN = 1.18;
const FULL_SHARED_FRACTION = 0.71;
/** A member's report of its memory takes a moment to reach the others. */
const MEMORY_REPORT_MS = 2_000;
/** etcd's file has at least this much overhead, so it would exceed the quota too. */
const FULL_QUOTA_RATIO = 0.8;
/** Files are rewritten only once much of them is garbage, and the copy takes space too. */
const FILE_BYTES_PER_BYTE = 2;
const FILE_SLACK_BYTES = 4 * MIB;

export class BystanderCheck {
  /** The longest wait of each kind of call, outside outages. */
  readonly longestWaits: Map<string, number> = new Map();
  /** True if a write was rejected in favor of a leak that the member could not yet tell from steady clients. */
  hasRejectedForClients = false;
  /** The total length of the outages that have ended. */
  outageMs = 0;
  readonly #clock: SimClock;
  readonly #servers: readonly Server[];
  readonly #ledger: DataLedger;
  #outages = 0;
  #outageEndMs = -Infinity;
  /** The last times at which the data filled a member's memory: alone, and together with unrestrained clients. */
  #dataFullMs = -Infinity;
  #sharedFullMs = -Infinity;
  readonly #earlierRestraints = new Map<ClientPort, number>();

  constructor(clock: SimClock, servers: readonly Server[], ledger: DataLedger) {
    this.#clock = clock;
    this.#servers = servers;
    this.#ledger = ledger;
  }

  /** Runs something during which no store could serve its clients. */
  async duringOutage(action: () => Promise<void>): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    this.#outages++;
    await action();
    this.outageMs += this.#clock.monotonicMs() - startMs;
    this.#outages--;
    this.#outageEndMs = this.#clock.monotonicMs();
  }

  get isInOutage(): boolean {
    return this.#outages > 0;
  }

  hadOutageSince(startMs: number): boolean {
    return this.isInOutage || this.#outageEndMs >= startMs;
  }

  /** Throws if something that has been due since `startMs` is late. */
  checkWait(what: string, startMs: number, boundMs: number = WAIT_MS_MAX): void {
    if (this.isInOutage) return;
    const waitMs = this.#clock.monotonicMs() - Math.max(startMs, this.#outageEndMs);
    this.longestWaits.set(what, Math.max(waitMs, this.longestWaits.get(what) ?? 0));
    if (waitMs > boundMs) throw new Violation(`${what} waited ${waitMs.toFixed(0)} ms`);
  }

  /** Resolves to the response, or to undefined after a failure that is excused or `expected`. */
  async checkCall<Response>(
    what: string,
    call: Promise<Response>,
    {
      boundMs,
      expected,
    }: { readonly boundMs?: number; readonly expected?: RegExp | undefined } = {},
  ): Promise<Response | undefined> {
    const startMs = this.#clock.monotonicMs();
    try {
      const response = await call;
      this.checkWait(what, startMs, boundMs);
      return response;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      const isExpected = expected?.test(error.message) === true;
      if (isExpected || this.hadOutageSince(startMs) || this.#isForData(error)) return undefined;
      // The failure may be the first sign of a member's exit.
      await this.#clock.sleep(EXIT_POLL_MS);
      if (this.hadOutageSince(startMs)) return undefined;
      throw new Violation(`${what} failed: ${error.message}`);
    }
  }

  /** Call several times a second. */
  sampleData(): void {
    for (const { machine, ports } of this.#servers) {
      const state = machine.member?.core.state;
      if (state === undefined) continue;
      this.#ledger.compact(state.store.compactRevision);
      const port = ports.at(-1)!;
      const { limits, clients } = port.memory;
      const { ratio, needed } = new MemoryBudget(limits, measureData(state));
      const nowMs = this.#clock.monotonicMs();
      if (ratio >= FULL_MEMORY_RATIO) this.#dataFullMs = nowMs;
      const sharedBytes = needed.process + clients.used.process * CLIENT_MARGIN;
      const isShared = sharedBytes >= limits.process * FULL_SHARED_FRACTION;
      if (!this.#isRestraining(port) && isShared) this.#sharedFullMs = nowMs;
    }
  }

  /** Reports whether the member has acted against a client since its memory last sufficed for all. */
  #isRestraining(port: ClientPort): boolean {
    const count = port.countRestraints();
    if (port.memory.clients.pressure === undefined) this.#earlierRestraints.set(port, count);
    return count > (this.#earlierRestraints.get(port) ?? 0);
  }

  #isForData({ message }: RpcError): boolean {
    if (message === EtcdErrors.noSpace.message) {
      // The peak decides, because etcd's alarm stays raised.
      const bytes = this.#ledger.peakBytes;
      return this.#servers.some(
        ({ limits }) =>
          bytes >= limits.quotaBytes * FULL_QUOTA_RATIO ||
          bytes * FILE_BYTES_PER_BYTE + FILE_SLACK_BYTES >= limits.diskBytes,
      );
    }
    if (!message.startsWith(MEMORY_REFUSAL)) return false;
    this.sampleData();
    const recentMs = this.#clock.monotonicMs() - MEMORY_REPORT_MS;
    if (this.#dataFullMs >= recentMs) return true;
    this.hasRejectedForClients ||= this.#sharedFullMs >= recentMs;
    return this.#sharedFullMs >= recentMs;
  }
}
