/** Determines whether a member serves a caller, by doing what an application does. It shares no code with `status`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient, passwordToken } from "@kvorum/client";
import { type Caller, type FaultCluster, PASSWORD } from "./fault-cluster.ts";
import type { Host } from "./network.ts";

const TIMEOUT_MS = 5_000;
/** Part of every key and value. */
export const SECRET = "confidential";

let writes = 0;

/** Writes and reads on a new connection. Resolves to the reason why that fails, or to undefined. */
export async function probeMember(
  host: Host,
  { user, usesPassword, certificate }: Caller,
  tlsDir: string,
): Promise<string | undefined> {
  const read = (name: string): Buffer => readFileSync(join(tlsDir, `${name}.pem`));
  const authToken = (client: Client) =>
    passwordToken(client, { name: user, password: PASSWORD }, TIMEOUT_MS);
  const client = createClient({
    endpoints: [host.clientUrl],
    tls: { ca: read("ca"), cert: read(certificate), key: read(`${certificate}-key`) },
    commandTimeoutMs: TIMEOUT_MS,
    authToken: usesPassword ? authToken : undefined,
  });
  const key = `/app/${SECRET}-${user}-${host.name}`;
  const value = `${SECRET}-${writes++}`;
  try {
    await client.kv.put({ key, value });
    const { kvs } = await client.kv.range({ key });
    return Buffer.from(kvs[0]?.value ?? []).toString() === value ? undefined : "stale read";
  } catch (error) {
    return (error as Error).message;
  } finally {
    client.close();
  }
}

/** Compares the members that respond, at the highest revision that all of them have. */
export function haveDifferentHashes(cluster: FaultCluster): Promise<boolean> {
  return cluster.withClient(cluster.hosts, async ({ maintenance }) => {
    const hashAll = async (revision: number) => {
      const results = await Promise.allSettled(
        cluster.hosts.map(({ clientUrl }) =>
          maintenance.hashKV(clientUrl, revision, { timeoutMs: TIMEOUT_MS }),
        ),
      );
      return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    };
    const revisions = (await hashAll(0)).map(({ header }) => header!.revision);
    if (revisions.length < 2) return false;
    const hashes = await hashAll(Math.min(...revisions));
    // A hash covers only the versions since the member's last compaction.
    return hashes.some((a) =>
      hashes.some((b) => a.compactRevision === b.compactRevision && a.hash !== b.hash),
    );
  });
}
