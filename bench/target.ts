/** Starts the clusters that loads run against, with the same flags for both servers. */
import { Cluster } from "../test/harness/cluster.ts";
import type { Member } from "../test/harness/member.ts";
import { createSecureCluster } from "../test/harness/secure-cluster.ts";
import type { ServerKind } from "../test/harness/server-kind.ts";
import { PeerNetwork } from "../test/migration/peer-network.ts";
import { deploy, type Deployment } from "../test/soak/deployment.ts";
import { SERVER_KINDS } from "./benchmark.ts";
import { type Load, type LoadReport, runLoad } from "./load.ts";

const FLAGS = { "quota-backend-bytes": String(8 * 1024 ** 3) };

export interface Target {
  readonly cluster: Cluster;
  readonly tlsFlags?: readonly string[];
  /** Selects the endpoints before each run. Default: all members. */
  readonly selectEndpoints?: () => Promise<string>;
  /** Stops what runs beside the cluster. */
  readonly close?: () => Promise<void>;
}

export interface SecureTarget extends Target {
  readonly deployment: Deployment;
}

export interface RelayedTarget extends Target {
  readonly network: PeerNetwork;
}

export type Role = "leader" | "follower";

interface EndpointStatus {
  readonly Endpoint: string;
  readonly Status: { readonly header: { readonly member_id: number }; readonly leader: number };
}

export async function startPlain(kind: ServerKind, size = 1): Promise<Target> {
  return { cluster: await Cluster.start({ size, kind, flags: FLAGS }) };
}

/** Starts three members whose peer links can be cut. The relay reads each sender's ID, so they use no TLS. */
export async function startRelayed(kind: ServerKind): Promise<RelayedTarget> {
  const cluster = await Cluster.create({ size: 3, kind });
  const network = new PeerNetwork();
  await network.attach(cluster);
  await cluster.startAll();
  return { cluster, network, close: () => Promise.resolve(network.close()) };
}

/** Starts three members with mTLS and auth. Loads run as a user without the root role. */
export async function startSecure(
  kind: ServerKind,
  flags: Readonly<Record<string, string>> = {},
): Promise<SecureTarget> {
  // The keys of etcd's benchmark tool have no common prefix.
  const deployment = await deploy({ ...FLAGS, ...flags }, { kind, appPrefix: "" });
  const { cluster, caFile, appFiles, root, app } = deployment;
  for (const client of [root, app]) client.close();
  const tlsFlags = [
    `--cacert=${caFile}`,
    `--cert=${appFiles.certFile}`,
    `--key=${appFiles.keyFile}`,
  ];
  return { cluster, tlsFlags, deployment };
}

/** Starts one member with mTLS and without auth. */
export async function startSecureMember(
  kind: ServerKind,
  flags: Readonly<Record<string, string>> = {},
): Promise<Target & { readonly tlsFlags: readonly string[] }> {
  const options = { size: 1, kind, flags: { ...FLAGS, ...flags } };
  const { cluster, caFile, issue } = await createSecureCluster(options);
  await cluster.startAll();
  const { certFile, keyFile } = issue("root");
  return { cluster, tlsFlags: [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`] };
}

/** Returns a member that currently has the role. */
export async function findMember(role: Role, target: SecureTarget): Promise<Member> {
  const statuses = await target.deployment.ctl.json<EndpointStatus[]>("endpoint", "status");
  const found = statuses.find(
    ({ Status }) => (Status.header.member_id === Status.leader) === (role === "leader"),
  );
  const member = target.cluster.members.find(({ endpoint }) => found?.Endpoint.endsWith(endpoint));
  if (member === undefined) throw new Error(`the cluster has no ${role}`);
  return member;
}

/** Restricts loads to one member that has the role at the start of the run. */
export function pinTo<T extends SecureTarget>(role: Role, target: T): T {
  return { ...target, selectEndpoints: async () => (await findMember(role, target)).endpoint };
}

/** Runs a load through all members, without measuring the servers. */
export function runLoadOn(
  { cluster, tlsFlags }: Target,
  load: Load,
  total: number,
): Promise<LoadReport> {
  return runLoad(load, cluster.endpoints, total, tlsFlags);
}

/** Starts a cluster of one server, with additional flags. */
export type StartTarget<T extends Target = Target> = (
  kind: ServerKind,
  flags?: Readonly<Record<string, string>>,
) => Promise<T>;

/**
 * Starts a cluster of each server for `use`, and then one of Kvorum on RocksDB if `startOnRocksdb` is given. Deletes
 * their data afterward, because it can take many gigabytes.
 */
export async function withTargets<T extends Target, R>(
  start: (kind: ServerKind) => Promise<T>,
  use: (targets: readonly T[]) => Promise<R>,
  startOnRocksdb?: StartTarget<T>,
): Promise<R> {
  const targets: T[] = [];
  try {
    for (const kind of SERVER_KINDS) targets.push(await start(kind));
    if (startOnRocksdb) {
      targets.push(await startOnRocksdb("kvorum", { "storage-engine": "rocksdb" }));
    }
    return await use(targets);
  } finally {
    for (const target of targets) await disposeTarget(target);
  }
}

export async function disposeTarget({ cluster, close }: Target): Promise<void> {
  await cluster.dispose();
  await close?.();
  for (const member of cluster.members) member.wipe();
}
