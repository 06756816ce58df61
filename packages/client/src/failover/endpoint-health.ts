/** Tracks the health of the connection to one endpoint. Any failure takes it out of use, and only a probe puts it back. */
import { Backoff, EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import { activeNow } from "../transport/active-time.ts";
import { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import type { TransportOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { lacksQuorum } from "./classify-failure.ts";
import type { EndpointBackends } from "./endpoint-backends.ts";
import type { Confirmation, Progress } from "./hedge-timer.ts";
import { MemberProbe, type MemberReport, readHeaderAnonymously } from "./member-probe.ts";
import type { TokenCache } from "./token-cache.ts";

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

export interface HealthOptions {
  readonly tokens: TokenCache;
  readonly guard?: TransportOptions["guard"];
  /** How long a probe may take before the endpoint counts as unresponsive. */
  readonly probeLimitMs: () => number;
  /** The guard checks endpoints, so its approval does not cover a further connection to one. */
  readonly isSpare?: boolean;
  readonly expectedId: () => bigint | undefined;
  readonly backends: EndpointBackends;
  readonly onChange: () => void;
  readonly closed: AbortSignal;
}

/** A late response still ends a fault if no endpoint is faster, so a probe stays open long after its limit. */
const PROBE_TIMEOUT_MS = 30_000;
const PROBE_BACKOFF_INITIAL_MS = 20;
const PROBE_BACKOFF_MS_MAX = 400;
/** Receiving this much more than small responses explain counts as a transfer. Pings and lease renewals are far smaller. */
const TRANSFER_BYTES_MIN = 4096;

export class EndpointHealth {
  readonly connection: Connection;
  /** What the endpoint has led to, on any connection. */
  readonly backends: EndpointBackends;
  readonly calls: Progress = { sentAt: -Infinity, receivedAt: -Infinity };
  readonly writes: Progress = { sentAt: -Infinity, receivedAt: -Infinity };
  /** The last time that a tick has found new data. */
  readAt: number = -Infinity;
  /** What a new connection has found since the fault began. */
  confirmation: Confirmation | undefined;
  /** The earliest time for another such connection. */
  confirmAt = 0;
  /** The ID that was reported on the current connection: undefined if none yet, and 0 if the endpoint reports none. */
  clusterId: bigint | undefined;
  /** The member that responded last on the current connection. */
  memberId: bigint | undefined;
  /** The Raft term of that member, or 0. */
  raftTerm = 0;
  /** The number of calls and streams that have failed since the last response. */
  failures = 0;
  /** The last time that a probe failed. */
  probeFailedAt: number = -Infinity;
  hasProxyResponse = false;
  /** When the endpoint was last chosen for a call. */
  usedAt: number = -Infinity;
  readonly #options: HealthOptions;
  readonly #probe: MemberProbe;
  readonly #backoff = new Backoff(PROBE_BACKOFF_INITIAL_MS, PROBE_BACKOFF_MS_MAX);
  readonly #retired = new AbortController();
  #fault: Fault | undefined;
  #isPresumedHealthy = false;
  #wasReady = false;
  #hasSampledMembers = false;
  #hasIdentifyFailed = false;
  // These three are in active time, so that a stall of this process is not taken for the endpoint's.
  #identifyingSince: number | undefined;
  #probeStartedAt: number | undefined;
  #transferAt = -Infinity;
  #probedAt = -Infinity;
  #nextProbeAt = 0;
  #latencyMs = Infinity;
  #bytesRead = 0;
  /** The bytes that are attributed to completed calls, or to an earlier transfer. */
  #bytesExplained = 0;
  #wasIdentified = false;

  constructor(connection: Connection, options: HealthOptions) {
    this.connection = connection;
    this.backends = options.backends;
    this.#options = options;
    const ownId = options.isSpare === true ? options.expectedId : undefined;
    this.#probe = new MemberProbe(connection, options.tokens, options.guard, ownId);
    connection.onChange(() => this.#onConnectionChange());
  }

  get fault(): Fault | undefined {
    return this.#fault;
  }

  get rank(): number {
    const error = this.#fault?.error;
    if (!this.connection.isReady || error?.code === GrpcCode.DeadlineExceeded) {
      return Rank.unresponsive;
    }
    if (error === undefined) return Rank.healthy;
    return lacksQuorum(error) ? Rank.noQuorum : Rank.rejecting;
  }

  /** True for a client's first endpoint until anything is known, so that a healthy call needs no extra round trip. */
  get isPresumedHealthy(): boolean {
    return this.#isPresumedHealthy;
  }

  set isPresumedHealthy(value: boolean) {
    this.#isPresumedHealthy = value && this.#fault === undefined;
  }

  /** When the last probe on the current connection ended. */
  get probedAt(): number {
    return this.#probedAt;
  }

  /** The duration of the last probe, if it succeeded and nothing has failed since. */
  get latencyMs(): number {
    return this.#latencyMs;
  }

  /** The time since a large response was last seen arriving. */
  get sinceTransferMs(): number {
    return activeNow() - this.#transferAt;
  }

  get isIdentifying(): boolean {
    return this.#identifyingSince !== undefined;
  }

  /** True if the connection is open, but no member responds on it, as with a frozen member or a proxy without a backend. */
  get isDown(): boolean {
    if (this.rank === Rank.unresponsive && this.#fault?.confirmedAt !== undefined) return true;
    if (this.clusterId !== undefined) return false;
    return this.#hasIdentifyFailed || this.isOverdue();
  }

  /** True once another connection to the endpoint has replaced this one. */
  get isRetired(): boolean {
    return this.#retired.signal.aborted;
  }

  /** True if the probe in flight still has time. Its limit grows when other endpoints turn out to be as slow. */
  get mayStillPass(): boolean {
    return this.#probeStartedAt !== undefined && !this.isOverdue();
  }

  isOverdue(): boolean {
    const now = activeNow();
    return this.#isLate(this.#probeStartedAt ?? this.#identifyingSince ?? now, now);
  }

  /** Cancels the probe in flight, which would keep the connection open. */
  retire(): void {
    this.#retired.abort();
  }

  /** Sends one more request. A round-robin proxy could otherwise give every probe to one member, and every call to another. */
  shiftRotation(): void {
    const scope = this.#probeScope();
    this.#probe.identify(scope, undefined).catch(() => undefined);
  }

  /** Finds out, once, whether a proxy balances the requests. Before a login, etcd's responses to probes name no member. */
  sampleMembers(): void {
    const { tokens, onChange } = this.#options;
    if (this.#hasSampledMembers || tokens.current || this.connection.position.epoch) return;
    this.#hasSampledMembers = true;
    const scope = this.#probeScope();
    // Three requests reach two members although one has failed.
    for (let count = 0; count < 3; count++) {
      readHeaderAnonymously(this.connection, {}, scope).then(
        (header) => {
          if (header?.clusterId) this.record(header);
          onChange();
        },
        () => undefined,
      );
    }
  }

  record(report: MemberReport | undefined): void {
    if (report === undefined || (report.clusterId === 0n && this.clusterId)) return;
    const { clusterId, memberId, raftTerm } = report;
    const isSameCluster = clusterId === this.clusterId;
    const isAnotherMember = isSameCluster && !!memberId && memberId !== (this.memberId ?? memberId);
    this.clusterId = clusterId;
    this.memberId = memberId || (isSameCluster ? this.memberId : undefined);
    this.raftTerm = raftTerm || (isSameCluster ? this.raftTerm : 0);
    if (clusterId !== 0n) this.backends.record(this.connection, report, isAnotherMember);
  }

  onResponse(sentAt: number, isWrite: boolean): void {
    const { calls, writes } = this;
    calls.sentAt = Math.max(calls.sentAt, sentAt);
    calls.receivedAt = performance.now();
    this.#bytesExplained += TRANSFER_BYTES_MIN;
    if (!isWrite) return;
    writes.sentAt = Math.max(writes.sentAt, sentAt);
    writes.receivedAt = calls.receivedAt;
  }

  /** Records a failed call or stream. */
  fail(error: EtcdError): void {
    this.failures++;
    if (error.is(EtcdErrors.clusterIdMismatch)) this.clusterId = undefined;
    // A probe has found the reason for the timeout.
    if (error.code === GrpcCode.DeadlineExceeded && this.#fault?.confirmedAt !== undefined) return;
    this.#setFault(error, false);
  }

  /** Connects, or starts a probe unless one is in flight or has ended within `intervalMs`. */
  probe(intervalMs: number): void {
    if (this.connection.isClosed) return;
    if (!this.connection.isReady) return this.connection.connect();
    const now = performance.now();
    const dueAt = Math.max(this.#probedAt + intervalMs, this.#nextProbeAt);
    if (this.#probeStartedAt !== undefined || now < dueAt) return;
    const scope = this.#probeScope();
    // Only a member list shows whether a refusal came straight from a member, and a failed check has none.
    const isUnknown = this.clusterId === undefined || (this.#fault && !this.#wasIdentified);
    if (isUnknown && !this.isIdentifying) void this.#identify(scope);
    void this.#check(scope, activeNow());
  }

  /** Detects a probe that is overdue. Returns true while a probe is in flight. */
  tick(): boolean {
    const now = activeNow();
    const { bytesRead } = this.connection;
    if (bytesRead !== this.#bytesRead) this.readAt = performance.now();
    this.#bytesRead = bytesRead;
    if (bytesRead - this.#bytesExplained >= TRANSFER_BYTES_MIN) this.#transferAt = now;
    if (this.#transferAt === now || this.#bytesExplained > bytesRead)
      this.#bytesExplained = bytesRead;
    if (this.#probeStartedAt === undefined) return false;
    const isKnown = this.rank === Rank.unresponsive && this.#fault?.confirmedAt !== undefined;
    if (!isKnown && this.#isLate(this.#probeStartedAt, now)) {
      this.#setFault(EtcdError.from(EtcdErrors.contextDeadlineExceeded), true);
      this.#options.onChange();
    }
    return true;
  }

  #probeScope(): CallScope {
    return new CallScope(PROBE_TIMEOUT_MS, this.#options.closed, this.#retired.signal).unref();
  }

  /** A probe's response may be queued behind a large one, which is progress too. */
  #isLate(startedAt: number, now: number): boolean {
    return now - Math.max(startedAt, this.#transferAt) > this.#options.probeLimitMs();
  }

  async #check(scope: CallScope, startedAt: number): Promise<void> {
    this.#probeStartedAt = startedAt;
    try {
      // A member that has refused on suspicion gets the chance to complete the read, which settles the matter.
      this.record(await this.#probe.check(scope, !this.#fault));
      const now = activeNow();
      this.#latencyMs = now - startedAt;
      if (this.#isLate(startedAt, now)) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
      if (this.failures > 0 && this.failures % 2 === 0) this.shiftRotation();
      this.#fault = this.confirmation = undefined;
      this.#backoff.reset();
    } catch (error) {
      if (this.isRetired) return;
      this.#setFault(toEtcdError(error), true);
    }
    this.#isPresumedHealthy = false;
    this.#probeStartedAt = undefined;
    this.#probedAt = performance.now();
    this.#nextProbeAt = this.#probedAt + this.#backoff.nextMs();
    this.#options.onChange();
  }

  async #identify(scope: CallScope): Promise<void> {
    this.#identifyingSince = activeNow();
    // The check that runs beside this reports a failure, and the next probe asks again.
    const report = await this.#probe
      .identify(scope, this.#options.expectedId())
      .catch(() => undefined);
    this.record(report);
    this.#wasIdentified = true;
    this.#hasIdentifyFailed = report === undefined && this.connection.isReady;
    this.#identifyingSince = undefined;
    this.#options.onChange();
  }

  #setFault(error: EtcdError, isConfirmed: boolean): void {
    const confirmedAt = this.#fault?.confirmedAt ?? (isConfirmed ? performance.now() : undefined);
    if (isConfirmed) this.probeFailedAt = performance.now();
    this.#fault = { error, confirmedAt };
    this.#isPresumedHealthy = false;
    this.#latencyMs = Infinity;
  }

  /** The next connection may lead to another process, or another cluster. */
  #onConnectionChange(): void {
    const { isReady, hasFailed, isClosed } = this.connection;
    if (isClosed) return;
    if (hasFailed || (this.#wasReady && !isReady)) {
      this.clusterId = undefined;
      this.#isPresumedHealthy = false;
      this.memberId = undefined;
      this.#hasIdentifyFailed = false;
      this.#probedAt = -Infinity;
      this.#latencyMs = Infinity;
    }
    this.#wasReady = isReady;
    this.#options.onChange();
  }
}
