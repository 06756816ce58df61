/**
 * Keeps the connections, streams and watchers of a member's clients within the memory that it has for them. It acts on the
 * source of the pressure, which it finds by what each connection holds, because all clients may share one user and address.
 *
 * - If large connections take the most, or have grown, their new watchers wait, and above the budget they lose their newest.
 * - If many small connections do, some are closed above the budget. Their clients reconnect at once, so new connections
 *   from those hosts are then admitted at a limited rate.
 */
import type { Socket } from "node:net";
import type { ClientPressure } from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import {
  bothKinds,
  type MemoryKind,
  type MemorySizes,
  usedFraction,
} from "../../../base/memory/memory-sizes.ts";
import { assert } from "../../../base/lib/assert.ts";
import { checkCounter, type SelfChecking, sumOf } from "../../../base/lib/invariants.ts";
import { type AccountTotals, ClientAccount, dominantClass, sizeClass } from "./client-account.ts";
import { clientAddress, clientHost } from "../client-address.ts";
import { getConnectionUsage, orderForEviction } from "../connection-usage.ts";
import { PREFACE_TIMEOUT_MS } from "../http2/limits.ts";
import type { OnRejection } from "../rejections.ts";

const KIB = 1024;
/** The measured memory of an idle connection, with 8 KiB for the kernel's socket. */
const PLAIN_CONNECTION: MemorySizes = { heap: 14 * KIB, process: 28 * KIB };
const TLS_CONNECTION: MemorySizes = { heap: 16 * KIB, process: 76 * KIB };
/** The heap's pages also hold garbage and free space. */
const RESIDENT_PER_HEAP_BYTE = 1.25;
/** A connection whose calls take this much is large. */
const LARGE_BYTES = 256 * KIB;
/** The source is restricted from this fraction of the budget on. The rest is for the other clients. */
const RESTRICT_RATIO = 0.9;
const SHED_TO_RATIO = 0.98;
/** A connection with this fraction of the budget is restricted even if others take more, or it would displace them. */
const SHARE_MAX = 0.25;
const SURVEY_INTERVAL_MS = 250;
/** A survey visits every connection, so it is less frequent if there are very many. */
const SURVEY_MS_PER_CONNECTION = 0.05;
/** A burst is surveyed early each time that it has taken this fraction of the budget. */
const BURST_RATIO = 0.05;
/** Large or small connections have grown once they have taken this further fraction of the used memory. */
const GROWTH_RATIO = 0.04;
/** Closing more than this in one event-loop iteration would stall it. */
const SHED_BYTES_MAX = 8192 * KIB;
/** A TLS handshake takes a millisecond or two, so this rate leaves most of the time to the other clients. */
const ADMISSIONS_PER_SECOND = 160;
/** A host is paced for this long after it has lost a connection. */
const PACED_MS = 10_000;
/** A waiting connection takes about 2 KiB. */
const WAITING_MAX = 4096;

class ConnectionAccount extends ClientAccount {
  readonly socket: Socket;
  readonly overhead: MemorySizes;

  constructor(socket: Socket, overhead: MemorySizes, totals: AccountTotals) {
    super(totals);
    this.socket = socket;
    this.overhead = overhead;
  }
}

interface WaitingConnection {
  readonly sinceMs: number;
  readonly admit: () => void;
}

export class ClientMemory implements SelfChecking {
  /** Defined while the budget is nearly exhausted. */
  pressure: ClientPressure | undefined = undefined;
  /** Defined with `pressure`: what the connections that are not restrained held at the last survey. */
  unrestrained: MemorySizes | undefined = undefined;
  refusedWatchers = 0;
  readonly #clock: Clock;
  readonly #onRejection: OnRejection;
  /** In accept order. */
  readonly #accounts = new Map<Socket, ConnectionAccount>();
  readonly #waiting = new Map<Socket, WaitingConnection>();
  /** The time until which the new connections of each host wait for admission. */
  readonly #pacedHosts = new Map<string | undefined, number>();
  readonly #used = { heap: 0, process: 0 };
  readonly #totals: AccountTotals = {
    add: (bytes) => this.#add(bytes, bytes * RESIDENT_PER_HEAP_BYTE),
    onWatcherRefused: (isRepeated) => {
      this.refusedWatchers += Number(!isRepeated);
      if (!this.#hasRejected) this.#growth!.isLarge = true;
      this.#hasRejected = true;
    },
  };
  #budget: MemorySizes = { heap: Infinity, process: Infinity };
  #restricted: ConnectionAccount[] = [];
  /** The connections that have been restricted, or among the source of a shedding, since the pressure began. */
  readonly #restrained = new Set<ConnectionAccount>();
  /** The memory of the large and the small connections when either last grew under pressure, and which did. */
  #growth: { large: number; small: number; isLarge: boolean } | undefined = undefined;
  /** The usage that starts a survey without waiting for the timer. */
  #surveyRatio = RESTRICT_RATIO;
  /** True from the first refusal or eviction until the pressure ends. */
  #hasRejected = false;
  #hasTimer = false;

  constructor(clock: Clock, onRejection: OnRejection) {
    this.#clock = clock;
    this.#onRejection = onRejection;
  }

  /** An estimate. */
  get used(): MemorySizes {
    return this.#used;
  }

  setBudget(budget: MemorySizes): void {
    this.#budget = budget;
    this.#surveyIfDue();
  }

  /** Calls `serve` once the connection may start its handshake. */
  accept(socket: Socket, isSecure: boolean, serve: (socket: Socket) => void): void {
    const admit = (): void => {
      this.#open(socket, isSecure ? TLS_CONNECTION : PLAIN_CONNECTION);
      serve(socket);
    };
    socket.once("close", () => this.#close(socket));
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= (this.#pacedHosts.get(clientHost(socket)) ?? -Infinity)) return admit();
    this.#waiting.set(socket, { sinceMs: nowMs, admit });
    if (this.#waiting.size > WAITING_MAX) this.#evict(this.#waiting.keys().next().value!);
  }

  /** Closes the connections that wait for admission. */
  stop(): void {
    for (const socket of this.#waiting.keys()) socket.destroy();
  }

  checkInvariants(): void {
    const accounts = [...this.#accounts.values()];
    const heapBytes = sumOf(accounts, ({ bytes, overhead }) => bytes + overhead.heap);
    checkCounter("ClientMemory.used", this.#used.heap, heapBytes);
    const areOpen = [...this.#restrained].every(({ socket }) => this.#accounts.has(socket));
    assert(areOpen, "ClientMemory: a closed connection counts as restrained");
  }

  get #ratio(): number {
    return usedFraction(this.#used, this.#budget);
  }

  #open(socket: Socket, overhead: MemorySizes): void {
    const account = new ConnectionAccount(socket, overhead, this.#totals);
    getConnectionUsage(socket).account = account;
    this.#accounts.set(socket, account);
    this.#add(overhead.heap, overhead.process);
  }

  #close(socket: Socket): void {
    this.#waiting.delete(socket);
    const account = this.#accounts.get(socket);
    if (account === undefined) return;
    this.#accounts.delete(socket);
    this.#restrained.delete(account);
    account.close();
    this.#add(-account.overhead.heap, -account.overhead.process);
  }

  #add(heapBytes: number, processBytes: number): void {
    this.#used.heap += heapBytes;
    this.#used.process += processBytes;
    if (heapBytes > 0) this.#surveyIfDue();
  }

  #surveyIfDue(): void {
    if (this.#ratio >= this.#surveyRatio) this.#surveySoon();
  }

  #surveySoon(): void {
    this.#surveyRatio = Infinity;
    this.#clock.defer(() => this.#survey());
  }

  #survey(): void {
    for (const account of this.#restricted.splice(0)) account.setRestricted(false);
    const before = this.#ratio;
    if (before >= RESTRICT_RATIO) {
      this.#restrainSource();
    } else {
      this.pressure = this.unrestrained = this.#growth = undefined;
      this.#hasRejected = false;
      this.#restrained.clear();
      this.#pacedHosts.clear();
    }
    const ratio = this.#ratio;
    this.#surveyRatio = this.pressure === undefined ? RESTRICT_RATIO : ratio + BURST_RATIO;
    if (ratio > 1 && ratio < before) this.#surveySoon();
    if (this.pressure !== undefined || this.#waiting.size > 0) this.#startTimer();
  }

  #startTimer(): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    const intervalMs = Math.max(SURVEY_INTERVAL_MS, this.#accounts.size * SURVEY_MS_PER_CONNECTION);
    this.#clock.setTimer(intervalMs, () => {
      this.#hasTimer = false;
      for (const [host, untilMs] of this.#pacedHosts) {
        if (untilMs <= this.#clock.monotonicMs()) this.#pacedHosts.delete(host);
      }
      this.#admitWaiting(Math.ceil((ADMISSIONS_PER_SECOND * intervalMs) / 1000));
      this.#survey();
    });
  }

  #restrainSource(): void {
    const accounts = [...this.#accounts.values()];
    // Large connections count together, because several that leak at different rates fall into different classes.
    const large = accounts.filter(({ bytes }) => bytes >= LARGE_BYTES);
    const largeBytes = large.reduce((sum, { bytes }) => sum + bytes, 0);
    const isLarge = this.#isSourceLarge(largeBytes * RESIDENT_PER_HEAP_BYTE);
    const dominant = dominantClass(isLarge ? large : accounts, ({ overhead }) => overhead.process);
    const source = accounts.filter(({ bytes }) => sizeClass(bytes) === dominant);
    const shareBytes = SHARE_MAX * Math.min(this.#budget.heap, this.#budget.process);
    this.#restricted = large.filter(
      ({ bytes }) => bytes >= shareBytes || sizeClass(bytes) === dominant,
    );
    const ratio = this.#ratio;
    const excessBytes = ratio > 1 ? this.#used.process * (1 - SHED_TO_RATIO / ratio) : 0;
    const bytes = Math.min(excessBytes, SHED_BYTES_MAX);
    if (bytes > 0) {
      this.#hasRejected = true;
      for (const account of source) this.#restrained.add(account);
    }
    this.pressure =
      dominant >= LARGE_BYTES
        ? this.#shedCalls(source, bytes)
        : this.#shedConnections(source, bytes);
    for (const account of this.#restricted) {
      account.setRestricted(true);
      this.#restrained.add(account);
    }
    this.unrestrained = bothKinds((kind) => this.#used[kind] - this.#restrainedBytes(kind));
  }

  /** A leak of watchers stays the source while it is shed, or the steady connections beside it would be next. */
  #isSourceLarge(large: number): boolean {
    const small = this.#used.process - large;
    const step = this.#used.process * GROWTH_RATIO;
    const before = this.#growth ?? { large, small, isLarge: large > small };
    const hasGrown = Math.max(large - before.large, small - before.small) > step;
    const isLarge = large - before.large > small - before.small;
    this.#growth = hasGrown ? { large, small, isLarge } : before;
    return large > small || (this.#growth.isLarge && large > step);
  }

  #restrainedBytes(kind: MemoryKind): number {
    const factor = kind === "heap" ? 1 : RESIDENT_PER_HEAP_BYTE;
    let total = 0;
    for (const { bytes, overhead } of this.#restrained) total += bytes * factor + overhead[kind];
    return total;
  }

  #shedCalls(source: ConnectionAccount[], bytes: number): ClientPressure {
    source.sort((a, b) => b.bytes - a.bytes);
    let remaining = bytes / RESIDENT_PER_HEAP_BYTE;
    for (const account of source) {
      if (remaining <= 0) break;
      this.#onRejection("stream_memory", clientAddress(account.socket));
      remaining -= account.shed(Math.min(remaining, account.bytes / 2));
    }
    return this.#describe("streams", clientAddress(source[0]!.socket));
  }

  #shedConnections(source: readonly ConnectionAccount[], bytes: number): ClientPressure {
    const sockets = orderForEviction(source.map(({ socket }) => socket));
    const typical = getConnectionUsage(sockets[Math.floor(sockets.length / 4)]!);
    const targetBytes = this.#used.process - bytes;
    // The end of the order holds other clients, so a large excess takes several surveys.
    for (const socket of sockets.slice(0, Math.ceil(sockets.length / 4))) {
      if (this.#used.process <= targetBytes) break;
      this.#pacedHosts.set(clientHost(socket), this.#clock.monotonicMs() + PACED_MS);
      this.#evict(socket);
    }
    return this.#describe("connections", typical.host ?? "unknown");
  }

  #describe(cause: ClientPressure["cause"], source: string): ClientPressure {
    return {
      cause,
      source,
      connections: this.#accounts.size,
      usedBytes: Math.round(this.#used.process),
    };
  }

  #evict(socket: Socket): void {
    this.#onRejection("connection_memory", clientAddress(socket));
    this.#close(socket);
    const { retire } = getConnectionUsage(socket);
    if (retire === undefined) socket.destroy();
    else retire();
  }

  /**
   * Admits the newest first. Evicted clients return right after a survey, so any other client is likely to be ahead of
   * them. Those that keep waiting time out, and only then do gRPC clients back off.
   */
  #admitWaiting(count: number): void {
    const expiredMs = this.#clock.monotonicMs() - PREFACE_TIMEOUT_MS;
    let remaining = count;
    for (const [socket, { sinceMs, admit }] of [...this.#waiting].reverse()) {
      if (remaining-- > 0) {
        this.#waiting.delete(socket);
        if (!socket.destroyed) admit();
      } else if (sinceMs < expiredMs) {
        this.#evict(socket);
      }
    }
  }
}
