/** Collects cluster-wide observations for `doctor` from any one member. */
import { allKeys, type CallOptions, type Client } from "@kvorum/client";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { ClusterState, Observation, LeaseSample } from "./observations.ts";
import type { Prober } from "./prober.ts";

/** The maximum number of leases sampled, evenly spaced over the lease list. */
const LEASES_MAX = 500;
const LEASE_BATCH_SIZE = 50;
const AUTH_ERROR_CODES: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
]);

export async function observeCluster(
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

/** Detects whether auth is enabled by reading without credentials, which succeeds only if it is disabled. */
function probeAuthEnabled(prober: Prober): Promise<Observation<boolean>> {
  return prober.probe(undefined, async (client, options) => {
    const request = { key: "\0", countOnly: true, serializable: true };
    try {
      await client.kv.range(request, { ...options, withoutToken: true });
      return false;
    } catch (error) {
      if (error instanceof EtcdError && AUTH_ERROR_CODES.has(error.code)) return true;
      throw error;
    }
  });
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
