import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { DueQueue } from "../../base/lib/due-queue.ts";
import { FairQueue } from "../../base/lib/fair-queue.ts";
import { LargeMap } from "../../base/lib/large-map.ts";
import { assert } from "../../base/lib/assert.ts";
import { type Amounts, checkCounter, type SelfChecking, sumOf } from "../../base/lib/invariants.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import type { Instant } from "./countdown.ts";
import { decodeLease, encodeLease, leaseKey } from "./lease-record.ts";
import { type AttachedKeys, Lease, NO_KEYS } from "./lease.ts";

export const LEASE_TTL_SECONDS_MAX = 9_000_000_000;

/** An expired lease is reported again after this time, in case its revocation was lost. */
const EXPIRED_RETRY_MS = 3000;
/** The longest grace period after a stall, as a fraction of the minimum TTL. */
const GRACE_FRACTION = 1 / 2;
/** How soon a lease is checked again if it is overdue but being renewed. */
const RENEWING_RECHECK_MS = 100;
const CHECKPOINT_INTERVAL_MS = 5 * 60 * 1000;
/** The number of leases that are refreshed or checked per event-loop iteration, which takes about a millisecond. */
const BATCH_SIZE = 2048;
/** The measured heap of a lease on the primary, without keys. */
const LEASE_BYTES = 350;

export interface LessorOptions {
  readonly backend: Backend;
  /** A `LeaseClock`, unless stalls are of no concern. */
  readonly clock: Pick<Clock, "monotonicMs" | "defer"> & { readonly stalledMs?: number };
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  /** True if the primary periodically checkpoints remaining TTLs. See `dueCheckpoints`. */
  readonly checkpoints?: boolean;
}

export interface DueCheckpoint {
  readonly id: bigint;
  readonly remainingTtlSeconds: number;
}

/** The client that asks for a lease. */
export interface Grantee {
  readonly user: string;
  readonly client?: { readonly address: string } | undefined;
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
}

export interface LoadedLeases extends Pick<Lessor, "attach" | "detach"> {
  /** Discards the lessor's leases in favor of these. */
  adopt(): void;
}

/**
 * Holds the leases, and on the leader decides which have expired.
 *
 * A lease must never expire before the TTL that its client was last promised, because a lock's holder relies on that. Members
 * have different clocks, and logging every renewal would cost a sync each. So the state has two parts:
 *
 * - Leases, their TTLs and their keys are replicated, and change only when entries are applied.
 * - Countdowns exist only on the *primary*, the leader's lessor, on its own monotonic clock. It reports which leases to revoke,
 *   and `LeaseExpiry` proposes that, after a quorum has confirmed the leadership.
 *
 * On the primary, a lease passes these states:
 *
 *     untracked ──refresh──→ counting down ──findExpired──→ expired ──takeExpired──→ being revoked
 *
 * Invariants:
 *
 * 1. A countdown is valid only for the promotion in `Lease.epoch`. A new primary does not know the last renewal, so it starts each
 *    countdown from the full TTL, or from a logged checkpoint. A lease may thus outlive its TTL, but never falls short of it.
 * 2. A countdown that has ended is never renewed. The revocation may be in the log already, and would break the promise.
 * 3. While a renewal is in flight, its lease does not expire, so that a client does not pay for the member's slowness.
 * 4. Each tracked lease is in `#expiryQueue` or `#expired`, and a lease that is being revoked returns to the queue in case the
 *    revocation is lost. So every abandoned lease ends. An untracked one waits for the promotion's next time slice.
 * 5. `#expiryQueue` holds only tracked leases: none that is revoked, and none on the other members.
 *
 * A timer for each lease would be simpler, but each renewal would then reorder a heap. Here a renewal only moves the deadline, and
 * `findExpired`, which the member calls twice a second, requeues the leases that turn out to have time left.
 */
export class Lessor implements SelfChecking {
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
  /**
   * Leases awaiting revocation. The queue rotates over owners, and over leases of different TTLs with and without keys,
   * so that a mass expiry delays other leases by one revocation at a time.
   */
  #expired = new FairQueue<Lease>(0);
  #backend: Backend;
  #leases = new LargeMap<bigint, Lease>();
  #attachments = new Attachments();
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
    const leases = new LargeMap<bigint, Lease>();
    const attachments = new Attachments();
    for await (const entries of entryBatches(backend.iterate(buckets.lease))) {
      for (const [, value] of entries) {
        const lease = decodeLease(value, this.#options.minTtlSeconds);
        leases.add(lease.id, lease);
      }
    }
    return {
      attach: (id, key) => attachments.attach(leases.get(id), key),
      detach: (id, key) => attachments.detach(leases.get(id), key),
      adopt: () => {
        this.#backend = backend;
        this.#leases = leases;
        this.#attachments = attachments;
        this.#clearQueues();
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

  /** An estimate, which is the same on every member because any of them may become the primary. */
  get heapBytes(): number {
    return this.#leases.size * LEASE_BYTES + this.#attachments.heapBytes;
  }

  /** The keys of the lease that has the most, unless all leases are small. */
  get largestKeys(): AttachedKeys {
    return this.#attachments.largest;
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

  /** Returns the TTL that a grant gets if it asks for this one. */
  grantedTtl(ttlSeconds: number): number {
    return Math.max(ttlSeconds, this.#options.minTtlSeconds);
  }

  /** Applies a grant. Throws `leaseExists`, `leaseTtlTooLarge`, or `leaseNotFound` for ID 0. */
  grant(id: bigint, ttlSeconds: number, grantee?: Grantee): Lease {
    if (id === 0n) throw EtcdError.from(EtcdErrors.leaseNotFound);
    if (ttlSeconds > LEASE_TTL_SECONDS_MAX) throw EtcdError.from(EtcdErrors.leaseTtlTooLarge);
    if (this.#leases.has(id)) throw EtcdError.from(EtcdErrors.leaseExists);
    const lease = new Lease(id, this.grantedTtl(ttlSeconds), 0);
    this.#leases.add(id, lease);
    this.counts.granted += 1;
    lease.sequence = this.counts.granted;
    lease.owner = grantee?.user || (grantee?.client?.address ?? "");
    this.#persist(lease);
    if (this.#isPrimary) this.#refresh(lease, 0);
    return lease;
  }

  /** Applies a revocation. The caller deletes the keys in one revision of the same entry. Throws `leaseNotFound`. */
  revoke(id: bigint): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw EtcdError.from(EtcdErrors.leaseNotFound);
    this.#leases.delete(id);
    this.#attachments.remove(lease);
    this.counts.revoked += 1;
    this.#dequeue(lease);
    this.#backend.delete(buckets.lease, leaseKey(id));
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
    this.#attachments.attach(this.#leases.get(id), key);
  }

  detach(id: bigint, key: string): void {
    this.#attachments.detach(this.#leases.get(id), key);
  }

  /**
   * Renews the lease and returns its TTL in seconds. Throws `notPrimaryLessor` or `leaseNotFound`. An expired lease
   * that is awaiting revocation counts as not found.
   */
  renew(id: bigint): number {
    if (!this.#isPrimary) throw EtcdError.from(EtcdErrors.notPrimaryLessor);
    const lease = this.#leases.get(id);
    if (lease === undefined || !this.#tryRenew(lease)) {
      throw EtcdError.from(EtcdErrors.leaseNotFound);
    }
    this.counts.renewed += 1;
    return lease.ttlSeconds;
  }

  /**
   * Call when a renewal arrives. Unless the lease has expired already, it cannot expire until `endRenewal` is called
   * with the result, however long the member takes to respond.
   */
  beginRenewal(id: bigint): Lease | undefined {
    const lease = this.#leases.get(id);
    if (lease === undefined || !this.#isPrimary || !this.#tryRenew(lease)) return undefined;
    lease.renewalsInFlight++;
    return lease;
  }

  /** A renewal that has failed restarts the countdown too, so that the client has time to retry. */
  endRenewal(lease: Lease | undefined): void {
    if (lease === undefined) return;
    if (this.#isTracked(lease)) this.#tryRenew(lease);
    lease.renewalsInFlight--;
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
    return this.#isTracked(lease) ? Math.trunc(this.#remainingMs(lease) / 1000) : lease.ttlSeconds;
  }

  /** Iterates over the leases that exist now, in no particular order. It skips those that are revoked meanwhile. */
  list(): Iterable<Lease> {
    return grantedUpTo(this.#leases.values(), this.counts.granted);
  }

  /** Makes this lessor the primary. Every lease gets its full TTL (or its checkpointed remainder) plus `extendMs`. */
  promote(extendMs: number): void {
    this.#isPrimary = true;
    this.#epoch++;
    this.#clearQueues();
    this.#refreshBatch(this.#leases.values(), { epoch: this.#epoch, extendMs });
  }

  /** Stops tracking expiry. */
  demote(): void {
    this.#isPrimary = false;
    this.#clearQueues();
  }

  /** Checks a batch of leases, and queues the expired ones for `takeExpired`. Returns true if more are due. */
  findExpired(): boolean {
    const now = this.#now();
    for (let count = 0; count < BATCH_SIZE; count++) {
      const lease = this.#expiryQueue.takeDue(now.nowMs);
      if (lease === undefined) return false;
      const remainingMs = this.#remainingMs(lease, now);
      if (remainingMs > 0) {
        this.#checkAt(lease, now.nowMs + remainingMs);
      } else if (lease.renewalsInFlight > 0) {
        this.#checkAt(lease, now.nowMs + RENEWING_RECHECK_MS);
      } else {
        const lane = lease.keys.size === 0 ? 0 : Math.ceil(Math.log2(lease.ttlSeconds + 1));
        this.#expired.push({ user: lease.owner, connection: lane }, lease, 1);
      }
    }
    return true;
  }

  /** True if `takeExpired` may have a lease to return. */
  get hasExpired(): boolean {
    return this.#expired.size > 0;
  }

  /**
   * Returns the next lease to revoke, or undefined if there is none for now. A lease that still exists a few seconds
   * later is found again.
   */
  takeExpired(isSpared: (id: bigint) => boolean = () => false): Lease | undefined {
    for (let count = 0; count < BATCH_SIZE; count++) {
      const lease = this.#expired.shift();
      if (lease === undefined) break;
      if (this.#leases.get(lease.id) !== lease) continue;
      // A cleared checkpoint has restarted the countdown, and queued the next check.
      if (this.#remainingMs(lease) > 0) continue;
      this.#checkAt(lease, this.#clock.monotonicMs() + EXPIRED_RETRY_MS);
      if (isSpared(lease.id)) continue;
      lease.isTakenAsExpired = true;
      return lease;
    }
    return undefined;
  }

  /** Returns up to `limit` lease checkpoints for the primary to propose. */
  dueCheckpoints(limit: number): DueCheckpoint[] {
    const due: DueCheckpoint[] = [];
    const now = this.#now();
    for (let count = 0; count < BATCH_SIZE && due.length < limit; count++) {
      const lease = this.#checkpointQueue.takeDue(now.nowMs);
      if (lease === undefined) break;
      const remainingTtlSeconds = Math.ceil(this.#remainingMs(lease, now) / 1000);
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

  checkInvariants(): void {
    const tracked = [...this.#leases.values()].filter((lease) => this.#isTracked(lease));
    const isQueued = ({ expiryEntry }: Lease): boolean =>
      expiryEntry !== undefined && this.#expiryQueue.has(expiryEntry);
    checkCounter("Lessor.expiryQueue", this.#expiryQueue.size, sumOf(tracked, isQueued));
    const expired = new Set(this.#expired);
    const lost = tracked.find((lease) => !isQueued(lease) && !expired.has(lease));
    assert(lost === undefined, `Lessor: lease ${lost?.id} will never expire`);
  }

  outstanding(): Amounts {
    const renewals = sumOf(this.#leases.values(), (lease) => lease.renewalsInFlight);
    return { "renewals in flight": renewals, "expired leases": this.#expired.size };
  }

  /**
   * Restores the full TTL after a checkpoint is cleared. The previous primary may have promised the client the full
   * TTL, while this lessor, promoted before it applied the clearing entry, counts down from the stale checkpoint.
   */
  #renewCleared(lease: Lease): void {
    if (!this.#isTracked(lease) || lease.isTakenAsExpired || this.#tryRenew(lease)) return;
    this.#dequeue(lease);
    this.#refresh(lease, 0);
  }

  /** Restores the full TTL. Returns false for an expired lease, whose revocation may be under way. */
  #tryRenew(lease: Lease): boolean {
    if (!this.#isTracked(lease)) this.#refresh(lease, 0);
    const now = this.#now();
    if (lease.renewalsInFlight === 0 && this.#remainingMs(lease, now) <= 0) return false;
    lease.extend(now, lease.ttlSeconds * 1000);
    return true;
  }

  #now(): Instant {
    return { nowMs: this.#clock.monotonicMs(), stalledMs: this.#clock.stalledMs ?? 0 };
  }

  #remainingMs(lease: Lease, now: Instant = this.#now()): number {
    return lease.remainingMs(now, this.#options.minTtlSeconds * 1000 * GRACE_FRACTION);
  }

  #checkAt(lease: Lease, atMs: number): void {
    if (lease.expiryEntry !== undefined) this.#expiryQueue.delete(lease.expiryEntry);
    lease.expiryEntry = this.#expiryQueue.add(lease, atMs);
  }

  #clearQueues(): void {
    this.#expiryQueue.clear();
    this.#checkpointQueue.clear();
    this.#expired = new FairQueue(0);
  }

  #persist(lease: Lease): void {
    this.#backend.put(buckets.lease, leaseKey(lease.id), encodeLease(lease));
  }

  /**
   * Refreshes the next batch of leases. Newly granted leases appear at the end of the iterator, and leases
   * renewed since the promotion are skipped.
   */
  #refreshBatch(remaining: Iterator<Lease>, promotion: Promotion): void {
    const { epoch, extendMs } = promotion;
    if (!this.#isPrimary || this.#epoch !== epoch) return;
    for (let count = 0; count < BATCH_SIZE; count++) {
      const { value: lease, done } = remaining.next();
      if (done === true) return;
      if (lease.epoch !== epoch) this.#refresh(lease, extendMs);
    }
    this.#clock.defer(() => {
      this.#refreshBatch(remaining, promotion);
    });
  }

  /** Starts the countdown from the checkpointed TTL, or from the full TTL if there is no checkpoint. */
  #refresh(lease: Lease, extendMs: number): void {
    lease.start(this.#now(), extendMs + (lease.remainingTtlSeconds || lease.ttlSeconds) * 1000);
    lease.epoch = this.#epoch;
    lease.isTakenAsExpired = false;
    this.#checkAt(lease, lease.deadlineMs);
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

/** A map iterates in insertion order, so the leases granted later come last. */
function* grantedUpTo(leases: Iterable<Lease>, sequence: number): Iterable<Lease> {
  for (const lease of leases) {
    if (lease.sequence > sequence) return;
    yield lease;
  }
}

const LARGE_LEASE_BYTES = 128 * 1024;

/** Attaches keys to the leases of one store, and counts their memory. */
class Attachments {
  heapBytes = 0;
  /** The leases whose keys have taken `LARGE_LEASE_BYTES`. */
  readonly #large = new Set<Lease>();

  get largest(): AttachedKeys {
    let largest = NO_KEYS;
    for (const { keys } of this.#large) if (keys.heapBytes > largest.heapBytes) largest = keys;
    return largest;
  }

  attach(lease: Lease | undefined, key: string): void {
    if (lease === undefined) return;
    this.heapBytes -= lease.keys.heapBytes;
    lease.attach(key);
    this.heapBytes += lease.keys.heapBytes;
    if (lease.keys.heapBytes >= LARGE_LEASE_BYTES) this.#large.add(lease);
  }

  detach(lease: Lease | undefined, key: string): void {
    if (lease === undefined) return;
    this.heapBytes -= lease.keys.heapBytes;
    lease.detach(key);
    this.heapBytes += lease.keys.heapBytes;
  }

  remove(lease: Lease): void {
    this.heapBytes -= lease.keys.heapBytes;
    this.#large.delete(lease);
  }
}
