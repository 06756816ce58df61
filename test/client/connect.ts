import { after } from "node:test";
import { allKeys, type Client, type ClientOptions, createClient } from "@kvorum/client";
import { Cluster, type ClusterOptions } from "../harness/cluster.ts";

/** A test context, or `{ after }` from node:test to clean up at the end of the file. */
export interface Scope {
  readonly after: (release: () => Promise<void> | void) => void;
}

/** Starts a cluster that is disposed when the scope ends. */
export async function startCluster(context: Scope, options: ClusterOptions): Promise<Cluster> {
  const cluster = await Cluster.create(options);
  context.after(() => cluster.dispose());
  await cluster.startAll();
  return cluster;
}

/**
 * Shares one cluster among the tests of a file, which must not stop or reconfigure members. The returned
 * function starts the cluster on first use, and afterwards removes the previous test's keys and leases.
 */
export function sharedCluster(options: ClusterOptions): () => Promise<Cluster> {
  let cluster: Cluster | undefined;
  after(() => cluster?.dispose());
  return async () => {
    if (cluster === undefined) cluster = await Cluster.start(options);
    else await reset(cluster);
    return cluster;
  };
}

async function reset(cluster: Cluster): Promise<void> {
  const client = createClient({ endpoints: cluster.endpoints.split(",") });
  try {
    const { leases } = await client.lease.leases();
    // A lease may expire between the two requests.
    await Promise.allSettled(leases.map(({ ID }) => client.lease.revoke(ID)));
    await client.kv.deleteRange(allKeys());
  } finally {
    client.close();
  }
}

/** Returns a client for all members, which is closed when the test ends. */
export function connect(
  context: Scope,
  cluster: Cluster,
  options: Partial<ClientOptions> = {},
): Client {
  const endpoints = cluster.endpoints.split(",");
  const client = createClient({ endpoints, commandTimeoutMs: 10_000, ...options });
  context.after(() => client.close());
  return client;
}

export function bytes(text: string): Uint8Array {
  return Buffer.from(text);
}

export function text(value: Uint8Array | undefined): string {
  return Buffer.from(value ?? []).toString();
}
