/** The health of a client's endpoints, and the cluster that they belong to. It does no I/O: `health-monitor.ts` drives it. */
import { EtcdError, EtcdErrors, quorumSize, type ResponseHeader } from "@kvorum/proto";
import { type EndpointFault, NO_RESPONSE } from "../diagnostics/errors.ts";
import { shortAddress } from "../net/endpoint.ts";
import type { Connection } from "../transport/connection.ts";
import type { TransportOptions } from "../transport/options.ts";
import { Balancer } from "./balancer.ts";
import { describeFailure } from "./classify-failure.ts";
import { ClusterIdentity } from "./cluster-identity.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import { EndpointSlot, type SlotEnv } from "./endpoint-slot.ts";

export interface SetEnv extends Omit<SlotEnv, "isForeign" | "log"> {
  /** Calls `run` in the next event-loop iteration. */
  readonly defer: (run: () => void) => void;
  /** Closes the connection of an endpoint after its last call. */
  readonly remove: (name: string) => void;
  /** Returns a string that is equal for all spellings of an endpoint. */
  readonly addressOf: (name: string) => string;
}

export interface TickEvent {
  readonly now: number;
  /** The time since the last tick, without a stall of this process. */
  readonly activeMs: number;
  /** The time since the client was last idle. */
  readonly runningMs: number;
  readonly hasAttempts: (health: EndpointHealth) => boolean;
}

export const PROBE_INTERVAL_MS = 2500;
/** For how long after its last call an endpoint is still probed. */
const IN_USE_MS = 60_000;
/** A client whose only endpoint is a member's own URL is unlikely to find another member, so it probes less often. */
const DIRECT_INTERVAL_FACTOR = 12;
const PROBE_LIMIT_MS_MIN = 750;
/** A probe is late only in comparison with the fastest endpoint, so that distance alone is no fault. */
const PROBE_LIMIT_FACTOR = 4;
/** An older probe does not show that a cluster still has a quorum. */
const QUORUM_VALID_MS = 3000;

export class EndpointSet {
  /** The cluster of the last response to the application. */
  lastClusterId = 0n;
  /** The highest revision in those responses, before or after a restore. */
  revisionMax = 0;
  readonly intervalMs: number;
  readonly #options: TransportOptions;
  readonly #balancer: Balancer;
  readonly #env: SetEnv & SlotEnv;
  readonly #slots = new Map<string, EndpointSlot>();
  #identity: ClusterIdentity;
  /** The endpoint that takes the first call without a probe, and whose cluster becomes the client's. */
  #first: string | undefined;
  #lastReport = "";

  constructor(options: TransportOptions, env: SetEnv) {
    const { endpoints, balancing = "roundRobin", clusterId, log } = options;
    this.intervalMs = options.probeIntervalMs ?? PROBE_INTERVAL_MS;
    if (!(this.intervalMs > 0)) throw new RangeError("probeIntervalMs must be positive");
    checkEndpoints(endpoints);
    this.#options = options;
    this.#env = { ...env, log, isForeign: (health) => this.isForeign(health) };
    const start = Math.floor(env.random() * endpoints.length);
    this.#balancer = new Balancer(endpoints, balancing, start, env.defer);
    const isVoting = clusterId === "majority";
    // An application with `isRestored` knows which endpoints were members, and has the last word.
    const members = options.isRestored === undefined ? [] : endpoints;
    this.#identity = new ClusterIdentity(isVoting ? undefined : clusterId, members);
    this.#first = isVoting ? undefined : this.#balancer.order()[0];
  }

  get names(): readonly string[] {
    return this.#balancer.endpoints;
  }

  get clusterId(): bigint | undefined {
    return this.#identity.id;
  }

  /** True if the application has named the cluster. Otherwise, a client with one endpoint uses whichever responds there. */
  get isPinned(): boolean {
    return typeof this.#options.clusterId === "bigint" && this.clusterId !== undefined;
  }

  /** True if the endpoints are known to lead to more than one member. */
  get hasChoice(): boolean {
    if (this.names.length > 1) return true;
    const slot = this.#slots.get(this.names[0] ?? "");
    return slot !== undefined && (slot.backends.isShared || this.isForeign(slot.current));
  }

  /** True if the only endpoint is known to be a member's own URL. */
  get isDirect(): boolean {
    return (
      this.names.length === 1 && this.#slots.get(this.names[0] ?? "")?.backends.isDirect === true
    );
  }

  get slots(): EndpointSlot[] {
    return [...this.#slots.values()];
  }

  /** The endpoints that have been used or probed. */
  get known(): EndpointHealth[] {
    return this.slots.map(({ current }) => current);
  }

  /** How long a probe may take before its endpoint counts as unresponsive. */
  get probeLimitMs(): number {
    const open = this.slots.flatMap(({ connections }) => connections);
    const fastestMs = Math.min(...open.map(({ latencyMs }) => latencyMs));
    return Math.max(
      PROBE_LIMIT_MS_MIN,
      fastestMs === Infinity ? 0 : PROBE_LIMIT_FACTOR * fastestMs,
    );
  }

  /** Yields the endpoints in the order in which to try them. Each gets its channel only when it is reached. */
  *inOrder(): Generator<EndpointHealth, void, void> {
    for (const name of this.#balancer.order()) yield this.get(name);
  }

  get(name: string): EndpointHealth {
    return this.slot(name).current;
  }

  slot(name: string): EndpointSlot {
    let slot = this.#slots.get(name);
    if (slot === undefined) {
      slot = new EndpointSlot(name, this.#env);
      slot.current.isPresumedHealthy = name === this.#first;
      this.#slots.set(name, slot);
    }
    return slot;
  }

  markUsed(health: EndpointHealth, now: number, isWrite = false): void {
    const name = health.connection.endpoint.text;
    this.slot(name).usedAt = now;
    if (isWrite) this.#balancer.markUsedForWrite(name);
    else this.#balancer.markUsed(name);
  }

  /**
   * Replaces the endpoints, of which there must be at least one. If a new endpoint has the same address as an existing
   * one, the existing string and connection are kept. In-flight calls on removed connections continue.
   */
  replace(endpoints: readonly string[]): void {
    checkEndpoints(endpoints);
    const { addressOf, remove } = this.#env;
    const known = new Map(this.names.map((text) => [addressOf(text), text]));
    const names = [...new Set(endpoints.map((text) => known.get(addressOf(text)) ?? text))];
    const removed = this.names.filter((text) => !names.includes(text));
    const isDisjoint = removed.length === this.names.length;
    for (const name of removed) {
      remove(name);
      this.#slots.get(name)?.endSearch();
      this.#slots.delete(name);
    }
    this.#balancer.replace(names);
    if (isDisjoint) this.#identity = new ClusterIdentity();
    if (this.#first !== undefined && !names.includes(this.#first)) this.#first = undefined;
  }

  /** Reports whether the endpoint is known to lead to the client's cluster, or is presumed to. */
  belongs({ connection, clusterId, isPresumedHealthy }: EndpointHealth): boolean {
    if (clusterId === undefined) return isPresumedHealthy;
    return this.#identity.admit(connection.endpoint.text, clusterId);
  }

  isForeign({ clusterId }: EndpointHealth): boolean {
    const { id } = this.#identity;
    return id !== undefined && clusterId !== undefined && clusterId !== 0n && clusterId !== id;
  }

  /** Takes the header of a response to the application. Returns true if it is news, so that `onChange` must follow. */
  onHeader(health: EndpointHealth, header: ResponseHeader | undefined, now: number): boolean {
    health.failures = 0;
    // Only a proxy omits the cluster ID, and its own response does not show that it has a backend.
    if (header?.clusterId === 0n) health.hasProxyResponse = true;
    if (!header?.clusterId) return false;
    this.lastClusterId = header.clusterId;
    this.revisionMax = Math.max(this.revisionMax, header.revision);
    if (header.clusterId === health.clusterId && header.memberId === (health.memberId ?? 0n))
      return false;
    health.onReport(header, now);
    return true;
  }

  /** Probes the endpoints in use. Returns false if no further tick is needed. */
  onTick({ now, activeMs, runningMs, hasAttempts }: TickEvent): boolean {
    let isNeeded = false;
    for (const slot of this.slots) {
      slot.onTick(activeMs, now);
      const { backends, current, usedAt } = slot;
      const isInUse = now - usedAt < IN_USE_MS || hasAttempts(current);
      isNeeded ||= isInUse || slot.needsTicks;
      if (!isInUse || runningMs < this.intervalMs) continue;
      // Each member behind an HTTP/2 proxy gets about as many probes as it would in a list.
      const members = backends.balancesRequests ? backends.memberCount + 1 : 1;
      current.probe(
        (this.intervalMs * (this.isDirect ? DIRECT_INTERVAL_FACTOR : 1)) / members,
        now,
      );
    }
    return isNeeded;
  }

  /** Draws the conclusions from an event of any connection. */
  onChange(now: number): void {
    const isAlone = this.names.length === 1 && !this.isPinned;
    const name = isAlone ? this.names[0] : this.#first;
    const first = name === undefined ? undefined : this.#slots.get(name)?.current;
    const decides = isAlone || (this.clusterId === undefined && first?.fault === undefined);
    if (decides && first?.clusterId && first.clusterId !== this.clusterId) {
      this.#identity.adopt(first.clusterId, [first.connection.endpoint.text]);
    }
    for (const health of this.known) this.belongs(health);
    this.#observeClusters(now);
    this.#report();
    for (const slot of this.slots) slot.advance(now);
  }

  /** Lets the endpoints decide on the cluster. Throws if a client without one finds them evenly split. */
  vote(isComplete: boolean): void {
    const reported = this.#reportedIds();
    for (const foreignId of this.#options.foreignClusterIds ?? []) {
      const names = this.names.filter((name) => reported.get(name) === foreignId);
      if (foreignId === this.clusterId || names.length >= quorumSize(reported.size)) continue;
      for (const name of names) reported.set(name, 0n);
    }
    const result = this.#identity.vote(
      reported,
      isComplete,
      (id) => this.#mayFollow(id) && (this.#options.isRestored?.(id, this.#definiteIds()) ?? true),
    );
    if (result === "tied") throw EtcdError.from(EtcdErrors.clusterIdMismatch);
    if (result === "unchanged") return;
    this.#first = undefined;
    for (const health of this.known) health.isPresumedHealthy = false;
    this.#report();
  }

  /** Says why each endpoint is out of use. */
  describeFaults(): EndpointFault[] {
    const isSplit = this.clusterId === undefined && new Set(this.#definiteIds().values()).size > 1;
    return this.known.flatMap((health) => {
      const { connection, clusterId, fault } = health;
      if (clusterId && (isSplit || this.isForeign(health))) {
        const own = isSplit ? "" : `, not to ${this.clusterId?.toString(16)}`;
        return toFault(connection, `belongs to cluster ${clusterId.toString(16)}${own}`);
      }
      if (clusterId && !this.clusterId && this.#options.foreignClusterIds?.includes(clusterId)) {
        return toFault(connection, `belongs to another cluster, ${clusterId.toString(16)}`);
      }
      if (connection.hasFailed) return toFault(connection, "cannot connect");
      if (fault !== undefined) return toFault(connection, describeFailure(fault.error));
      return connection.connectingMs > PROBE_LIMIT_MS_MIN
        ? toFault(connection, NO_RESPONSE.text)
        : [];
    });
  }

  /** Returns false while the client's cluster may still be serving, or may be behind the endpoints that report `id`. */
  #mayFollow(id: bigint): boolean {
    const { clusterId: own = 0n, slots } = this;
    if (slots.some(({ current }) => current.clusterId === own && !current.fault)) return false;
    const reporters = slots.filter(({ current }) => current.clusterId === id);
    if (reporters.some(({ isSearching }) => isSearching)) return false;
    if (this.#identity.isLaterRestore(id)) return true;
    return !reporters.every(({ backends }) => backends.mayStillLeadTo(own, id));
  }

  #observeClusters(now: number): void {
    const open = this.slots.flatMap(({ connections }) => connections);
    // The ID of a connection that has stopped responding is out of date.
    const known = open.filter(
      (health) => health.rank !== Rank.unresponsive && !health.isIdentifying,
    );
    const foreignIds = this.#identity.observe(
      known.flatMap(({ connection, clusterId: id, raftTerm, latencyMs, probedAt }) => {
        const hasQuorum = latencyMs < Infinity && now - probedAt < QUORUM_VALID_MS;
        return id ? { endpoint: connection.endpoint.text, id, raftTerm, hasQuorum } : [];
      }),
    );
    for (const id of foreignIds) this.#options.onForeignCluster?.(id);
  }

  #reportedIds(): Map<string, bigint | undefined> {
    return new Map(this.names.map((name) => [name, this.#slots.get(name)?.current.clusterId]));
  }

  #definiteIds(): Map<string, bigint> {
    return new Map(
      [...this.#reportedIds()].flatMap(([name, id]) => (id ? [[name, id] as const] : [])),
    );
  }

  #report(): void {
    const { clusterId } = this;
    if (clusterId === undefined) return;
    const reported = this.#definiteIds();
    const report = [clusterId, ...reported].join();
    // Otherwise the cluster may have been restored, which the vote has yet to establish.
    if (report === this.#lastReport || ![...reported.values()].includes(clusterId)) return;
    this.#lastReport = report;
    for (const [target, id] of reported) {
      if (id === clusterId) continue;
      const fields = { target, "cluster-id": id.toString(16) };
      this.#options.log?.("warn", "ignoring an endpoint of another cluster", fields);
    }
    this.#options.onClusterId?.(clusterId, reported);
  }
}

export function toFault({ endpoint }: Connection, text: string): EndpointFault {
  return { endpoint: endpoint.text, address: shortAddress(endpoint), text };
}

/** JavaScript callers may pass a string, whose characters would each be treated as a host. */
function checkEndpoints(endpoints: unknown): void {
  if (!Array.isArray(endpoints)) {
    throw new TypeError('endpoints must be an array, such as ["127.0.0.1:2379"]');
  }
  if (endpoints.length === 0) throw new Error("no endpoints specified");
}
