/**
 * Keeps rolls from overlapping. The lock is a lease with a fixed ID, so it needs no key and no permission, works on etcd,
 * and expires if its holder is killed. A lease does not expire while the cluster has no leader.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { pausePolling } from "./cluster-observer.ts";

/** "kvrmroll" in ASCII. */
export const LOCK_ID = 0x6b76726d726f6c6cn;
const LOCK_TTL = 35;
/**
 * Renewing the lock would also succeed after it has expired and another roll has taken it. A second lease, which is
 * renewed first and expires first, therefore proves that this process still owns it.
 */
const OWNER_TTL = 30;
const RENEW_MS = 2_000;

type Leases = Pick<Client["lease"], "grant" | "revoke" | "timeToLive" | "keepAliveOnce">;

const isError = (error: unknown, status: Parameters<EtcdError["is"]>[0]): boolean =>
  error instanceof EtcdError && error.is(status);

export class RollLock {
  readonly #leases: Leases;
  readonly #call: Session["call"];
  readonly #stop = new AbortController();
  #ownerId: bigint | undefined;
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
        const text = "another roll is running on this cluster; wait until it has ended";
        throw new CtlError(ExitCode.error, text);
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
    throw new CtlError(ExitCode.error, text);
  }

  /** Resolves to false if the lock was lost. A lock that cannot be revoked expires. */
  async release(): Promise<boolean> {
    this.#stop.abort();
    if (this.#ownerId === undefined) return true;
    const isHeld = (await this.#renew()) === undefined;
    if (isHeld) await this.#revoke(LOCK_ID);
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
      if (isError(error, EtcdErrors.leaseExists)) return false;
      const remedy = isError(error, EtcdErrors.noSpace)
        ? "free up space first, or restart each member yourself after kvorumctl member ok-to-stop NAME --skip alarms"
        : "see kvorumctl status";
      const text = `cannot take the roll's lock, which is a lease: ${summarizeError(error)}; ${remedy}`;
      throw new CtlError(ExitCode.error, text);
    }
  }

  async #renew(): Promise<string | undefined> {
    if (this.#isLost) return "the lock is lost";
    try {
      for (const id of [this.#ownerId!, LOCK_ID]) {
        await this.#call((options) => this.#leases.keepAliveOnce(id, options));
      }
      return undefined;
    } catch (error) {
      if (isError(error, EtcdErrors.leaseNotFound)) this.#isLost = true;
      return `the roll's lock cannot be renewed: ${summarizeError(error)}`;
    }
  }

  async #keepRenewing(): Promise<void> {
    const { signal } = this.#stop;
    while (await pause(RENEW_MS, true, { signal }).catch(() => false)) await this.#renew();
  }

  async #revoke(id: bigint): Promise<void> {
    await this.#call((options) => this.#leases.revoke(id, options)).catch(() => undefined);
  }
}
