/** Node TTLs, implemented as leases. */
import {
  LeaseGrantRequest,
  type LeaseGrantResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  EtcdErrors,
} from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import { formatTimestamp } from "../../../base/env/timestamp.ts";
import { withTimeout } from "../../../base/env/with-timeout.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import type { AsyncResult } from "../../../base/lib/reply.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import { UNSLICED } from "../../../base/lib/sliced-text.ts";
import type { MemberInterface } from "../../../member/interfaces.ts";
import { isNodeLease } from "./lease-id.ts";
import { ignorePermissionDenied, ignoreError } from "./member-errors.ts";

/** The TTL fields of a node. Empty if it never expires; `ttl` is omitted if it would be 0. */
export interface TtlFields {
  readonly expiration?: string;
  readonly ttl?: number;
}

export type LeaseClock = Pick<Clock, "wallMs" | "setTimer">;
export type LeaseBackend = Pick<
  MemberInterface,
  "leaseGrant" | "leaseRevoke" | "leaseRenew" | "leaseTimeToLive"
>;

/** The maximum lease TTL: 285 years. */
const SECONDS_MAX = 9_000_000_000;
const CONCURRENT_LOOKUPS_MAX = 32;
const LEASES_PER_STEP = 512;

/** How long a serializable read waits for lease TTLs, which only the leader knows. */
const LOCAL_READ_WAIT_MS = 500;

export class NodeTtls {
  readonly #leases: LeaseBackend;
  readonly #clock: LeaseClock;
  readonly #isLocal: boolean;
  readonly #slicer: Slicer;

  /** With `isLocal`, nodes are returned without a TTL while there is no leader. */
  constructor(leases: LeaseBackend, clock: LeaseClock, slicer: Slicer = UNSLICED, isLocal = false) {
    this.#slicer = slicer;
    this.#leases = leases;
    this.#clock = clock;
    this.#isLocal = isLocal;
  }

  /** Returns the remaining seconds of each lease: 0 if it has just expired, and Infinity for 0n (no lease). */
  async secondsLeft(leases: Iterable<bigint>): Promise<ReadonlyMap<bigint, number>> {
    const pending: bigint[] = [];
    const remaining = new Map<bigint, number>([[0n, Infinity]]);
    let seen = 0;
    for (const lease of leases) {
      if (!remaining.has(lease)) pending.push(lease);
      remaining.set(lease, Infinity);
      if (++seen % LEASES_PER_STEP === 0) await this.#slicer.pause();
    }
    const worker = async (): Promise<void> => {
      for (let ID = pending.pop(); ID !== undefined; ID = pending.pop()) {
        remaining.set(ID, await this.#fetchTtl(ID));
        this.#slicer.count(1);
        if (pending.length > CONCURRENT_LOOKUPS_MAX) await this.#slicer.pause();
      }
    };
    const lookups = Promise.all(
      Array.from({ length: Math.min(pending.length, CONCURRENT_LOOKUPS_MAX) }, worker),
    );
    if (this.#isLocal) {
      await withTimeout(this.#clock, LOCAL_READ_WAIT_MS, lookups, () => {}).catch(() => undefined);
    } else await lookups;
    pending.length = 0;
    return remaining;
  }

  /** v2 rounds the remaining TTL up, whereas v3 rounds it down. */
  async #fetchTtl(ID: bigint): Promise<number> {
    const request = LeaseTimeToLiveRequest.create({ ID });
    const { TTL, grantedTTL } = await this.#leases.leaseTimeToLive(request);
    return TTL < 0 ? 0 : Math.min(TTL + 1, grantedTTL);
  }

  toTtlFields(seconds: number): TtlFields {
    if (seconds === Infinity) return {};
    const expiration = formatTimestamp(this.#clock.wallMs() + seconds * 1000);
    return seconds === 0 ? { expiration } : { expiration, ttl: seconds };
  }

  /**
   * Returns the TTL fields for a node with this lease. They are empty if the node inherits the lease from its
   * directory.
   */
  async getTtlFields(lease: bigint, directory: bigint): Promise<TtlFields> {
    const ownLease = lease === directory ? 0n : lease;
    return this.toTtlFields((await this.secondsLeft([ownLease])).get(ownLease)!);
  }

  /**
   * Renews the lease and returns true, provided that it was granted with this TTL and no other node's keys
   * are attached to it.
   */
  async renew(lease: bigint, seconds: number, ownsKey: (key: string) => boolean): Promise<boolean> {
    if (lease === 0n) return false;
    const request = LeaseTimeToLiveRequest.create({ ID: lease, keys: true });
    const found = await ignorePermissionDenied(() => this.#leases.leaseTimeToLive(request));
    if (found?.grantedTTL !== seconds) return false;
    if (!found.keys.every((key) => ownsKey(bytesToKey(key)))) return false;
    await this.#leases.leaseRenew(lease);
    return true;
  }

  /** A short TTL is raised to the cluster's minimum. If `preferredId` is in use, the lease gets another id. */
  async grant(
    seconds: number,
    preferredId = 0n,
  ): Promise<{ readonly id: bigint; readonly seconds: number }> {
    const TTL = Math.min(Math.max(1, seconds), SECONDS_MAX);
    const grant = (ID: bigint): AsyncResult<LeaseGrantResponse> =>
      this.#leases.leaseGrant(LeaseGrantRequest.create({ TTL, ID }));
    const granted =
      (await ignoreError(EtcdErrors.leaseExists, () => grant(preferredId))) ?? (await grant(0n));
    return { id: granted.ID, seconds: granted.TTL };
  }

  /** Revokes a lease that was granted for a node, if no keys are attached to it. */
  async revokeIfUnused(lease: bigint): Promise<void> {
    if (!isNodeLease(lease)) return;
    const request = LeaseTimeToLiveRequest.create({ ID: lease, keys: true });
    const { TTL, keys } = await this.#leases.leaseTimeToLive(request);
    if (TTL >= 0 && keys.length === 0) await this.revoke(lease);
  }

  /** Also deletes the nodes attached to the lease. */
  async revoke(lease: bigint): Promise<void> {
    await this.#leases.leaseRevoke(LeaseRevokeRequest.create({ ID: lease }));
  }
}
