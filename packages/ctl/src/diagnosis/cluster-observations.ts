/** Collects cluster-wide observations for `doctor` from any one member. */
import { allKeys, type CallOptions, type Client } from "@kvorum/client";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { ClusterFacts, Fact, LeaseFacts } from "./observations.ts";
import type { Prober } from "./prober.ts";

/** The maximum number of leases sampled, evenly spaced over the lease list. */
const LEASES_MAX = 500;
const LEASES_AT_ONCE = 50;
const REFUSED: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
]);

export async function commonFacts(
  prober: Prober,
): Promise<Pick<ClusterFacts, "hasUsers" | "keys" | "leases">> {
  const [hasUsers, keys, leases] = await Promise.all([
    hasUsersIn(prober),
    prober.ask(undefined, async (client, options) => {
      const request = { ...allKeys(), countOnly: true, serializable: true };
      return (await client.kv.range(request, options)).count;
    }),
    prober.ask(undefined, leaseFacts),
  ]);
  return { hasUsers, keys, leases };
}

/** Detects whether auth is enabled by reading without credentials, which succeeds only if it is disabled. */
function hasUsersIn(prober: Prober): Promise<Fact<boolean>> {
  return prober.ask(undefined, async (client, options) => {
    const request = { key: "\0", countOnly: true, serializable: true };
    try {
      await client.kv.range(request, { ...options, withoutToken: true });
      return false;
    } catch (error) {
      if (error instanceof EtcdError && REFUSED.has(error.code)) return true;
      throw error;
    }
  });
}

async function leaseFacts(client: Client, options: CallOptions): Promise<LeaseFacts> {
  const { leases } = await client.lease.leases(options);
  const step = Math.max(1, leases.length / LEASES_MAX);
  const count = Math.min(leases.length, LEASES_MAX);
  const chosen = Array.from({ length: count }, (_, i) => leases[Math.floor(i * step)]!.ID);
  const keys: { id: bigint; keys: number }[] = [];
  for (let at = 0; at < chosen.length; at += LEASES_AT_ONCE) {
    const answers = await Promise.all(
      chosen
        .slice(at, at + LEASES_AT_ONCE)
        .map((ID) => client.lease.timeToLive({ ID, keys: true }, options)),
    );
    for (const { ID: id, TTL, keys: own } of answers) {
      // Skip a lease that has expired since it was listed.
      if (TTL >= 0) keys.push({ id, keys: own.length });
    }
  }
  return { count: leases.length, keys };
}
