/**
 * Keeps the members of an otherwise healthy cluster busy for several TTLs: either the leader's process stalls
 * repeatedly, or every member falls far behind in applying the log. A lease that is renewed must survive either, and
 * one that is abandoned must expire while the stalls continue.
 */
import { EtcdError, EtcdErrors, LeaseGrantRequest, PutRequest } from "@kvorum/proto";
import { Violation } from "./commit-record.ts";
import type { History } from "./history.ts";
import type { SimClock } from "./sim-clock.ts";
import type { SimMember } from "./sim-member.ts";

export interface BusyLeasesOptions {
  readonly cause: "stalls" | "backlog";
  /** The healthy members, which can all reach each other. */
  readonly members: readonly SimMember[];
  /** Where the holder sends its renewals. */
  readonly endpoint: SimMember;
  readonly clock: SimClock;
  readonly history: History;
  readonly report: (event: string) => void;
}

const TTL_SECONDS = 2;
const RENEW_MS = 600;
/** A stall is shorter than an election timeout, because a new leader would renew every lease. */
const STALL_MS = 700;
const STALL_PERIOD_MS = 1_400;
/** Several times the bound for an abandoned lease, which leaves time for the slowest simulated disks. */
const STALLS_MAX = 12;
const BACKLOG_ENTRIES = 30;
const BACKLOG_APPLY_MS = 200;
/**
 * The apply queue takes small entries for cheap, and applies many between two clock checks. That would turn the backlog
 * into one stall of several TTLs, in which the holder's renewals reach no member.
 */
const BACKLOG_VALUE = Buffer.alloc(16 * 1024, "backlog");

export class BusyLeases {
  readonly #options: BusyLeasesOptions;
  #isBusy = true;

  constructor(options: BusyLeasesOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { cause, members, report } = this.#options;
    const leader = members.find(({ member }) => member?.isLeader === true);
    const abandoned = await this.#grant();
    const renewed = await this.#grant();
    if (leader === undefined || abandoned === undefined || renewed === undefined) return;
    report(`leases are tested under ${cause}`);
    const disturbance =
      cause === "stalls" ? this.#stall(leader, abandoned) : this.#slowDown(leader);
    await Promise.all([this.#renew(renewed), disturbance.finally(() => (this.#isBusy = false))]);
  }

  async #stall(leader: SimMember, abandoned: bigint): Promise<void> {
    const { clock } = this.#options;
    const { raftTerm } = leader.api!.status();
    for (let stalls = 0; stalls < STALLS_MAX; stalls++) {
      leader.pause(STALL_MS);
      await clock.sleep(STALL_PERIOD_MS);
      const isExpired = !leader.member!.core.state.lessor.has(abandoned);
      if (isExpired || leader.api!.status().raftTerm !== raftTerm) return;
    }
    throw new Violation(`an abandoned lease outlived ${STALLS_MAX} stalls of the leader`);
  }

  async #slowDown({ api }: SimMember): Promise<void> {
    const { members, history } = this.#options;
    const request = PutRequest.create({ key: Buffer.from("k0"), value: BACKLOG_VALUE });
    const put = async (): Promise<unknown> => api!.put(request);
    for (const member of members) member.extraApplyMs = BACKLOG_APPLY_MS;
    await Promise.all(
      Array.from({ length: BACKLOG_ENTRIES }, () =>
        put().catch((error: unknown) => history.recordFailure(error)),
      ),
    );
    for (const member of members) member.extraApplyMs = 0;
  }

  /** Resolves to undefined if an earlier fault has left the cluster out of space. */
  async #grant(): Promise<bigint | undefined> {
    const { endpoint, history } = this.#options;
    try {
      return (await endpoint.api!.leaseGrant(LeaseGrantRequest.create({ TTL: TTL_SECONDS }))).ID;
    } catch (error) {
      history.recordFailure(error);
      return undefined;
    }
  }

  /** Renews once more after the disturbance, to find a revocation that was still in the backlog. */
  async #renew(lease: bigint): Promise<void> {
    const { clock, endpoint, history, cause } = this.#options;
    for (let isLast = false; !isLast; await clock.sleep(RENEW_MS)) {
      isLast = !this.#isBusy;
      await endpoint.whenIdle();
      try {
        await endpoint.api!.leaseRenew(lease);
      } catch (error) {
        const isExpired = error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
        if (isExpired) throw new Violation(`a lease that was being renewed expired under ${cause}`);
        history.recordFailure(error);
      }
    }
  }
}
