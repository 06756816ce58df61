/**
 * Serves lease requests. Grants and revocations go through the log. Only the leader can renew a lease or
 * knows its remaining TTL, so other members forward those requests to it.
 */
import {
  EtcdError,
  EtcdErrors,
  type LeaseLeasesResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  ROLL_LOCK_ID,
} from "@kvorum/proto";
import { type Caller, type GetCaller, isNonUser, MEMBER } from "../../store/auth/caller.ts";
import type { Clock, Random } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import { listKeys, listLeases, reserveForLeases } from "../../store/lease/lease-lists.ts";
import { checkNotCanceled } from "../../base/lib/call-state.ts";
import { FairLimiter } from "../../base/lib/fair-limiter.ts";
import { type ReadMemory, runWithAdmission } from "../../base/memory/read-memory.ts";
import { type AsyncResult, listenTo, Reply, type ReplyListener } from "../../base/lib/reply.ts";
import { runSliced } from "../../base/lib/steps.ts";
import { NONE } from "../../consensus/raft/messages.ts";
import { currentHeader } from "../../store/state/apply.ts";
import { LEASE_COST } from "../../store/state/quota.ts";
import type { LogLookahead } from "../log/log-lookahead.ts";
import type { ServiceOptions } from "./service-options.ts";
import { getShare } from "../../base/lib/client-share.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { PeerRequests, Transport } from "../interfaces.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";
import type { SpaceGuard } from "../space/space-guard.ts";
import { LeaderRenewals } from "./leader-renewals.ts";

export interface LeaseServiceOptions extends ServiceOptions {
  readonly lookahead: LogLookahead;
  readonly driver: RaftDriver;
  readonly space: SpaceGuard;
  readonly memory: Pick<MemoryGuard, "checkWrite">;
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
/** Requests of each kind in flight to the leader. This only bounds memory. */
const FORWARDED_MAX = 32_768;
/** The limits if each request occupies a connection. They fit the connection pool, whose queue is not fair. */
const POOLED_RENEWALS_MAX = 512;
const POOLED_QUERIES_MAX = 128;
const QUEUED_MAX = 32_768;

interface Limiters {
  readonly pipelined: FairLimiter;
  readonly pooled: FairLimiter;
}

function createLimiters(pooledMax: number): Limiters {
  return {
    pipelined: new FairLimiter(FORWARDED_MAX, QUEUED_MAX),
    pooled: new FairLimiter(pooledMax, QUEUED_MAX),
  };
}

export class LeaseService {
  readonly #options: LeaseServiceOptions;
  readonly #renewals: LeaderRenewals;
  readonly #forwardedRenewals = createLimiters(POOLED_RENEWALS_MAX);
  readonly #forwardedQueries = createLimiters(POOLED_QUERIES_MAX);

  constructor(options: LeaseServiceOptions) {
    this.#options = options;
    this.#renewals = new LeaderRenewals(options);
  }

  leaseGrant(request: LeaseGrantRequest, getCaller: GetCaller): AsyncResult<LeaseGrantResponse> {
    const { proposals, space, memory, state } = this.#options;
    // A roll is how full members get more memory. It needs its lock, and a few leases that are shorter.
    const rollTtl = state.lessor.get(ROLL_LOCK_ID)?.ttlSeconds ?? -Infinity;
    if (request.ID !== ROLL_LOCK_ID && request.TTL >= rollTtl) memory.checkWrite();
    const isIdGenerated = request.ID === 0n;
    const ID = isIdGenerated ? this.#generateId() : request.ID;
    const submit = (): Reply<LeaseGrantResponse> =>
      proposals.submit("leaseGrant", { ...request, ID, isIdGenerated }, getCaller());
    return space.check(LEASE_COST)?.then(submit) ?? submit();
  }

  leaseRevoke(request: LeaseRevokeRequest, getCaller: GetCaller): Reply<LeaseRevokeResponse> {
    return this.#options.proposals.submit("leaseRevoke", request, getCaller());
  }

  /** Avoids allocating a promise on the leader, because keep-alives are frequent. */
  leaseRenew(id: bigint, getCaller: GetCaller): AsyncResult<number> {
    const { driver, state } = this.#options;
    const caller = getCaller();
    // A lease keeps its keys alive, so renewing it requires permission to write them.
    if (state.auth.isEnabled) state.permissions.lease(caller, "write", id);
    if (!driver.isLeader) return this.#renewOnLeader(id, caller);
    const renewal = new Renewal(() => this.#renewOnLeader(id, caller));
    this.#renewals.renew(id).listen(renewal);
    return renewal;
  }

  /** The leader supplies the TTL. This member lists the keys itself, so that the work is charged to its client. */
  async leaseTimeToLive(
    request: LeaseTimeToLiveRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): Promise<LeaseTimeToLiveResponse> {
    const { state, driver, reads } = this.#options;
    const caller = getCaller();
    state.auth.checkAuthenticated(caller);
    const withoutKeys = { ID: request.ID, keys: false };
    const response = await this.#runOnLeader(
      () => this.timeToLiveAsLeader(withoutKeys),
      (leader) => leader.leaseTimeToLive(withoutKeys),
      this.#forwardedQueries,
      caller,
    );
    if (!request.keys || response.TTL === NO_LEASE_TTL) return response;
    if (!driver.isLeader) await reads.wait(getCaller);
    return runWithAdmission(() => this.#addKeys(response, getCaller, memory));
  }

  /** Requires permission to read the keys of all leases. */
  async leaseLeases(getCaller: GetCaller, memory?: ReadMemory): Promise<LeaseLeasesResponse> {
    const { reads, state } = this.#options;
    const { lessor, scheduler } = state;
    await reads.wait(getCaller);
    return runWithAdmission(async () => {
      const caller = getCaller();
      const { auth } = state;
      const isRoot = !isNonUser(caller) && auth.isRoot(caller);
      const revision = auth.revision;
      const check = (id: bigint): void => {
        if (isRoot || lessor.keysOf(id).size === 0) return;
        state.permissions.lease(auth.revision === revision ? caller : getCaller(), "read", id);
      };
      reserveForLeases(lessor.size, memory);
      const header = currentHeader(this.#options.state);
      const meter = scheduler.slicerFor(caller);
      const steps = listLeases(lessor.list(), { meter, isPrimary: lessor.isPrimary, check });
      return { ...(await runSliced(steps, meter)), header };
    });
  }

  renewAsLeader(id: bigint): Reply<number> {
    if (!this.#options.driver.isLeader) return Reply.rejected(EtcdError.from(EtcdErrors.notLeader));
    return this.#renewals.renew(id);
  }

  /** Only etcd members ask for the keys. */
  async timeToLiveAsLeader({ ID, keys }: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse> {
    if (!this.#options.driver.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    await this.#options.reads.runAsLeader(() => undefined);
    const { lessor } = this.#options.state;
    const lease = lessor.get(ID);
    const TTL = lessor.remainingSeconds(ID);
    if (lease === undefined || TTL === undefined || TTL < 0) return this.#noLease(ID);
    const header = currentHeader(this.#options.state);
    const fields = { header, ID, TTL, grantedTTL: lease.ttlSeconds };
    const response = LeaseTimeToLiveResponse.create(fields);
    return keys ? this.#addKeys(response, () => MEMBER) : response;
  }

  async #addKeys(
    response: LeaseTimeToLiveResponse,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): Promise<LeaseTimeToLiveResponse> {
    const { state } = this.#options;
    // A long deletion removes the lease's keys one by one. Wait, so that the response has all of them or none.
    while (state.store.incrementalWrite !== undefined) await state.store.incrementalWrite;
    const lease = state.lessor.get(response.ID);
    if (lease === undefined) return this.#noLease(response.ID);
    const caller = getCaller();
    state.permissions.lease(caller, "read", lease.id);
    const header = currentHeader(this.#options.state);
    const meter = state.scheduler.slicerFor(caller);
    const steps = listKeys(lease.keys[Symbol.iterator](), { meter, memory });
    return { ...response, header, ...(await runSliced(steps, meter)) };
  }

  #noLease(ID: bigint): LeaseTimeToLiveResponse {
    const header = currentHeader(this.#options.state);
    return LeaseTimeToLiveResponse.create({ header, ID, TTL: NO_LEASE_TTL });
  }

  #renewOnLeader(id: bigint, caller: Caller): Promise<number> {
    return this.#runOnLeader(
      async () => this.renewAsLeader(id),
      (leader) => leader.leaseRenew(id),
      this.#forwardedRenewals,
      caller,
    );
  }

  /** Retries the request across leader changes. A leader's response is final. */
  async #runOnLeader<T>(
    runLocally: () => Promise<T>,
    forward: (leader: PeerRequests) => Promise<T>,
    { pipelined, pooled }: Limiters,
    caller: Caller,
  ): Promise<T> {
    const { driver, transport, clock, timeoutMs, reads } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const send = async (): Promise<T> => {
      checkNotCanceled(caller.call);
      // The leader may have changed while the request was queued.
      const leader = transport.peer(driver.leader);
      const isLate = clock.monotonicMs() >= deadlineMs;
      if (leader === undefined || isLate) throw EtcdError.from(EtcdErrors.leaderChanged);
      return this.#rejectOnLeaderChange(forward(leader));
    };
    while (!reads.isStopped) {
      // A late renewal would extend the lease of a client that is gone.
      checkNotCanceled(caller.call);
      try {
        if (driver.isLeader) return await runLocally();
        const leader = transport.peer(driver.leader);
        const limiter = leader?.needsConnectionPerLease?.() === true ? pooled : pipelined;
        if (leader !== undefined) return await limiter.run(getShare(caller), send);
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

  /** Returns a random positive 63-bit ID. On a collision, the grant is rejected at apply time. */
  #generateId(): bigint {
    let id = 0n;
    while (id === 0n) id = BigInt.asUintN(63, this.#options.random.nextUint64());
    return id;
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
