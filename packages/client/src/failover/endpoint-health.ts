/**
 * The health of one connection. Any failure takes it out of use, and only a probe puts it back. This state machine only reads
 * the state of the connection: events bring the time, and `endpoint-prober.ts` carries out the actions.
 */
import { Backoff, EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Connection } from "../transport/connection.ts";
import { lacksQuorum } from "./classify-failure.ts";
import type { EndpointBackends } from "./endpoint-backends.ts";
import type { Confirmation, Progress } from "./hedge-timer.ts";
import type { MemberReport } from "./member-probe.ts";

/** How much an endpoint can do, from the most to the least. */
export const Rank = {
  healthy: 0,
  /** It serves what needs no quorum. */
  noQuorum: 1,
  /** It rejects most calls, as a learner does. */
  rejecting: 2,
  unresponsive: 3,
} as const;

export interface Fault {
  readonly error: EtcdError;
  /** When a probe first confirmed the fault. A failed call alone may be due to its own size or timeout. */
  readonly confirmedAt: number | undefined;
}

export interface HealthActions {
  connect(): void;
  /** Ends with `onChecked` or `onCheckFailed`. */
  check(canFailOver: boolean): void;
  /** Ends with `onIdentified`. */
  identify(): void;
  /** Ends with `onConfirmed`. */
  confirm(roundTripMs: number): void;
  /** Finds out, once, whether a proxy balances the requests. */
  sampleMembers(): void;
  /** Sends one more request. A round-robin proxy could otherwise give every probe to one member, and every call to another. */
  shiftRotation(): void;
  cancelProbes(): void;
  close(): void;
  /** Makes this the connection of its endpoint. The previous one closes after its last call. */
  promote(): void;
}

/** A request of a probe that is in flight. */
interface Pending {
  readonly startedAt: number;
  /** Counts neither a stall of this process, nor the time until a large response has arrived. */
  waitedMs: number;
}

const PROBE_BACKOFF_INITIAL_MS = 20;
const PROBE_BACKOFF_MS_MAX = 400;
const CONFIRM_INTERVAL_MS = 1000;
/** Receiving this much more than small responses explain counts as a transfer. Pings and lease renewals are far smaller. */
const TRANSFER_BYTES_MIN = 4096;

export class EndpointHealth {
  readonly connection: Connection;
  /** Records the servers that the endpoint has led to, on any connection. */
  readonly backends: EndpointBackends;
  readonly actions: HealthActions;
  readonly calls: Progress = { sentAt: -Infinity, receivedAt: -Infinity };
  readonly writes: Progress = { sentAt: -Infinity, receivedAt: -Infinity };
  fault: Fault | undefined;
  /** True for a client's first endpoint until anything is known, so that a healthy call needs no extra round trip. */
  isPresumedHealthy = false;
  /** True once a better connection to the endpoint has replaced this one. */
  isRetired = false;
  /** Holds the result of a new connection since the fault began. */
  confirmation: Confirmation | undefined;
  /** The ID that was reported on the current connection: undefined if none yet, and 0 if the endpoint reports none. */
  clusterId: bigint | undefined;
  /** The member that responded last on the current connection. */
  memberId: bigint | undefined;
  /** The Raft term of that member, or 0. */
  raftTerm = 0;
  /** The number of calls and streams that have failed since the last response. */
  failures = 0;
  hasProxyResponse = false;
  /** The duration of the last probe, if it succeeded and nothing has failed since. */
  latencyMs: number = Infinity;
  /** When the last probe on the current connection ended. */
  probedAt: number = -Infinity;
  /** The last time that a probe failed. */
  probeFailedAt: number = -Infinity;
  /** The last time that a tick has found new data. */
  readAt: number = -Infinity;
  /** The last time that a tick has found a large response arriving. */
  transferAt: number = -Infinity;
  readonly #probeLimitMs: () => number;
  readonly #backoff = new Backoff(PROBE_BACKOFF_INITIAL_MS, PROBE_BACKOFF_MS_MAX);
  #check: Pending | undefined;
  #identify: Pending | undefined;
  #wasReady = false;
  #wasIdentified = false;
  #hasIdentifyFailed = false;
  #nextProbeAt = 0;
  #nextConfirmAt = 0;
  #bytesRead = 0;
  /** The bytes that are attributed to completed calls, or to an earlier transfer. */
  #bytesExplained = 0;

  /** `probeLimitMs` says how long a probe may take before the endpoint counts as unresponsive. */
  constructor(
    connection: Connection,
    backends: EndpointBackends,
    actions: HealthActions,
    probeLimitMs: () => number,
  ) {
    this.connection = connection;
    this.backends = backends;
    this.actions = actions;
    this.#probeLimitMs = probeLimitMs;
  }

  get rank(): number {
    const error = this.fault?.error;
    if (!this.connection.isReady || error?.code === GrpcCode.DeadlineExceeded) {
      return Rank.unresponsive;
    }
    if (error === undefined) return Rank.healthy;
    return lacksQuorum(error) ? Rank.noQuorum : Rank.rejecting;
  }

  get isChecking(): boolean {
    return this.#check !== undefined;
  }

  get isIdentifying(): boolean {
    return this.#identify !== undefined;
  }

  /** This can turn false again, because the limit grows when other endpoints turn out to be as slow. */
  get isOverdue(): boolean {
    return ((this.#check ?? this.#identify)?.waitedMs ?? 0) > this.#probeLimitMs();
  }

  /** True if the connection is open, but no member responds on it, as with a frozen member or a proxy without a backend. */
  get isDown(): boolean {
    if (this.rank === Rank.unresponsive && this.fault?.confirmedAt !== undefined) return true;
    return this.clusterId === undefined && (this.#hasIdentifyFailed || this.isOverdue);
  }

  /** Connects, or starts a probe unless one is in flight or has ended within `intervalMs`. */
  probe(intervalMs: number, now: number): void {
    if (this.connection.isClosed) return;
    if (!this.connection.isReady) return this.actions.connect();
    if (this.isChecking || now < Math.max(this.probedAt + intervalMs, this.#nextProbeAt)) return;
    // Only a member list shows whether a refusal came straight from a member, and a failed check has none.
    const isUnknown = this.clusterId === undefined || (this.fault && !this.#wasIdentified);
    if (isUnknown && !this.isIdentifying) {
      this.#identify = { startedAt: now, waitedMs: 0 };
      this.actions.identify();
    }
    this.#check = { startedAt: now, waitedMs: 0 };
    // A member that has refused on suspicion gets the chance to complete the read, which settles the matter.
    this.actions.check(this.fault === undefined);
  }

  /** Finds out on a new connection whether the endpoint is down, unless that has just been done. */
  confirm(roundTripMs: number, now: number): void {
    // A new connection to a balancer says nothing about the member that the client has left.
    if (this.isRetired && this.backends.isShared) this.confirmation = "down";
    if (this.confirmation === "down" || now < this.#nextConfirmAt) return;
    this.#nextConfirmAt = Infinity;
    this.actions.confirm(roundTripMs);
  }

  /** Cancels the probe in flight, which would keep the connection open. */
  retire(): void {
    this.isRetired = true;
    this.actions.cancelProbes();
  }

  onReport(report: MemberReport | undefined, now: number): void {
    if (report === undefined || (report.clusterId === 0n && this.clusterId)) return;
    const { clusterId, memberId, raftTerm } = report;
    const isSameCluster = clusterId === this.clusterId;
    const isAnotherMember = isSameCluster && !!memberId && memberId !== (this.memberId ?? memberId);
    this.clusterId = clusterId;
    this.memberId = memberId || (isSameCluster ? this.memberId : undefined);
    this.raftTerm = raftTerm || (isSameCluster ? this.raftTerm : 0);
    if (clusterId !== 0n) this.backends.record(this.connection, report, isAnotherMember, now);
  }

  onResponse(sentAt: number, isWrite: boolean, now: number): void {
    const { calls, writes } = this;
    calls.sentAt = Math.max(calls.sentAt, sentAt);
    calls.receivedAt = now;
    this.#bytesExplained += TRANSFER_BYTES_MIN;
    if (!isWrite) return;
    writes.sentAt = Math.max(writes.sentAt, sentAt);
    writes.receivedAt = now;
  }

  /** Takes the error of a call or stream. */
  onFailure(error: EtcdError): void {
    this.failures++;
    if (error.is(EtcdErrors.clusterIdMismatch)) this.clusterId = undefined;
    // A probe has found the reason for the timeout.
    if (error.code === GrpcCode.DeadlineExceeded && this.fault?.confirmedAt !== undefined) return;
    this.#setFault(error, undefined);
  }

  onChecked(report: MemberReport | undefined, latencyMs: number, now: number): void {
    this.onReport(report, now);
    // The limit depends on this latency, so the fastest endpoint is never late.
    this.latencyMs = latencyMs;
    if (this.isOverdue) {
      return this.onCheckFailed(EtcdError.from(EtcdErrors.contextDeadlineExceeded), now);
    }
    if (this.failures > 0 && this.failures % 2 === 0) this.actions.shiftRotation();
    this.fault = this.confirmation = undefined;
    this.#backoff.reset();
    this.#endCheck(now);
  }

  onCheckFailed(error: EtcdError, now: number): void {
    if (this.isRetired) return;
    this.#setFault(error, now);
    this.#endCheck(now);
  }

  /** Takes undefined after a failure. The check that runs beside it reports the error, and the next probe asks again. */
  onIdentified(report: MemberReport | undefined, now: number): void {
    this.onReport(report, now);
    this.#wasIdentified = true;
    this.#hasIdentifyFailed = report === undefined && this.connection.isReady;
    this.#identify = undefined;
  }

  onConfirmed(confirmation: Confirmation, now: number): void {
    this.confirmation = confirmation;
    this.#nextConfirmAt = now + CONFIRM_INTERVAL_MS;
  }

  /** `activeMs` is the time since the last tick in which this process was able to read a response. */
  onTick(activeMs: number, now: number): void {
    const { bytesRead } = this.connection;
    if (bytesRead !== this.#bytesRead) this.readAt = now;
    this.#bytesRead = bytesRead;
    const isTransfer = bytesRead - this.#bytesExplained >= TRANSFER_BYTES_MIN;
    if (isTransfer) this.transferAt = now;
    if (isTransfer || this.#bytesExplained > bytesRead) this.#bytesExplained = bytesRead;
    for (const pending of [this.#check, this.#identify]) {
      if (pending === undefined) continue;
      // A probe's response may be queued behind a large one, which is progress too.
      if (isTransfer) pending.waitedMs = 0;
      else pending.waitedMs += Math.min(activeMs, now - pending.startedAt);
    }
    const isKnown = this.rank === Rank.unresponsive && this.fault?.confirmedAt !== undefined;
    if (this.isChecking && this.isOverdue && !isKnown) {
      this.#setFault(EtcdError.from(EtcdErrors.contextDeadlineExceeded), now);
    }
  }

  /** The next connection may lead to another process, or another cluster. */
  onConnectionChange(): void {
    const { isReady, hasFailed } = this.connection;
    if (hasFailed || (this.#wasReady && !isReady)) {
      this.clusterId = this.memberId = undefined;
      this.isPresumedHealthy = this.#hasIdentifyFailed = false;
      this.probedAt = -Infinity;
      this.latencyMs = Infinity;
    }
    this.#wasReady = isReady;
  }

  #endCheck(now: number): void {
    this.isPresumedHealthy = false;
    this.#check = undefined;
    this.probedAt = now;
    this.#nextProbeAt = now + this.#backoff.nextMs();
  }

  #setFault(error: EtcdError, probeFailedAt: number | undefined): void {
    this.fault = { error, confirmedAt: this.fault?.confirmedAt ?? probeFailedAt };
    this.probeFailedAt = probeFailedAt ?? this.probeFailedAt;
    this.isPresumedHealthy = false;
    this.latencyMs = Infinity;
  }
}
