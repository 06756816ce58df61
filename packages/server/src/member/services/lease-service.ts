/**
 * Serves lease requests. Grants and revocations go through the log. Only the leader can renew a lease or
 * knows its remaining TTL, so other members forward those requests to it.
 */
import {
  EtcdError,
  EtcdErrors,
  LeaseLeasesResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  LeaseStatus,
  type LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  ResponseHeader,
} from "@kvorum/proto";
import { MEMBER, type GetCaller } from "../../auth/caller.ts";
import type { Clock, Random } from "../../env/env.ts";
import { sleep } from "../../env/sleep.ts";
import { bytesToKey } from "../../lib/bytes.ts";
import { type AsyncResult, listenTo, Reply, type ReplyListener } from "../../lib/reply.ts";
import { NONE } from "../../raft/messages.ts";
import { leaseGrantCost } from "../apply/quota.ts";
import type { ServiceOptions } from "../member-services.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { PeerRequests, Transport } from "../interfaces.ts";
import type { SpaceGuard } from "../space/space-guard.ts";

export interface LeaseServiceOptions extends ServiceOptions {
  readonly driver: RaftDriver;
  readonly space: SpaceGuard;
  readonly transport: Transport;
  readonly random: Random;
  readonly clock: Clock;
  /** How long to keep retrying a request until a leader responds. */
  readonly timeoutMs: number;
  readonly isRevoking: (id: bigint) => boolean;
}

/** The TTL that TimeToLive returns for a lease that does not exist. */
const NO_LEASE_TTL = -1;
const RETRY_MS = 50;

export class LeaseService {
  readonly #options: LeaseServiceOptions;

  constructor(options: LeaseServiceOptions) {
    this.#options = options;
  }

  leaseGrant(request: LeaseGrantRequest, getCaller: GetCaller): Reply<LeaseGrantResponse> {
    const { proposals, space } = this.#options;
    space.check(leaseGrantCost(request));
    const ID = request.ID === 0n ? this.#generateId() : request.ID;
    return proposals.submit("leaseGrant", { ...request, ID }, getCaller());
  }

  leaseRevoke(request: LeaseRevokeRequest, getCaller: GetCaller): Reply<LeaseRevokeResponse> {
    return this.#options.proposals.submit("leaseRevoke", request, getCaller());
  }

  /** Avoids allocating a promise on the leader, because keep-alives are frequent. */
  leaseRenew(id: bigint, getCaller: GetCaller): AsyncResult<number> {
    const { driver, reads, state } = this.#options;
    // A lease keeps its keys alive, so renewing it requires permission to write them.
    if (state.auth.isEnabled) state.permissions.lease(getCaller(), "write", id);
    if (!driver.isLeader) return this.#renewOnLeader(id);
    const renewal = new Renewal(() => this.#renewOnLeader(id));
    reads.runAsLeader(() => this.#renew(id)).listen(renewal);
    return renewal;
  }

  async leaseTimeToLive(
    request: LeaseTimeToLiveRequest,
    getCaller: GetCaller,
  ): Promise<LeaseTimeToLiveResponse> {
    const { state } = this.#options;
    state.auth.checkUser(getCaller());
    const response = await this.#runOnLeader(
      () => this.timeToLiveAsLeader(request),
      (leader) => leader.leaseTimeToLive(request),
    );
    if (state.auth.isEnabled) {
      state.permissions.keys(getCaller(), "read", response.keys.map(bytesToKey));
    }
    return response;
  }

  /** Requires permission to read the keys of all leases. */
  async leaseLeases(getCaller: GetCaller): Promise<LeaseLeasesResponse> {
    const { reads, state } = this.#options;
    await reads.wait();
    if (state.auth.isEnabled) {
      const caller = getCaller();
      state.auth.checkUser(caller);
      for (const { id } of state.lessor.list()) state.permissions.lease(caller, "read", id);
    }
    return LeaseLeasesResponse.create({
      header: this.#header(),
      leases: state.lessor.list().map((lease) => LeaseStatus.create({ ID: lease.id })),
    });
  }

  /**
   * Renews the lease once this member's leadership is confirmed and it has applied all earlier commits, so that it sees
   * every lease granted before this call. Without the confirmation, a deposed leader could promise a TTL that the new
   * leader does not honor.
   */
  renewAsLeader(id: bigint): Reply<number> {
    const { driver, reads } = this.#options;
    if (!driver.isLeader) return Reply.rejected(EtcdError.from(EtcdErrors.notLeader));
    return reads.runAsLeader(() => this.#renew(id));
  }

  #renew(id: bigint): number | AsyncResult<number> {
    const { lessor } = this.#options.state;
    // A live restore resets the TTL of an expired lease, whose revocation may follow it in the log.
    if (this.#options.isRevoking(id)) throw EtcdError.from(EtcdErrors.leaseNotFound);
    return lessor.hasCheckpoint(id) ? this.#renewCheckpointed(id) : lessor.renew(id);
  }

  /**
   * Clears the lease's checkpoint before renewing it. Otherwise the next leader would resume from the
   * checkpoint and expire the lease earlier than promised.
   */
  async #renewCheckpointed(id: bigint): Promise<number> {
    const { proposals, state } = this.#options;
    const checkpoints = [{ ID: id, remainingTTL: 0 }];
    state.lessor.postponeCheckpoint(id);
    await proposals.submit("leaseCheckpoint", { checkpoints }, MEMBER, { asLeader: true });
    this.#checkIsLeader();
    return state.lessor.renew(id);
  }

  async timeToLiveAsLeader(request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse> {
    await this.#confirmLeadership();
    const { state } = this.#options;
    // A long deletion removes the lease's keys one by one. Wait, so that the response has all of them or none.
    while (request.keys && state.store.incrementalWrite !== undefined) {
      await state.store.incrementalWrite;
      this.#checkIsLeader();
    }
    const lease = state.lessor.get(request.ID);
    const remaining = state.lessor.remainingSeconds(request.ID);
    if (lease === undefined || remaining === undefined || remaining < 0) {
      return LeaseTimeToLiveResponse.create({
        header: this.#header(),
        ID: request.ID,
        TTL: NO_LEASE_TTL,
      });
    }
    return LeaseTimeToLiveResponse.create({
      header: this.#header(),
      ID: request.ID,
      TTL: remaining,
      grantedTTL: lease.ttlSeconds,
      keys: request.keys ? Array.from(lease.keys, (key) => Buffer.from(key, "latin1")) : [],
    });
  }

  #renewOnLeader(id: bigint): Promise<number> {
    return this.#runOnLeader(
      async () => this.renewAsLeader(id),
      (leader) => leader.leaseRenew(id),
    );
  }

  /** Retries the request across leader changes. A leader's response is final. */
  async #runOnLeader<T>(
    runLocally: () => Promise<T>,
    forward: (leader: PeerRequests) => Promise<T>,
  ): Promise<T> {
    const { driver, transport, clock, timeoutMs, reads } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (!reads.isStopped) {
      try {
        if (driver.isLeader) return await runLocally();
        const leader = transport.peer(driver.leader);
        if (leader !== undefined) return await this.#rejectOnLeaderChange(forward(leader));
      } catch (error) {
        if (!isLeaderUnavailable(error)) throw error;
      }
      if (clock.monotonicMs() >= deadlineMs) {
        throw EtcdError.from(driver.leader === NONE ? EtcdErrors.noLeader : EtcdErrors.timeout);
      }
      await sleep(clock, RETRY_MS);
    }
    throw EtcdError.from(EtcdErrors.stopped);
  }

  /** Rejects as soon as the leader changes, because a stalled leader may never respond. */
  #rejectOnLeaderChange<T>(response: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const unsubscribe = this.#options.driver.onLeaderChange(() => {
        fail(EtcdError.from(EtcdErrors.leaderChanged));
      });
      const fail = (error: unknown): void => {
        unsubscribe();
        reject(error);
      };
      response.then((value) => {
        unsubscribe();
        resolve(value);
      }, fail);
    });
  }

  async #confirmLeadership(): Promise<void> {
    this.#checkIsLeader();
    await this.#options.reads.runAsLeader(() => undefined);
  }

  #checkIsLeader(): void {
    if (!this.#options.driver.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
  }

  /** Returns a random positive 63-bit ID. On a collision, the grant is rejected at apply time. */
  #generateId(): bigint {
    let id = 0n;
    while (id === 0n) id = BigInt.asUintN(63, this.#options.random.nextUint64());
    return id;
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.#options.state.store.currentRevision });
  }
}

/** A renewal on this member as the leader. It is forwarded to the next leader if leadership is lost. */
class Renewal extends Reply<number> implements ReplyListener<number> {
  readonly #forward: () => AsyncResult<number>;

  constructor(forward: () => AsyncResult<number>) {
    super();
    this.#forward = forward;
  }

  onReply(ttlSeconds: number): void {
    this.resolve(ttlSeconds);
  }

  onFailure(error: unknown): void {
    if (!isLeaderUnavailable(error)) return this.reject(error);
    listenTo(this.#forward(), {
      onReply: (ttlSeconds) => this.resolve(ttlSeconds),
      onFailure: (failure) => this.reject(failure),
    });
  }
}

/** Reports whether the request failed to reach the leader: there was no response, or a non-leader responded. */
function isLeaderUnavailable(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return true;
  const reasons = [EtcdErrors.notLeader, EtcdErrors.leaderChanged, EtcdErrors.notPrimaryLessor];
  return reasons.some((reason) => error.is(reason));
}
