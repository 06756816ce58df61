/** Collects the observations that `doctor` needs beyond those of `status`. They put some load on the members. */
import { allKeys, type CallOptions, type Client } from "@kvorum/client";
import { Auth, EtcdError, EtcdErrors, GrpcCode, hasStatus } from "@kvorum/proto";
import { withOffline } from "../offline.ts";
import {
  responsiveMembers,
  type ClusterState,
  type DeepObservations,
  type Observation,
  type MemberState,
  type Missing,
  NOT_READY,
  valueOf,
  type LeaseSample,
} from "./observations.ts";
import { parseMetrics, type Page } from "./member-http.ts";
import type { Metrics } from "./metrics.ts";
import { type HashTarget, observeHash } from "./observe-hash.ts";
import type { Prober } from "./prober.ts";
import { parseSettings } from "./settings.ts";
import { pause } from "../io/pause.ts";

/** The slow watcher count is sampled up to this many times, because most slow watchers catch up within seconds. */
const SAMPLES_MAX = 5;
const SAMPLE_INTERVAL_MS = 1_000;

const NO_RESPONSE: Missing = { missing: "no member serves clients" };
const UNREACHABLE = { isAuthEnabled: NO_RESPONSE, keys: NO_RESPONSE, leases: NO_RESPONSE };

export type PageReader = (endpoint: string, path: string) => Promise<Observation<Page>>;

export async function collectDeepObservations(
  state: ClusterState,
  prober: Prober,
  fetchPage: PageReader,
  waitsForHash: boolean,
): Promise<ClusterState> {
  const all = responsiveMembers(state);
  const isServing = all.some(([{ isReady }]) => isReady);
  const revision = Math.min(...all.map(([, { header }]) => header?.revision ?? 0));
  const isQuiet = all.every(([, { header }]) => header?.revision === revision);
  const examine = async (member: MemberState): Promise<MemberState> =>
    "missing" in member.status
      ? member
      : {
          ...member,
          deep: await observeMember(member, { revision, isQuiet, waitsForHash }, prober, fetchPage),
        };
  const [members, clusterObservations] = await Promise.all([
    Promise.all(state.members.map(examine)),
    isServing ? observeCluster(prober) : UNREACHABLE,
  ]);
  return { ...state, members, ...clusterObservations };
}

async function observeMember(
  member: MemberState,
  target: HashTarget,
  prober: Prober,
  fetchPage: PageReader,
): Promise<DeepObservations> {
  const { endpoint, deep, isReady } = member;
  if (!isReady) {
    const unknown = NOT_READY;
    return {
      ...deep,
      settings: unknown,
      lagging: unknown,
      hash: unknown,
      metricsAfterHash: unknown,
    };
  }
  const [vars, lagging, hash] = await Promise.all([
    fetchPage(endpoint, "/debug/vars"),
    laggingWatchers(member, fetchPage),
    observeHash(member, target, prober),
  ]);
  const page = await fetchPage(endpoint, "/metrics");
  const [leaf, ...cas] = valueOf(page)?.chain ?? [];
  return {
    goRejection: leaf && (await withOffline((offline) => offline.findGoRejection(leaf, cas))),
    clock: deep.clock,
    settings: "value" in vars ? parseSettings(vars.value.text) : vars,
    lagging,
    hash,
    metricsAfterHash: parseMetrics(page),
  };
}

async function laggingWatchers(
  { endpoint, metrics }: MemberState,
  fetchPage: PageReader,
): Promise<Observation<number>> {
  const slowWatcherCount = (latest: Observation<Metrics>): number =>
    valueOf(latest)?.value("etcd_debugging_mvcc_slow_watcher_total") ?? 0;
  let latest = metrics;
  let minimum = slowWatcherCount(latest);
  for (let samples = 1; samples < SAMPLES_MAX && minimum > 0; samples++) {
    await pause(SAMPLE_INTERVAL_MS);
    latest = parseMetrics(await fetchPage(endpoint, "/metrics"));
    minimum = Math.min(minimum, slowWatcherCount(latest));
  }
  return "missing" in latest ? latest : { value: minimum };
}

/** The maximum number of leases sampled, evenly spaced over the lease list. */
const LEASES_MAX = 500;
const LEASE_BATCH_SIZE = 50;
const AUTH_ERROR_CODES: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
]);

/** Collects cluster-wide observations for `doctor` from any one member. */
async function observeCluster(
  prober: Prober,
): Promise<Pick<ClusterState, "isAuthEnabled" | "keys" | "leases">> {
  const [isAuthEnabled, keys, leases] = await Promise.all([
    probeAuthEnabled(prober),
    prober.probe(undefined, async (client, options) => {
      const request = { ...allKeys(), countOnly: true, serializable: true };
      return (await client.kv.range(request, options)).count;
    }),
    prober.probe(undefined, sampleLeases),
  ]);
  return { isAuthEnabled, keys, leases };
}

/** Detects whether auth is enabled by reading without a token. */
function probeAuthEnabled(prober: Prober): Promise<Observation<boolean>> {
  return prober.probe(undefined, async (client, options) => {
    const request = { key: "\0", countOnly: true, serializable: true };
    try {
      await client.kv.range(request, { ...options, withoutToken: true });
      // The read also succeeds if the client certificate names a user.
      return await requestAuthStatus(client, options);
    } catch (error) {
      if (error instanceof EtcdError && AUTH_ERROR_CODES.has(error.code)) return true;
      throw error;
    }
  });
}

/** etcd before 3.5 lacks AuthStatus, but its reason for rejecting a login without a name tells the same. */
export async function requestAuthStatus(
  client: Pick<Client, "call">,
  options: CallOptions,
): Promise<boolean> {
  try {
    return (await client.call(Auth.authStatus, {}, options)).enabled;
  } catch (error) {
    if (!(error instanceof EtcdError && error.code === GrpcCode.Unimplemented)) throw error;
  }
  try {
    await client.call(
      Auth.authenticate,
      { name: "", password: "" },
      { ...options, withoutToken: true },
    );
  } catch (error) {
    if (hasStatus(error, EtcdErrors.authNotEnabled)) return false;
    if (!hasStatus(error, EtcdErrors.authFailed)) throw error;
  }
  return true;
}

async function sampleLeases(client: Client, options: CallOptions): Promise<LeaseSample> {
  const { leases } = await client.lease.leases(options);
  const step = Math.max(1, leases.length / LEASES_MAX);
  const count = Math.min(leases.length, LEASES_MAX);
  const sampled = Array.from({ length: count }, (_, i) => leases[Math.floor(i * step)]!.ID);
  const keys: { id: bigint; keys: number }[] = [];
  for (let offset = 0; offset < sampled.length; offset += LEASE_BATCH_SIZE) {
    const responses = await Promise.all(
      sampled
        .slice(offset, offset + LEASE_BATCH_SIZE)
        .map((ID) => client.lease.timeToLive({ ID, keys: true }, options)),
    );
    for (const { ID: id, TTL, keys: attached } of responses) {
      // Skip a lease that has expired since it was listed.
      if (TTL >= 0) keys.push({ id, keys: attached.length });
    }
  }
  return { count: leases.length, keys };
}
