/**
 * Admits reads against a memory budget and queues those that do not fit (see `base/memory/read-memory.ts`). A
 * reservation is held until the response is sent. The budget is partitioned into lanes, so that single
 * values, pages and stream chunks wait neither for large range reads nor for each other.
 *
 * A response that waits for a slow client would block its lane for as long as that client likes. Canceling it would fail a
 * healthy client on a thin link. Instead, it stops counting toward its lane for as long as the member has memory to spare.
 */
import { GrpcCode } from "@kvorum/proto";
import type { CallClient, LongCallKind } from "../service.ts";
import { RpcError } from "../status.ts";
import type { Clock } from "../../../base/env/env.ts";
import { getConnectionShare } from "../../../base/lib/client-share.ts";
import { FairQueue } from "../../../base/lib/fair-queue.ts";
import { ReadQueued } from "../../../base/memory/read-memory.ts";
import { checkCounter, type SelfChecking, sumOf } from "../../../base/lib/invariants.ts";
import type { OnRejection } from "../rejections.ts";

const MIB = 1024 * 1024;
/** Reads up to this size need no reservation. */
export const SMALL_READ_BYTES: number = 64 * 1024;
/** A lane starts at most one read larger than this per event-loop iteration. */
const MEDIUM_READ_BYTES = 4 * 1024 * 1024;
/** The fraction of a lane that one connection may reserve. */
const CLIENT_FRACTION = 1 / 2;
const CHECK_INTERVAL_MS = 1_000;
/** Reads pass slow responses until all lanes hold this fraction of what a single read may take. */
const SPARE_FRACTION = 1 / 2;

const CANCELED = new RpcError(GrpcCode.Canceled, "context canceled");

/** A read uses the first lane whose `readBytesMax` it fits. Only streaming calls use the lane marked `isForStreams`. */
const LANES = [
  { fraction: 2 / 16, readBytesMax: MEDIUM_READ_BYTES, isForStreams: true },
  { fraction: 1 / 16, readBytesMax: 512 * 1024, isForStreams: false },
  { fraction: 3 / 16, readBytesMax: MEDIUM_READ_BYTES, isForStreams: false },
  { fraction: 10 / 16, readBytesMax: Infinity, isForStreams: false },
] as const;
/** Each kind of long-running call has its own additional lane, because it may hold memory for minutes. */
const LONG_LANE_FRACTION = 1 / 4;
/**
 * Minimum size of those lanes. A client that merges several history streams needs them all admitted at once, or they
 * would block each other.
 */
const LONG_LANE_BYTES_MIN = 32 * MIB;

/** A call is stalled if its client transfers less than `STALL_BYTES` in `STALL_MS`. */
export const STALL_MS = 5_000;
const STALL_BYTES = 128 * 1024;

/** The transfer of a call's data to or from its client. */
export interface Delivery {
  /** Returns the bytes transferred since the previous call to this method. */
  progress(): number;
  /** Reports whether the transfer is waiting on the client rather than on the handler. */
  waitsForClient(): boolean;
  /** Cancels the call and discards the rest of the response. */
  cancel(): void;
}

export interface ReadAdmissionOptions extends LaneOptions {
  /** A single read that needs more than this is rejected, because it would exhaust the process's memory. */
  readonly readBytesMax: number;
}

export class ReadAdmission implements SelfChecking {
  readonly #options: ReadAdmissionOptions;
  readonly #readLanes: readonly Lane[];
  readonly #longLanes: Readonly<Record<LongCallKind, Lane>>;
  readonly #lanes: readonly Lane[];

  constructor(options: ReadAdmissionOptions) {
    const spareBytes = (): number =>
      this.#lanes.reduce(
        (spare, each) => spare - each.reservedBytes,
        options.readBytesMax * SPARE_FRACTION,
      );
    const lane = (fraction: number, bytesMin = 0): Lane =>
      new Lane(
        { ...options, bytesMax: Math.max(options.bytesMax * fraction, bytesMin) },
        spareBytes,
      );
    const longLane = (): Lane => lane(LONG_LANE_FRACTION, LONG_LANE_BYTES_MIN);
    this.#options = options;
    this.#readLanes = LANES.map(({ fraction }) => lane(fraction));
    this.#longLanes = { snapshot: longLane(), scan: longLane(), upload: longLane() };
    this.#lanes = [...this.#readLanes, ...Object.values(this.#longLanes)];
  }

  get readBytesMax(): number {
    return this.#options.readBytesMax;
  }

  /** Memory reserved for reads, excluding long-running calls. */
  get reservedBytes(): number {
    return this.#readLanes.reduce((sum, lane) => sum + lane.reservedBytes, 0);
  }

  get queued(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.queued, 0);
  }

  reservedFor(client: CallClient): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.reservedFor(client), 0);
  }

  checkInvariants(): void {
    for (const lane of this.#lanes) lane.checkInvariants();
  }

  /** `client` must be the same object for all calls of a connection. */
  open(client: CallClient, delivery: Delivery, isStream = false): Reservation {
    return new Reservation(client, delivery, {
      forRead: (bytes) => {
        const index = LANES.findIndex(
          (lane) => bytes <= lane.readBytesMax && (isStream || !lane.isForStreams),
        );
        return this.#readLanes[index]!;
      },
      long: this.#longLanes,
      options: this.#options,
    });
  }
}

interface Lanes {
  readonly forRead: (bytes: number) => Lane;
  readonly long: Readonly<Record<LongCallKind, Lane>>;
  readonly options: ReadAdmissionOptions;
}

/** The memory reserved by one call. */
export class Reservation implements Holder {
  readonly client: CallClient;
  readonly #delivery: Delivery;
  readonly #lanes: Lanes;
  #lane: Lane | undefined;
  #isSending = false;
  /** True for a long-running call, whose reservation is independent of its message sizes. */
  #isLongRunning = false;
  /** Time elapsed and bytes transferred since the client last transferred `STALL_BYTES`. */
  #slowMs = 0;
  #slowBytes = 0;
  /** The consecutive checks at which the call was waiting for its client. */
  #waitingChecks = 0;

  constructor(client: CallClient, delivery: Delivery, lanes: Lanes) {
    this.client = client;
    this.#delivery = delivery;
    this.#lanes = lanes;
  }

  get isSending(): boolean {
    return this.#isSending;
  }

  /** True once the call has waited for its client for a whole check interval. */
  get isSlow(): boolean {
    return this.#waitingChecks > 1;
  }

  get isStalled(): boolean {
    return this.#slowMs >= STALL_MS;
  }

  /** Grows the reservation to `bytes`, or releases it and throws `ReadQueued`. See `ReadMemory`. */
  reserve(bytes: number, certainBytes = 0): void {
    if (certainBytes > this.#lanes.options.readBytesMax) throw this.#rejectTooLarge();
    // Each chunk of a stream is admitted separately, so that streams interleave fairly.
    if (this.#isSending) this.release();
    if (bytes <= Math.max(SMALL_READ_BYTES, this.#lane?.reservedBy(this) ?? 0)) return;
    this.#switchLane(this.#lanes.forRead(bytes)).reserve(this, bytes);
  }

  /** Reserves `bytes` until the call ends, or throws `ReadQueued`. */
  reserveUntilEnd(kind: LongCallKind, bytes: number): void {
    const lane = this.#switchLane(this.#lanes.long[kind]);
    this.#isLongRunning = true;
    if (lane.reservedBy(this) === 0) lane.reserve(this, bytes);
  }

  /** Replaces the estimate for a read with the memory that its response actually retains. */
  markSending(bytes: number): void {
    if (!this.#isLongRunning) {
      const estimate = this.#lane?.reservedBy(this) ?? 0;
      this.#switchLane(this.#lanes.forRead(Math.max(bytes, estimate))).set(this, bytes);
    }
    this.#isSending = true;
    this.#slowMs = 0;
  }

  /** Called when the call ends. If a response is still being sent, the transport releases the reservation later. */
  callEnded(): void {
    if (!this.#isSending) this.release();
  }

  release(): void {
    this.#lane?.remove(this);
    this.#lane = undefined;
    this.#isSending = false;
    this.#slowMs = 0;
    this.#waitingChecks = 0;
  }

  cancel(): void {
    this.release();
    this.#delivery.cancel();
  }

  /** Counts checks rather than elapsed time, so that a blocked event loop is not blamed on the client. */
  checkProgress(): void {
    const waitsForClient = this.#isLongRunning ? this.#delivery.waitsForClient() : this.#isSending;
    this.#waitingChecks = waitsForClient ? this.#waitingChecks + 1 : 0;
    this.#slowMs += CHECK_INTERVAL_MS;
    this.#slowBytes += this.#delivery.progress();
    if (waitsForClient && this.#slowBytes < STALL_BYTES) return;
    this.#slowMs = 0;
    this.#slowBytes = 0;
  }

  #rejectTooLarge(): RpcError {
    const { onRejection, readBytesMax } = this.#lanes.options;
    onRejection("read_too_large", this.client.address);
    return new RpcError(
      GrpcCode.ResourceExhausted,
      `the response needs more than ${Math.floor(readBytesMax / MIB)} MiB, this member's memory limit for one read: ` +
        "read the keys in pages, or give the member more memory",
    );
  }

  #switchLane(lane: Lane): Lane {
    if (lane !== this.#lane) this.release();
    this.#lane = lane;
    return lane;
  }
}

/** A call that holds or is waiting for memory in a lane. */
interface Holder {
  readonly client: CallClient;
  readonly isSlow: boolean;
  readonly isStalled: boolean;
  /** Called every `CHECK_INTERVAL_MS`. */
  checkProgress(): void;
  /** Releases the memory and cancels the call. */
  cancel(): void;
}

interface LaneOptions {
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly onRejection: OnRejection;
}

interface Waiter extends PromiseWithResolvers<void> {
  readonly holder: Holder;
  readonly bytes: number;
}

/** One partition of the budget. It is shared fairly between clients, and admits the reads of each connection in FIFO order. */
class Lane {
  reservedBytes = 0;
  queued = 0;
  readonly #options: LaneOptions;
  readonly #spareBytes: () => number;
  readonly #holders = new Map<Holder, number>();
  /** The holders that were slow at the last check. */
  #slow: readonly Holder[] = [];
  readonly #clientBytes = new Map<CallClient, number>();
  readonly #queues = new Map<CallClient, Map<Holder, Waiter>>();
  /** The connections whose first waiter fits their quota, and the same as a set. */
  readonly #candidates = new FairQueue<CallClient>(MEDIUM_READ_BYTES);
  readonly #isCandidate = new Set<CallClient>();
  /**
   * Set once a large read has started in this event-loop iteration. Transactions read synchronously and block the event
   * loop, so further reads wait for the next iteration.
   */
  #hasStartedLargeRead = false;
  #isAdmissionScheduled = false;
  #isCheckScheduled = false;

  constructor(options: LaneOptions, spareBytes: () => number) {
    this.#options = options;
    this.#spareBytes = spareBytes;
  }

  reservedBy(holder: Holder): number {
    return this.#holders.get(holder) ?? 0;
  }

  reservedFor(client: CallClient): number {
    return this.#clientBytes.get(client) ?? 0;
  }

  reserve(holder: Holder, bytes: number): void {
    const held = this.reservedBy(holder);
    const fits = this.#fitsLane(holder, bytes) && this.#fitsClientQuota(holder, bytes);
    if (fits && held > 0) return this.set(holder, bytes);
    if (fits && this.queued === 0 && !this.#hasStartedLargeRead) return this.#admit(holder, bytes);
    // Doubling limits how often a read restarts when its estimate keeps growing.
    const waiter = { ...Promise.withResolvers<void>(), holder, bytes: Math.max(bytes, 2 * held) };
    this.#queues.getOrInsert(holder.client, new Map()).set(holder, waiter);
    this.queued += 1;
    this.set(holder, 0);
    throw new ReadQueued(waiter.promise);
  }

  set(holder: Holder, bytes: number): void {
    const { client } = holder;
    const delta = bytes - this.reservedBy(holder);
    this.reservedBytes += delta;
    setUnlessZero(this.#holders, holder, bytes);
    setUnlessZero(this.#clientBytes, client, this.reservedFor(client) + delta);
    if (this.queued > 0) {
      this.#offer(client);
      this.#scheduleAdmission();
    }
    this.#scheduleCheck();
  }

  remove(holder: Holder): void {
    const waiter = this.#queues.get(holder.client)?.get(holder);
    if (waiter !== undefined) {
      this.#dequeue(holder);
      this.#options.onRejection("read_queue", holder.client.address);
      waiter.reject(CANCELED);
    }
    this.set(holder, 0);
  }

  checkInvariants(): void {
    checkCounter(
      "ReadAdmission.reservedBytes",
      this.reservedBytes,
      sumOf(this.#holders.values(), Number),
    );
    checkCounter(
      "ReadAdmission.clientBytes",
      sumOf(this.#clientBytes.values(), Number),
      this.reservedBytes,
    );
    checkCounter(
      "ReadAdmission.queued",
      this.queued,
      sumOf(this.#queues.values(), ({ size }) => size),
    );
  }

  /** A read larger than the whole lane is admitted only when no other read counts toward it. */
  #fitsLane(holder: Holder, bytes: number): boolean {
    const held = this.reservedBy(holder);
    let others = this.reservedBytes - held;
    if (this.#slow.length > 0 && bytes - held <= this.#spareBytes()) {
      for (const each of this.#slow)
        if (each.isSlow && each !== holder) others -= this.reservedBy(each);
    }
    return others < 1 || others + bytes <= this.#options.bytesMax;
  }

  #fitsClientQuota(holder: Holder, bytes: number): boolean {
    const others = this.reservedFor(holder.client) - this.reservedBy(holder);
    return others === 0 || others + bytes <= this.#options.bytesMax * CLIENT_FRACTION;
  }

  #admit(holder: Holder, bytes: number): void {
    this.set(holder, bytes);
    if (bytes <= MEDIUM_READ_BYTES) return;
    this.#hasStartedLargeRead = true;
    this.#scheduleAdmission();
  }

  #dequeue(holder: Holder): void {
    const queue = this.#queues.get(holder.client)!;
    queue.delete(holder);
    this.queued -= 1;
    if (queue.size === 0) this.#queues.delete(holder.client);
    if (this.queued > 0) return;
    this.#candidates.removeWhile(() => true);
    this.#isCandidate.clear();
  }

  /** Returns the connection's first waiter, if it fits the connection's quota. */
  #findEligible(client: CallClient): Waiter | undefined {
    const waiter = this.#queues.get(client)?.values().next().value;
    return waiter && this.#fitsClientQuota(waiter.holder, waiter.bytes) ? waiter : undefined;
  }

  #offer(client: CallClient): void {
    const waiter = this.#isCandidate.has(client) ? undefined : this.#findEligible(client);
    if (waiter === undefined) return;
    this.#isCandidate.add(client);
    this.#candidates.push(getConnectionShare(client), client, Math.ceil(waiter.bytes));
  }

  /** Yields the first waiter of each connection. */
  *#heads(): Generator<Waiter> {
    for (const queue of this.#queues.values()) yield queue.values().next().value!;
  }

  #scheduleAdmission(): void {
    if (this.#isAdmissionScheduled) return;
    this.#isAdmissionScheduled = true;
    this.#options.clock.defer(() => {
      this.#isAdmissionScheduled = false;
      this.#hasStartedLargeRead = false;
      this.#admitQueued();
    });
  }

  #admitQueued(): void {
    while (this.#candidates.size > 0 && !this.#hasStartedLargeRead) {
      const client = this.#candidates.peek()!;
      const waiter = this.#findEligible(client);
      // Reads that are due later must not overtake this one, or it could starve.
      if (waiter !== undefined && !this.#fitsLane(waiter.holder, waiter.bytes)) return;
      this.#candidates.shift();
      this.#isCandidate.delete(client);
      if (waiter === undefined) continue;
      this.#dequeue(waiter.holder);
      this.#admit(waiter.holder, waiter.bytes);
      waiter.resolve();
    }
  }

  #scheduleCheck(): void {
    if (this.#isCheckScheduled || this.#holders.size === 0) return;
    this.#isCheckScheduled = true;
    this.#options.clock.setTimer(CHECK_INTERVAL_MS, () => {
      this.#isCheckScheduled = false;
      for (const holder of this.#holders.keys()) holder.checkProgress();
      this.#slow = [...this.#holders.keys()].filter(({ isSlow }) => isSlow);
      if (this.queued > 0) {
        this.#cancelStalled();
        this.#scheduleAdmission();
      }
      this.#scheduleCheck();
    });
  }

  /** Cancels the stalled responses that block a queued read. */
  #cancelStalled(): void {
    const isLaneFull = [...this.#heads()].some(
      ({ holder, bytes }) => this.#fitsClientQuota(holder, bytes) && !this.#fitsLane(holder, bytes),
    );
    const holders = [...this.#holders.keys()];
    // A client that reads its responses sequentially will free its own quota.
    const readingClients = new Set(
      holders.filter((holder) => !holder.isStalled).map((holder) => holder.client),
    );
    for (const holder of holders) {
      const { client } = holder;
      const blocksClient = this.#queues.has(client) && !readingClients.has(client);
      if (!holder.isStalled || !(isLaneFull || blocksClient)) continue;
      this.#options.onRejection("unread_response", client.address);
      holder.cancel();
    }
  }
}

function setUnlessZero<Key>(map: Map<Key, number>, key: Key, value: number): void {
  if (value === 0) map.delete(key);
  else map.set(key, value);
}
