/** Chooses the member to take a snapshot from. It needs only etcd's API. */
import type { CallOptions, Client } from "@kvorum/client";
import { isTransient, type SnapshotProvenance } from "@kvorum/proto";

export interface SnapshotSource {
  readonly endpoint: string;
  /** Describes a snapshot that the member would take now. */
  readonly provenance: SnapshotProvenance;
  readonly isLeader: boolean;
  readonly hasErrors: boolean;
  readonly storeBytes: number;
}

export interface SurveyOptions {
  readonly signal: AbortSignal;
  /** The time that a member may take to respond or to catch up. */
  readonly stallMs: number;
  /** The time that a cluster may take to elect a leader. */
  readonly confirmMs: number;
}

export interface Survey {
  /** The best source comes first. */
  readonly sources: readonly SnapshotSource[];
  readonly failures: ReadonlyMap<string, unknown>;
}

/** Once a member has confirmed, the others get at least this long to prove a better choice. */
const GRACE_MS = 200;

async function inspect(
  client: Client,
  endpoint: string,
  options: CallOptions,
): Promise<SnapshotSource> {
  let release: string | undefined;
  const status = await client.maintenance.status(endpoint, {
    ...options,
    onAbout: ({ version }) => (release = `Kvorum ${version}`),
  });
  const { clusterId = 0n, memberId = 0n, revision = 0 } = status.header ?? {};
  return {
    endpoint,
    provenance: {
      timeMs: Date.now(),
      clusterId: clusterId.toString(16),
      memberId: memberId.toString(16),
      release: release ?? `etcd ${status.version}`,
      isConfirmed: false,
      isPartial: false,
      revision,
      index: status.raftAppliedIndex,
    },
    isLeader: status.leader === memberId,
    hasErrors: status.errors.length > 0,
    storeBytes: status.dbSize,
  };
}

/**
 * Makes a linearizable read, after which the member has every acknowledged write. A member that fails it while it still
 * applies entries has a quorum, so it is lagging and must not pass for a survivor.
 */
async function confirm(
  client: Client,
  first: SnapshotSource,
  { signal, stallMs, confirmMs }: SurveyOptions,
): Promise<SnapshotSource> {
  const { endpoint } = first;
  const options = { endpoint, signal, timeoutMs: confirmMs };
  const deadline = performance.now() + stallMs;
  for (let source = first; performance.now() < deadline; ) {
    try {
      const { header } = await client.kv.range({ key: Buffer.of(0), countOnly: true }, options);
      const revision = header?.revision ?? 0;
      return { ...source, provenance: { ...source.provenance, revision, isConfirmed: true } };
    } catch (error) {
      signal.throwIfAborted();
      if (!isTransient(error, "overloaded")) return source;
    }
    const { index } = source.provenance;
    source = await inspect(client, endpoint, options);
    if (source.provenance.index === index) return source;
  }
  throw new Error("the member lags behind its cluster; try again later, or add other endpoints");
}

/** A snapshot costs CPU time, which the leader needs most. Among survivors, the newest data wins. */
function compareSources(a: SnapshotSource, b: SnapshotSource): number {
  const { isConfirmed } = a.provenance;
  return (
    Number(b.provenance.isConfirmed) - Number(isConfirmed) ||
    (isConfirmed ? 0 : b.provenance.index - a.provenance.index) ||
    Number(a.hasErrors) - Number(b.hasErrors) ||
    Number(a.isLeader) - Number(b.isLeader)
  );
}

/** Asks all endpoints at once. One that is not `isEligible` cannot end the wait for the others. */
export async function surveySources(
  client: Client,
  endpoints: readonly string[],
  isEligible: (source: SnapshotSource) => boolean,
  options: SurveyOptions,
): Promise<Survey> {
  const startMs = performance.now();
  const [decided, silent] = [new AbortController(), new AbortController()];
  const signal = AbortSignal.any([options.signal, decided.signal]);
  const first = { signal: AbortSignal.any([signal, silent.signal]), timeoutMs: options.stallMs };
  const timers: NodeJS.Timeout[] = [];
  const failures = new Map<string, unknown>();
  const probe = async (endpoint: string): Promise<SnapshotSource> => {
    const inspected = await inspect(client, endpoint, first);
    if (!isEligible(inspected)) return inspected;
    // The time so far includes a few round trips, so it scales the waits with the distance.
    const latencyMs = performance.now() - startMs;
    const confirmMs = options.confirmMs + latencyMs;
    timers.push(setTimeout(() => silent.abort(), confirmMs));
    const source = await confirm(client, inspected, { ...options, signal, confirmMs });
    if (source.provenance.isConfirmed) {
      timers.push(setTimeout(() => decided.abort(), GRACE_MS + latencyMs));
    }
    return source;
  };
  const found = await Promise.all(
    endpoints.map((endpoint) =>
      probe(endpoint).catch((error: unknown) => void failures.set(endpoint, error)),
    ),
  );
  for (const timer of timers) clearTimeout(timer);
  const sources = found.filter((source) => source !== undefined).toSorted(compareSources);
  return { sources, failures };
}
