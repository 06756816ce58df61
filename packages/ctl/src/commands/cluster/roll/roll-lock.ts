/**
 * Keeps rolls from overlapping. The lock is a lease with a fixed ID, so it needs no key and no permission, works on etcd,
 * and expires if its holder is killed. A lease does not expire while the cluster has no leader.
 */
import type { Client } from "@kvorum/client";
import { EtcdErrors, hasStatus, ROLL_LOCK_ID } from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { commandError } from "../../../ctl-error.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { pausePolling } from "./cluster-observer.ts";
import { tryPause } from "../../../io/pause.ts";

export const LOCK_ID: bigint = ROLL_LOCK_ID;
const LOCK_TTL = 36;
/**
 * Renewing the lock would also succeed after it has expired and another roll has taken it. A second lease, which is
 * renewed first and expires first, therefore proves that this process still owns it.
 */
const OWNER_TTL = 30;
const RENEW_MS = 2_000;

type Leases = Pick<Client["lease"], "grant" | "revoke" | "timeToLive" | "keepAliveOnce">;

/** A lease with this ID tells the roll's own command, on whichever host it runs, that it may stop the member. */
const getTurnId = (memberId: bigint): bigint => BigInt.asUintN(63, LOCK_ID ^ memberId);

/** Reports whether a roll is running in which it is not the turn of all these members. */
export async function isRollingOthers(
  memberIds: readonly bigint[],
  readLease: (id: bigint) => ReturnType<Leases["timeToLive"]>,
): Promise<boolean> {
  const lock = await readLease(LOCK_ID);
  if (lock.TTL < 0) return false;
  const turns = await Promise.all(memberIds.map((id) => readLease(getTurnId(id))));
  return turns.some(({ TTL }) => TTL < 0);
}

export class RollLock {
  readonly #leases: Leases;
  readonly #call: Session["call"];
  readonly #stop = new AbortController();
  #ownerId: bigint | undefined;
  #turnIds: readonly bigint[] = [];
  #isLost = false;

  constructor(leases: Leases, call: Session["call"]) {
    this.#leases = leases;
    this.#call = call;
  }

  /** Waits for the lock of a killed holder to expire. Throws as soon as a holder renews it. */
  async acquire(signal: AbortSignal, onWait: (seconds: number) => void): Promise<void> {
    for (let previous = Infinity; !(await this.#tryAcquire()); await pausePolling(signal)) {
      const { TTL } = await this.#call((options) =>
        this.#leases.timeToLive({ ID: LOCK_ID }, options),
      );
      if (TTL > previous) {
        throw commandError("another roll is running on this cluster; wait until it has ended");
      }
      if (previous === Infinity) onWait(Math.max(TTL, 0));
      previous = TTL;
    }
    void this.#keepRenewing();
  }

  /** Resolves to the reason why the lock cannot be confirmed now, or to undefined. Throws if it is lost. */
  async confirm(): Promise<string | undefined> {
    const problem = await this.#renew();
    if (!this.#isLost) return problem;
    const text = "the roll's lock has expired or was revoked, so another roll may be running";
    throw commandError(text);
  }

  /** Begins the turn of these members, and ends that of the others. Resolves to the reason for a failure. */
  async announce(memberIds: readonly bigint[]): Promise<string | undefined> {
    const previous = this.#turnIds;
    this.#turnIds = memberIds.map(getTurnId);
    for (const id of previous) if (!this.#turnIds.includes(id)) await this.#revoke(id);
    for (const ID of this.#turnIds) {
      try {
        await this.#call((options) => this.#leases.grant({ ID, TTL: OWNER_TTL }, options));
      } catch (error) {
        // A full cluster grants no lease, and the roll may be what raises its quota.
        if (hasStatus(error, EtcdErrors.leaseExists, EtcdErrors.noSpace)) continue;
        return `the next turn cannot be announced: ${summarizeError(error)}`;
      }
    }
    return undefined;
  }

  /** Resolves to false if the lock was lost. A lock that cannot be revoked expires. */
  async release(): Promise<boolean> {
    this.#stop.abort();
    if (this.#ownerId === undefined) return true;
    const isHeld = (await this.#renew()) === undefined;
    if (isHeld) {
      await this.announce([]);
      await this.#revoke(LOCK_ID);
    }
    if (isHeld || this.#isLost) await this.#revoke(this.#ownerId);
    return !this.#isLost;
  }

  async #tryAcquire(): Promise<boolean> {
    const grant = (ID: bigint, TTL: number) =>
      this.#call((options) => this.#leases.grant({ ID, TTL }, options));
    try {
      await grant(LOCK_ID, LOCK_TTL);
      this.#ownerId = (await grant(0n, OWNER_TTL)).ID;
      return true;
    } catch (error) {
      if (hasStatus(error, EtcdErrors.leaseExists)) return false;
      const remedy = hasStatus(error, EtcdErrors.noSpace)
        ? `free up space first, or restart each member yourself after ${kvorumctl("member ok-to-stop", ["NAME"], { skip: "alarms" })}`
        : `see ${kvorumctl("status")}`;
      const text = `cannot take the roll's lock, which is a lease: ${summarizeError(error)}; ${remedy}`;
      throw commandError(text);
    }
  }

  async #renew(): Promise<string | undefined> {
    if (this.#isLost) return "the lock is lost";
    try {
      for (const id of [this.#ownerId!, LOCK_ID]) {
        await this.#call((options) => this.#leases.keepAliveOnce(id, options));
      }
      for (const id of this.#turnIds) {
        // A turn may begin or end during this renewal.
        await this.#call((options) => this.#leases.keepAliveOnce(id, options)).catch(
          () => undefined,
        );
      }
      return undefined;
    } catch (error) {
      if (hasStatus(error, EtcdErrors.leaseNotFound)) this.#isLost = true;
      return `the roll's lock cannot be renewed: ${summarizeError(error)}`;
    }
  }

  async #keepRenewing(): Promise<void> {
    const { signal } = this.#stop;
    while (await tryPause(RENEW_MS, signal)) await this.#renew();
  }

  async #revoke(id: bigint): Promise<void> {
    await this.#call((options) => this.#leases.revoke(id, options)).catch(() => undefined);
  }
}
