/**
 * Determines whether an endpoint belongs to a context's cluster. A context is a saved set of endpoints and credentials.
 * Probes send its certificate only to the endpoints it lists, and never send its password.
 */
import type { Identity } from "@kvorum/client";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { clientOptions } from "../connection/client-options.ts";
import { resultWithin } from "../io/pause.ts";
import { hasAddress } from "./address.ts";
import { contextEndpoints, withContextConnectionFlags } from "./choose-context.ts";
import type { Context } from "./context-file.ts";
import { readCachedId, cacheClusterId } from "./cluster-id-cache.ts";
import { readRecord, withLearnedEndpoints } from "./member-record.ts";
import { Probe } from "./probe.ts";

/**
 * Timeout for probing the context's cluster. The probe delays the user's write, which may target a different cluster.
 * It runs from the target's response, because the two are equally far away if they are the same cluster.
 */
const PROBE_TIMEOUT_MS = 2000;
/** The timeout if the cluster ID is cached. It is shorter, because a cached ID is stale only after a restore. */
const CACHED_ID_PROBE_TIMEOUT_MS = 1000;

/**
 * `probably`: the cluster ID matches, but clusters bootstrapped with the same flags share an ID. `unknown`:
 * the context's cluster has never responded.
 */
export type ClusterMatch = "yes" | "probably" | "no" | "unknown";

/** An endpoint that is about to receive a write. */
export interface Target {
  readonly probe: Probe;
  readonly identity: () => Promise<Identity>;
}

interface ProbeResult {
  readonly probe: Probe;
  readonly identity: Identity;
}

/**
 * Reports whether two endpoints with equal cluster and member IDs are different servers. Reads A, B, then A again: on
 * one server, B's revision and term lie between A's two readings, and the names and URLs match. Rejects if a probe
 * fails.
 */
async function areDifferentMembers(
  contextProbe: Probe,
  other: Probe,
  id: bigint,
): Promise<boolean> {
  const before = await contextProbe.identify(PROBE_TIMEOUT_MS);
  const between = await other.identify(PROBE_TIMEOUT_MS);
  const after = await contextProbe.identify(PROBE_TIMEOUT_MS);
  // A load balancer may have switched to another member.
  if ([before, between, after].some(({ memberId }) => memberId !== id)) return false;
  for (const field of ["revision", "raftTerm"] as const) {
    const [first, second, third] = [before[field], between[field], after[field]];
    if (first > 0 && second > 0 && third > 0 && (second < first || second > third)) return true;
  }
  const [contextInfo, otherInfo] = await Promise.all(
    [contextProbe, other].map(async (probe) => {
      const member = (await probe.members(PROBE_TIMEOUT_MS)).find(({ ID }) => ID === id);
      return member?.name ? [member.name, ...member.clientURLs].join(" ") : undefined;
    }),
  );
  return contextInfo !== undefined && otherInfo !== undefined && contextInfo !== otherInfo;
}

export class ContextCluster {
  readonly context: Context;
  readonly #flags: FlagValues;
  readonly #io: Io;
  readonly #probes: Probe[] = [];
  #responses: readonly Promise<ProbeResult>[] = [];
  #id: Promise<bigint | undefined> | undefined;
  #isClosed = false;

  /** Takes only the timeouts and size limits from `flags`. The connection settings come from the context. */
  constructor(context: Context, flags: FlagValues, io: Io) {
    this.context = context;
    this.#flags = withContextConnectionFlags(flags, withLearnedEndpoints(io.env, context));
    this.#io = io;
  }

  /** Reports whether the context lists this endpoint. Makes no network request. */
  hasEndpoint(endpoint: string): boolean {
    return hasAddress(contextEndpoints(this.context), endpoint);
  }

  /** Fetches the current cluster ID once and caches it. Resolves to undefined if no endpoint responds in time. */
  fetchLiveId(timeoutMs: number): Promise<bigint | undefined> {
    this.#id ??= resultWithin(timeoutMs, this.#fetchId(timeoutMs));
    return this.#id;
  }

  /** Determines whether the target belongs to this cluster. Rejects if the target does not report its identity. */
  async matches(target: Target): Promise<ClusterMatch> {
    if (this.hasEndpoint(target.probe.endpoint)) return "yes";
    const cachedId = readCachedId(this.#io.env, this.context);
    const timeoutMs = cachedId === undefined ? PROBE_TIMEOUT_MS : CACHED_ID_PROBE_TIMEOUT_MS;
    const liveId = this.fetchLiveId(this.#flags.milliseconds("command-timeout") + timeoutMs);
    const identity = await target.identity();
    const live = await resultWithin(timeoutMs, liveId);
    if (live === identity.clusterId) return this.#compare(target.probe, identity);
    // The first response may have come from another cluster at a former member's address.
    const record = readRecord(this.#io.env, this.context);
    const isRecorded = record?.clusterId === identity.clusterId.toString(16);
    if (isRecorded && hasAddress(record.endpoints, target.probe.endpoint)) return "probably";
    if (live !== undefined) return "no";
    if (cachedId === identity.clusterId) return "probably";
    if (await this.#hasListedPeer(target.probe, identity)) return "probably";
    return cachedId === undefined ? "unknown" : "no";
  }

  close(): void {
    this.#isClosed = true;
    for (const probe of this.#probes) probe.close();
  }

  async #fetchId(timeoutMs: number): Promise<bigint | undefined> {
    const options = await clientOptions(this.#flags, this.#io, undefined);
    if (this.#isClosed) return undefined;
    this.#probes.push(...options.endpoints.map((endpoint) => new Probe(options, endpoint)));
    this.#responses = this.#probes.map(async (probe) => {
      const identity = await probe.identify(timeoutMs);
      if (identity.clusterId === 0n) throw new Error(`${probe.endpoint} reports no cluster ID`);
      return { probe, identity };
    });
    const { clusterId } = (await Promise.any(this.#responses)).identity;
    cacheClusterId(this.#io.env, this.context, clusterId);
    return clusterId;
  }

  /**
   * Distinguishes a member of this cluster from a member of an unrelated cluster with the same ID, using only reads.
   */
  async #compare(target: Probe, { memberId }: Identity): Promise<ClusterMatch> {
    const candidates = this.#responses.map(async (response) => {
      const { probe, identity } = await response;
      if (identity.memberId !== memberId) throw new Error(`${probe.endpoint} is another member`);
      return probe;
    });
    const contextProbe = await resultWithin(PROBE_TIMEOUT_MS, Promise.any(candidates));
    if (contextProbe === undefined) return "probably";
    const isOther = await areDifferentMembers(contextProbe, target, memberId).catch(() => false);
    return isOther ? "no" : "yes";
  }

  /**
   * Reports whether another member of the target's cluster advertises one of the context's endpoints. The target's own
   * URLs are ignored: it responds, so it cannot be the server behind the context's unresponsive endpoints.
   */
  async #hasListedPeer(target: Probe, { memberId }: Identity): Promise<boolean> {
    const members = await target.members(PROBE_TIMEOUT_MS).catch(() => []);
    const others = members.filter(({ ID }) => ID !== memberId);
    return others.some(({ clientURLs }) => clientURLs.some((url) => this.hasEndpoint(url)));
  }
}
