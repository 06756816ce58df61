/**
 * Admits reads against a memory budget and queues the rest (see `lib/read-memory.ts`). A reservation lasts until
 * the response is sent. The budget is divided into lanes, so that a single value, a page, or a chunk of a stream
 * does not wait behind whole lists, nor behind each other.
 */
import type { Clock } from "../env/env.ts";
import { createDeferred, type Deferred } from "../lib/deferred.ts";
import { ReadQueued } from "../lib/read-memory.ts";
import type { OnRejection } from "./rejections.ts";
import type { CallClient } from "./service.ts";
import { RpcError, StatusCode } from "./status.ts";

/** Reads up to this size need no reservation. */
export const SMALL_READ_BYTES: number = 64 * 1024;
const MEDIUM_READ_BYTES = 4 * 1024 * 1024;
/** A read takes the first lane that accepts it. */
const LANES = [
  { share: 2 / 16, readBytesMax: MEDIUM_READ_BYTES, isForStreams: true },
  { share: 1 / 16, readBytesMax: 512 * 1024, isForStreams: false },
  { share: 3 / 16, readBytesMax: MEDIUM_READ_BYTES, isForStreams: false },
  { share: 10 / 16, readBytesMax: Infinity, isForStreams: false },
] as const;
/** The share of a lane that one connection may reserve. */
const CLIENT_SHARE = 1 / 2;

/** A response is stalled if its client reads less than `STALL_BYTES` in `STALL_MS`. */
export const STALL_MS = 5_000;
const STALL_BYTES = 128 * 1024;
const CHECK_INTERVAL_MS = 1_000;

const CANCELED = new RpcError(StatusCode.Canceled, "context canceled");

/** A response on its way to the client. */
export interface Delivery {
  /** Bytes that the client has read since the last call. */
  progress(): number;
  /** Ends the call and discards the rest of the response. */
  cancel(): void;
}

export interface ReadAdmissionOptions {
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly onRejection: OnRejection;
}

export class ReadAdmission {
  readonly #lanes: readonly Lane[];

  constructor(options: ReadAdmissionOptions) {
    this.#lanes = LANES.map(
      ({ share }) => new Lane({ ...options, bytesMax: options.bytesMax * share }),
    );
  }

  get reservedBytes(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.reservedBytes, 0);
  }

  get queued(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.queued, 0);
  }

  reservedFor(client: CallClient): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.reservedFor(client), 0);
  }

  /** `client` must be the same object for all calls of a connection. */
  open(client: CallClient, delivery: Delivery, isStream = false): Reservation {
    return new Reservation(client, delivery, (bytes) => {
      const index = LANES.findIndex(
        (lane) => bytes <= lane.readBytesMax && (isStream || !lane.isForStreams),
      );
      return this.#lanes[index]!;
    });
  }
}

/** The memory of one call. */
export class Reservation {
  readonly client: CallClient;
  readonly delivery: Delivery;
  readonly #laneFor: (bytes: number) => Lane;
  #lane: Lane | undefined;
  #isSending = false;
  /** Time and bytes read since the client last proved that it reads. */
  #slowMs = 0;
  #slowBytes = 0;

  constructor(client: CallClient, delivery: Delivery, laneFor: (bytes: number) => Lane) {
    this.client = client;
    this.delivery = delivery;
    this.#laneFor = laneFor;
  }

  get isSending(): boolean {
    return this.#isSending;
  }

  get isStalled(): boolean {
    return this.#isSending && this.#slowMs >= STALL_MS;
  }

  /** Grows the reservation to `bytes`, or gives it up and throws `ReadQueued`. */
  reserve(bytes: number): void {
    // Each chunk of a stream is admitted separately, so that streams take turns.
    if (this.#isSending) this.release();
    if (bytes <= Math.max(SMALL_READ_BYTES, this.#lane?.heldBy(this) ?? 0)) return;
    this.#enter(this.#laneFor(bytes)).reserve(this, bytes);
  }

  /** Replaces the estimate by the memory that the response really keeps. */
  sending(bytes: number): void {
    const estimate = this.#lane?.heldBy(this) ?? 0;
    this.#enter(this.#laneFor(Math.max(bytes, estimate))).set(this, bytes);
    this.#isSending = true;
    this.#slowMs = 0;
  }

  /** Called at the end of the call. The transport releases a response that it is still sending. */
  callEnded(): void {
    if (!this.#isSending) this.release();
  }

  release(): void {
    this.#lane?.remove(this);
    this.#lane = undefined;
    this.#isSending = false;
  }

  /** Counts checks instead of time, because a blocked event loop is not the client's fault. */
  checkProgress(): void {
    this.#slowMs += CHECK_INTERVAL_MS;
    this.#slowBytes += this.delivery.progress();
    if (this.#slowBytes < STALL_BYTES) return;
    this.#slowMs = 0;
    this.#slowBytes = 0;
  }

  #enter(lane: Lane): Lane {
    if (lane !== this.#lane) this.release();
    this.#lane = lane;
    return lane;
  }
}

interface Waiter extends Deferred<void> {
  readonly reservation: Reservation;
  readonly bytes: number;
}

/** A part of the budget with its queue. Connections take turns; the reads of each are admitted in order. */
class Lane {
  reservedBytes = 0;
  queued = 0;
  readonly #options: ReadAdmissionOptions;
  readonly #holders = new Map<Reservation, number>();
  readonly #clientBytes = new Map<CallClient, number>();
  readonly #queues = new Map<CallClient, Map<Reservation, Waiter>>();
  /** Set when a large read has started in this turn: transactions read synchronously, so the next one waits. */
  #isTurnUsed = false;
  #isAdmissionDue = false;
  #isCheckDue = false;

  constructor(options: ReadAdmissionOptions) {
    this.#options = options;
  }

  heldBy(reservation: Reservation): number {
    return this.#holders.get(reservation) ?? 0;
  }

  reservedFor(client: CallClient): number {
    return this.#clientBytes.get(client) ?? 0;
  }

  reserve(reservation: Reservation, bytes: number): void {
    const held = this.heldBy(reservation);
    const fits = this.#fitsLane(reservation, bytes) && this.#fitsShare(reservation, bytes);
    if (fits && held > 0) return this.set(reservation, bytes);
    if (fits && this.queued === 0 && !this.#isTurnUsed) return this.#admit(reservation, bytes);
    // Doubling bounds the restarts of a read whose estimate keeps growing.
    const waiter = { ...createDeferred<void>(), reservation, bytes: Math.max(bytes, 2 * held) };
    const queue = this.#queues.get(reservation.client) ?? new Map<Reservation, Waiter>();
    this.#queues.set(reservation.client, queue.set(reservation, waiter));
    this.queued += 1;
    this.set(reservation, 0);
    throw new ReadQueued(waiter.promise);
  }

  set(reservation: Reservation, bytes: number): void {
    const { client } = reservation;
    const grown = bytes - this.heldBy(reservation);
    this.reservedBytes += grown;
    setUnlessZero(this.#holders, reservation, bytes);
    setUnlessZero(this.#clientBytes, client, this.reservedFor(client) + grown);
    if (this.queued > 0) this.#scheduleAdmission();
    this.#scheduleCheck();
  }

  remove(reservation: Reservation): void {
    const waiter = this.#queues.get(reservation.client)?.get(reservation);
    if (waiter !== undefined) {
      this.#dequeue(reservation);
      this.#options.onRejection("read_queue", reservation.client.address);
      waiter.reject(CANCELED);
    }
    this.set(reservation, 0);
  }

  /** A read that exceeds the whole lane runs alone. */
  #fitsLane(reservation: Reservation, bytes: number): boolean {
    const others = this.reservedBytes - this.heldBy(reservation);
    return others === 0 || others + bytes <= this.#options.bytesMax;
  }

  #fitsShare(reservation: Reservation, bytes: number): boolean {
    const others = this.reservedFor(reservation.client) - this.heldBy(reservation);
    return others === 0 || others + bytes <= this.#options.bytesMax * CLIENT_SHARE;
  }

  #admit(reservation: Reservation, bytes: number): void {
    this.set(reservation, bytes);
    if (bytes <= MEDIUM_READ_BYTES) return;
    this.#isTurnUsed = true;
    this.#scheduleAdmission();
  }

  /** Also moves the connection behind all others. */
  #dequeue(reservation: Reservation): void {
    const queue = this.#queues.get(reservation.client)!;
    queue.delete(reservation);
    this.queued -= 1;
    this.#queues.delete(reservation.client);
    if (queue.size > 0) this.#queues.set(reservation.client, queue);
  }

  /** The first waiter of each connection. */
  *#heads(): Generator<Waiter> {
    for (const queue of this.#queues.values()) yield queue.values().next().value!;
  }

  #scheduleAdmission(): void {
    if (this.#isAdmissionDue) return;
    this.#isAdmissionDue = true;
    this.#options.clock.defer(() => {
      this.#isAdmissionDue = false;
      this.#isTurnUsed = false;
      this.#admitQueued();
    });
  }

  #admitQueued(): void {
    for (const { reservation, bytes, resolve } of this.#heads()) {
      if (!this.#fitsShare(reservation, bytes)) continue;
      // Smaller reads must not overtake this one, or it could wait for ever.
      if (this.#isTurnUsed || !this.#fitsLane(reservation, bytes)) return;
      this.#dequeue(reservation);
      this.#admit(reservation, bytes);
      resolve();
    }
  }

  #scheduleCheck(): void {
    if (this.#isCheckDue || this.#holders.size === 0) return;
    this.#isCheckDue = true;
    this.#options.clock.setTimer(CHECK_INTERVAL_MS, () => {
      this.#isCheckDue = false;
      for (const holder of this.#holders.keys()) holder.checkProgress();
      if (this.queued > 0) this.#cancelStalled();
      this.#scheduleCheck();
    });
  }

  /** Cancels the stalled responses that keep a queued read waiting. */
  #cancelStalled(): void {
    const isLaneFull = [...this.#heads()].some(
      ({ reservation, bytes }) =>
        this.#fitsShare(reservation, bytes) && !this.#fitsLane(reservation, bytes),
    );
    const holders = [...this.#holders.keys()];
    // A client that reads one response after the other frees its own share.
    const reading = new Set(holders.filter((one) => !one.isStalled).map((one) => one.client));
    for (const holder of holders) {
      const { client } = holder;
      const blocksClient = this.#queues.has(client) && !reading.has(client);
      if (!holder.isStalled || !(isLaneFull || blocksClient)) continue;
      this.#options.onRejection("unread_response", client.address);
      holder.release();
      holder.delivery.cancel();
    }
  }
}

function setUnlessZero<Key>(map: Map<Key, number>, key: Key, value: number): void {
  if (value === 0) map.delete(key);
  else map.set(key, value);
}
