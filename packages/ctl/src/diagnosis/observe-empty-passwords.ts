/** Asks a member which users accept an empty password. Trying to log in as each would fill the audit log with failures. */
import { Accounts, EtcdError, GrpcCode } from "@kvorum/proto";
import {
  type ClusterState,
  type EmptyPasswords,
  type Observation,
  responsiveMembers,
  valueOf,
} from "./observations.ts";
import type { Prober } from "./prober.ts";

/** A member checks about five users a second. It keeps the results, so a later run continues where this one stops. */
const WAIT_MS = 60_000;

/** Resolves to an undefined value if the member is etcd, or older than 0.8.0. */
function askMember(
  prober: Prober,
  endpoint: string,
): Promise<Observation<EmptyPasswords | undefined>> {
  return prober.probe(endpoint, async (client, options) => {
    try {
      return await client.call(Accounts.findEmptyPasswords, {}, options);
    } catch (error) {
      if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) return undefined;
      throw error;
    }
  });
}

async function scanOn(
  prober: Prober,
  endpoint: string,
): Promise<Observation<EmptyPasswords> | undefined> {
  const endMs = performance.now() + WAIT_MS;
  let latest: EmptyPasswords | undefined;
  do {
    const response = await askMember(prober, endpoint);
    if ("missing" in response) return latest === undefined ? response : { value: latest };
    if (response.value === undefined) return undefined;
    latest = response.value;
  } while (latest.unchecked > 0 && performance.now() < endMs);
  return { value: latest };
}

/** Returns undefined if no member can check, and auth is not known to be enabled. */
export async function observeEmptyPasswords(
  state: ClusterState,
  prober: Prober,
): Promise<Observation<EmptyPasswords> | undefined> {
  for (const [{ endpoint, isLearner, isReady, readError }] of responsiveMembers(state)) {
    if (isLearner || !isReady || readError !== undefined) continue;
    const observation = await scanOn(prober, endpoint);
    if (observation !== undefined) return observation;
  }
  if (valueOf(state.isAuthEnabled) !== true) return undefined;
  return { missing: "no voter with Kvorum 0.8.0 or later serves this user's reads" };
}
