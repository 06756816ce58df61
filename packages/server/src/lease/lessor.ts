/**
 * Manages leases. Leases, their TTLs and their keys are replicated state that changes only when entries are
 * applied. Expiry times are not replicated: only the primary lessor (the leader's) tracks them, on its own
 * monotonic clock, and reports which leases to revoke. Renewals are not logged, so a new primary resets every
 * lease to its full TTL. A lease may therefore outlive its TTL but never expires early.
 *
 * There are no timers; the member polls `expired` every half second. A promotion refreshes leases in time
 * slices, and a lease does not start counting down until it has been refreshed.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import { keyToBytes } from "../lib/bytes.ts";
import { DueQueue } from "../lib/due-queue.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { decodeLease, encodeLease, leaseKey } from "./lease-record.ts";
import { type AttachedKeys, Lease, NO_KEYS } from "./lease.ts";

const LEASE_TTL_SECONDS_MAX = 9_000_000_000;

/** An expired lease is reported again after this time, in case its revocation was lost. */
const EXPIRED_RETRY_MS = 3000;
/** Maximum number of leases revoked per second. */
const REVOKE_RATE = 1000;
const CHECKPOINT_INTERVAL_MS = 5 * 60 * 1000;
/** The number of leases that a new primary refreshes per event-loop iteration, which takes a few milliseconds. */
const REFRESH_BATCH_SIZE = 2048;

export interface LessorOptions {
  readonly backend: Backend;
  readonly clock: Pick<Clock, "monotonicMs" | "defer">;
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  /** True if the primary periodically checkpoints remaining TTLs. See `dueCheckpoints`. */
  readonly checkpoints?: boolean;
}

export interface DueCheckpoint {
  readonly id: bigint;
  readonly remainingTtlSeconds: number;
}

export interface LeaseCounts {
  granted: number;
  renewed: number;
  revoked: number;
}

/** The parameters shared by all leases refreshed in one promotion. */
interface Promotion {
  readonly epoch: number;
  readonly extendMs: number;
  readonly spread: ExpirySpread | undefined;
}

export interface LoadedLeases extends Pick<Lessor, "attach" | "detach"> {
  /** Discards the lessor's leases in favor of these. */
  adopt(): void;
}

export class Lessor {
  /** Totals since startup. */
  readonly counts: LeaseCounts = { granted: 0, renewed: 0, revoked: 0 };
  readonly #options: LessorOptions;
  readonly #clock: LessorOptions["clock"];
  /**
   * Leases ordered by their next expiry check, each present at most once. Renewals do not touch the queue, so a
   * keep-alive costs no heap operation. A renewed lease is requeued with its new expiry when it reaches the front.
   */
  readonly #expiryQueue = new DueQueue<Lease>();
  /** Leases ordered by their next checkpoint, each present at most once. */
  readonly #checkpointQueue = new DueQueue<Lease>();
  #backend: Backend;
  #leases = new Map<bigint, Lease>();
  #isPrimary = false;
  /** Incremented on each promotion. */
  #epoch = 0;

  private constructor(options: LessorOptions) {
    this.#options = options;
    this.#clock = options.clock;
    this.#backend = options.backend;
  }

  /**
   * Loads the leases. The store attaches their keys when it is opened afterwards. The backend must have no
   * pending changes.
   */
  static async open(options: LessorOptions): Promise<Lessor> {
    const lessor = new Lessor(options);
    (await lessor.load(options.backend)).adopt();
    return lessor;
  }

  /** Reads the leases in `backend`, for example a received snapshot. The current leases stay in use until `adopt`. */
  async load(backend: Backend): Promise<LoadedLeases> {
    const leases = new Map<bigint, Lease>();
    for await (const entries of entryBatches(backend.iterate(buckets.lease))) {
      for (const [, value] of entries) {
        const lease = decodeLease(value, this.#options.minTtlSeconds);
        leases.set(lease.id, lease);
      }
    }
    return {
      attach: (id, key) => leases.get(id)?.attach(key),
      detach: (id, key) => leases.get(id)?.detach(key),
      adopt: () => {
        this.#backend = backend;
        this.#leases = leases;
        this.#expiryQueue.clear();
        this.#checkpointQueue.clear();
        if (this.#isPrimary) this.promote(0);
      },
    };
  }

  get isPrimary(): boolean {
    return this.#isPrimary;
  }

  get size(): number {
    return this.#leases.size;
  }

  /** Total number of entries in the two queues. */
  get queuedCount(): number {
    return this.#expiryQueue.size + this.#checkpointQueue.size;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id);
  }

  /** A lease that does not exist has no keys. */
  keysOf(id: bigint): AttachedKeys {
    return this.#leases.get(id)?.keys ?? NO_KEYS;
  }

  /** Applies a grant. Throws `leaseExists`, `leaseTtlTooLarge`, or `leaseNotFound` for ID 0. */
  grant(id: bigint, ttlSeconds: number): Lease {
    if (id === 0n) throw EtcdError.from(EtcdErrors.leaseNotFound);
    if (ttlSeconds > LEASE_TTL_SECONDS_MAX) throw EtcdError.from(EtcdErrors.leaseTtlTooLarge);
    if (this.#leases.has(id)) throw EtcdError.from(EtcdErrors.leaseExists);
    const lease = new Lease(id, Math.max(ttlSeconds, this.#options.minTtlSeconds), 0);
    this.#leases.set(id, lease);
    this.counts.granted += 1;
    this.#persist(lease);
    if (this.#isPrimary) this.#refresh(lease, 0);
    return lease;
  }

  /**
   * Applies a revocation: removes the lease and returns its sorted keys, which the caller must delete in one
   * write transaction for the same entry. Throws `leaseNotFound`.
   */
  revoke(id: bigint): Uint8Array[] {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw EtcdError.from(EtcdErrors.leaseNotFound);
    this.#leases.delete(id);
    this.counts.revoked += 1;
    this.#dequeue(lease);
    this.#backend.delete(buckets.lease, leaseKey(id));
    return Array.from(lease.keys, (key) => keyToBytes(key));
  }

  /** Applies a lease checkpoint: stores the remaining TTL from which the next primary counts down. */
  checkpoint(id: bigint, remainingTtlSeconds: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.remainingTtlSeconds = remainingTtlSeconds;
    lease.isCheckpointPending = false;
    this.#persist(lease);
    if (this.#isPrimary) {
      if (remainingTtlSeconds === 0) this.#renewCleared(lease);
      this.#scheduleCheckpoint(lease);
    }
  }

  /** Attaches a key. The store calls this for each put with a lease, and for each key on load. */
  attach(id: bigint, key: string): void {
    this.#leases.get(id)?.attach(key);
  }

  detach(id: bigint, key: string): void {
    this.#leases.get(id)?.detach(key);
  }

  /**
   * Renews the lease and returns its TTL in seconds. Throws `notPrimaryLessor` or `leaseNotFound`. An expired lease
   * that is awaiting revocation counts as not found.
   */
  renew(id: bigint): number {
    if (!this.#isPrimary) throw EtcdError.from(EtcdErrors.notPrimaryLessor);
    const lease = this.#leases.get(id);
    const nowMs = this.#clock.monotonicMs();
    if (lease === undefined || (this.#isTracked(lease) && lease.expiryMs <= nowMs)) {
      throw EtcdError.from(EtcdErrors.leaseNotFound);
    }
    if (!this.#isTracked(lease)) this.#refresh(lease, 0);
    lease.renew(nowMs);
    this.counts.renewed += 1;
    return lease.ttlSeconds;
  }

  /**
   * Reports whether a remaining TTL has been checkpointed or proposed. If so, a renewal must clear it through
   * the log, or the next primary would use it.
   */
  hasCheckpoint(id: bigint): boolean {
    const lease = this.#leases.get(id);
    return lease !== undefined && (lease.isCheckpointPending || lease.remainingTtlSeconds > 0);
  }

  /**
   * Call before proposing to clear a checkpointed TTL. Otherwise the next periodic checkpoint could follow that
   * proposal in the log and undo it.
   */
  postponeCheckpoint(id: bigint): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined && this.#isPrimary) this.#scheduleCheckpoint(lease);
  }

  /**
   * Returns the remaining TTL in whole seconds, rounded down as in etcd. Returns undefined if the lease is
   * unknown or this lessor is not the primary.
   */
  remainingSeconds(id: bigint): number | undefined {
    const lease = this.#leases.get(id);
    if (lease === undefined || !this.#isPrimary) return undefined;
    return this.#isTracked(lease)
      ? Math.trunc(lease.remainingMs(this.#clock.monotonicMs()) / 1000)
      : lease.ttlSeconds;
  }

  /** Returns all leases, sorted by expiry on the primary and by ID otherwise. */
  list(): Lease[] {
    return [...this.#leases.values()].sort(this.#isPrimary ? byExpiry : byId);
  }

  /**
   * Makes this lessor the primary. Every lease gets its full TTL (or its checkpointed remainder) plus `extendMs`. If
   * many would then expire in the same second, some are delayed so that revocations do not pile up.
   */
  promote(extendMs: number): void {
    this.#isPrimary = true;
    this.#epoch++;
    this.#expiryQueue.clear();
    this.#checkpointQueue.clear();
    const shouldSpread = this.#leases.size >= REVOKE_RATE;
    const spread = shouldSpread ? new ExpirySpread((REVOKE_RATE * 3) / 4) : undefined;
    this.#refreshBatch(this.#leases.values(), { epoch: this.#epoch, extendMs, spread });
  }

  /** Stops tracking expiry. */
  demote(): void {
    this.#isPrimary = false;
    this.#expiryQueue.clear();
    this.#checkpointQueue.clear();
  }

  /**
   * Returns up to `limit` expired leases to revoke, or none if this lessor is not the primary. A lease that
   * still exists a few seconds later is reported again.
   */
  expired(limit: number = REVOKE_RATE / 2): bigint[] {
    const due: bigint[] = [];
    if (!this.#isPrimary) return due;
    const nowMs = this.#clock.monotonicMs();
    while (due.length < limit) {
      const lease = this.#expiryQueue.takeDue(nowMs);
      if (lease === undefined) break;
      const isExpired = lease.expiryMs <= nowMs;
      if (isExpired) due.push(lease.id);
      const nextMs = isExpired ? nowMs + EXPIRED_RETRY_MS : lease.expiryMs;
      lease.expiryEntry = this.#expiryQueue.add(lease, nextMs);
    }
    return due;
  }

  /** True if `expired` has leases to check. */
  get isAnyDue(): boolean {
    return this.#isPrimary && this.#expiryQueue.hasDue(this.#clock.monotonicMs());
  }

  /** Returns up to `limit` lease checkpoints for the primary to propose. */
  dueCheckpoints(limit: number): DueCheckpoint[] {
    const due: DueCheckpoint[] = [];
    const nowMs = this.#clock.monotonicMs();
    while (due.length < limit) {
      const lease = this.#checkpointQueue.takeDue(nowMs);
      if (lease === undefined) break;
      const remainingTtlSeconds = Math.ceil(lease.remainingMs(nowMs) / 1000);
      if (remainingTtlSeconds <= 0) continue;
      if (remainingTtlSeconds < lease.ttlSeconds) {
        lease.isCheckpointPending = true;
        due.push({ id: lease.id, remainingTtlSeconds });
      } else {
        this.#scheduleCheckpoint(lease);
      }
    }
    return due;
  }

  /**
   * Restores the full TTL after a checkpoint is cleared. The previous primary may have promised the client the full
   * TTL, while this lessor, promoted before it applied the clearing entry, counts down from the stale checkpoint.
   */
  #renewCleared(lease: Lease): void {
    const nowMs = this.#clock.monotonicMs();
    // Skip an expired lease, which is already being revoked.
    if (this.#isTracked(lease) && lease.expiryMs > nowMs) lease.renew(nowMs);
  }

  #persist(lease: Lease): void {
    this.#backend.put(buckets.lease, leaseKey(lease.id), encodeLease(lease));
  }

  /**
   * Refreshes the next batch of leases. Newly granted leases appear at the end of the iterator, and leases
   * renewed since the promotion are skipped.
   */
  #refreshBatch(remaining: Iterator<Lease>, promotion: Promotion): void {
    const { epoch, extendMs, spread } = promotion;
    if (!this.#isPrimary || this.#epoch !== epoch) return;
    for (let count = 0; count < REFRESH_BATCH_SIZE; count++) {
      const { value: lease, done } = remaining.next();
      if (done === true) return;
      if (lease.epoch !== epoch) this.#refresh(lease, extendMs, spread);
    }
    this.#clock.defer(() => {
      this.#refreshBatch(remaining, promotion);
    });
  }

  #refresh(lease: Lease, extendMs: number, spread?: ExpirySpread): void {
    lease.refresh(this.#clock.monotonicMs(), extendMs);
    lease.expiryMs = spread?.schedule(lease.expiryMs) ?? lease.expiryMs;
    lease.epoch = this.#epoch;
    lease.expiryEntry = this.#expiryQueue.add(lease, lease.expiryMs);
    this.#scheduleCheckpoint(lease);
  }

  /** Dequeues a revoked lease, which would otherwise stay in memory with its keys until its expiry time. */
  #dequeue({ expiryEntry, checkpointEntry }: Lease): void {
    if (expiryEntry !== undefined) this.#expiryQueue.delete(expiryEntry);
    if (checkpointEntry !== undefined) this.#checkpointQueue.delete(checkpointEntry);
  }

  /**
   * Reports whether this lessor tracks the lease's expiry: it is the primary and has refreshed the lease
   * since its promotion.
   */
  #isTracked(lease: Lease): boolean {
    return this.#isPrimary && lease.epoch === this.#epoch;
  }

  #scheduleCheckpoint(lease: Lease): void {
    if (this.#options.checkpoints !== true) return;
    if (lease.checkpointEntry !== undefined) this.#checkpointQueue.delete(lease.checkpointEntry);
    const seconds = lease.remainingTtlSeconds > 0 ? lease.remainingTtlSeconds : lease.ttlSeconds;
    if (seconds * 1000 > CHECKPOINT_INTERVAL_MS) {
      const atMs = this.#clock.monotonicMs() + CHECKPOINT_INTERVAL_MS;
      lease.checkpointEntry = this.#checkpointQueue.add(lease, atMs);
    }
  }
}

function byExpiry(a: Lease, b: Lease): number {
  if (a.expiryMs !== b.expiryMs) return a.expiryMs < b.expiryMs ? -1 : 1;
  return byId(a, b);
}

function byId(a: Lease, b: Lease): number {
  return a.id < b.id ? -1 : Number(a.id > b.id);
}

/**
 * Delays lease expirations so that only a limited number fall in each second. Otherwise leases refreshed at the same
 * time would all have to be revoked at once. The cost of scheduling a lease does not depend on insertion order.
 */
class ExpirySpread {
  readonly #perSecond: number;
  /** Number of expirations scheduled in each second. */
  readonly #counts = new Map<number, number>();
  /** Maps each second that has reached its limit to a later second. All seconds in between have reached it too. */
  readonly #skipTo = new Map<number, number>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Returns the expiry time to use for a lease, at or after `expiryMs`. */
  schedule(expiryMs: number): number {
    const second = this.#firstFree(Math.floor(expiryMs / 1000));
    const count = this.#counts.get(second) ?? 0;
    this.#counts.set(second, count + 1);
    if (count + 1 === this.#perSecond) this.#skipTo.set(second, second + 1);
    return Math.max(expiryMs, (second + count / this.#perSecond) * 1000);
  }

  #firstFree(earliest: number): number {
    let second = earliest;
    for (let next = this.#skipTo.get(second); next !== undefined; next = this.#skipTo.get(second)) {
      second = next;
    }
    if (second !== earliest) this.#skipTo.set(earliest, second);
    return second;
  }
}
