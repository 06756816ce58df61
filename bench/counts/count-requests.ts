/** Counts what three members with mTLS and auth do for a request. Unlike times, the counts hardly depend on the host. */
import { createRequire } from "node:module";
import { connect as connectSocket } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { type Client, compare, getOp, putOp } from "@kvorum/client";
import { CLUSTER_ID_METADATA, WRITE_ID_METADATA } from "@kvorum/proto";
import { makeTempDir } from "../../test/harness/cleanup.ts";
import { connect, deploy } from "../../test/soak/deployment.ts";
import { findMember } from "../target.ts";

interface GrpcJs {
  readonly Metadata: { readonly prototype: { toHttp2Headers: () => Record<string, unknown> } };
}

interface Reading {
  readonly turns: number;
  readonly writes: number;
  readonly allocatedBytes: number;
  /** By function name. Node.js's own functions are prefixed with their module. */
  readonly calls: Readonly<Record<string, number>>;
}

/** Sums over all members, per request. */
export interface Counts {
  readonly peerMessages: number;
  readonly turns: number;
  /** System calls that write: to sockets, to files, and to wake another thread. */
  readonly writes: number;
  readonly syncs: number;
  readonly calls: number;
  readonly nodeCalls: number;
  readonly allocatedBytes: number;
}

export interface Workload {
  readonly request: keyof typeof REQUESTS;
  readonly role: "leader" | "follower";
  /** The number of requests that are sent together. */
  readonly batch: number;
  /** The time between batches. Without it, the speed of the host decides which messages are coalesced. */
  readonly pauseMs?: number;
  /** Sends the requests as other clients do. */
  readonly withoutWriteIds?: boolean;
}

export interface WorkloadCounts {
  readonly counts: Counts;
  readonly callsByFunction: ReadonlyMap<string, number>;
}

const VALUE = Buffer.alloc(256, "v");
/** The first requests also load code and open connections, so the round with the fewest calls is reported. */
const ROUNDS = 2;
const BATCHES_PER_ROUND = { alone: 25, together: 4 };
/** The probes slow the members down, and do not stop their timers at the same moment. */
const FLAGS = { "heartbeat-interval": "500", "election-timeout": "5000" };

/** One of the senders of a batch. */
interface Sender {
  readonly key: string;
  readonly lease: bigint;
  revision: number;
}

export const REQUESTS = {
  put: (client, { key }) => client.kv.put({ key, value: VALUE }),
  get: (client, { key }) => client.kv.get(key),
  /** kube-apiserver updates an object with this transaction. */
  txn: async (client, sender) => {
    const { key, revision } = sender;
    const update = client.txn().if(compare(key, "modRevision", "=", revision));
    const { header } = await update.success(putOp(key, VALUE)).failure(getOp(key)).commit();
    sender.revision = header!.revision;
  },
  renewal: (client, { lease }) => client.lease.keepAliveOnce(lease),
} satisfies Record<string, (client: Client, sender: Sender) => Promise<unknown>>;

function createSenders(client: Client, count: number): Promise<Sender[]> {
  const create = async (_: unknown, index: number): Promise<Sender> => {
    const key = `/registry/configmaps/${index}`;
    const { ID: lease } = await client.lease.grant({ TTL: 600 });
    const { header } = await client.kv.put({ key, value: VALUE });
    return { key, lease, revision: header!.revision };
  };
  return Promise.all(Array.from({ length: count }, create));
}

function summarize(readings: readonly Reading[], requests: number): WorkloadCounts {
  const callsByFunction = new Map<string, number>();
  const calls = { own: 0, node: 0 };
  for (const [name, count] of readings.flatMap((reading) => Object.entries(reading.calls))) {
    callsByFunction.set(name, (callsByFunction.get(name) ?? 0) + count / requests);
    calls[name.startsWith("node:") ? "node" : "own"] += count / requests;
  }
  const mean = (field: "turns" | "writes" | "allocatedBytes"): number =>
    readings.reduce((sum, reading) => sum + reading[field], 0) / requests;
  const sumCalls = (...names: string[]): number =>
    names.reduce((sum, name) => sum + (callsByFunction.get(name) ?? 0), 0);
  const counts = {
    peerMessages: sumCalls("decodeMessage"),
    turns: mean("turns"),
    writes: mean("writes"),
    // The WAL is open with O_DSYNC.
    syncs: sumCalls("node:fs write", "node:fs fdatasync", "node:fs fsync"),
    calls: calls.own,
    nodeCalls: calls.node,
    allocatedBytes: mean("allocatedBytes"),
  };
  return { counts, callsByFunction };
}

async function countWorkload(
  client: Client,
  { request, batch, pauseMs }: Workload,
  read: () => Promise<Reading[]>,
): Promise<WorkloadCounts> {
  const senders = await createSenders(client, batch);
  const batches = BATCHES_PER_ROUND[batch === 1 ? "alone" : "together"];
  const rounds: WorkloadCounts[] = [];
  await read();
  while (rounds.length < ROUNDS) {
    for (let sent = 0; sent < batches; sent++) {
      await Promise.all(senders.map((sender) => REQUESTS[request](client, sender)));
      if (pauseMs !== undefined) await pause(pauseMs);
    }
    rounds.push(summarize(await read(), batches * batch));
  }
  return rounds.toSorted((a, b) => a.counts.calls - b.counts.calls)[0]!;
}

/** The library has no option for this, so the metadata is removed from its HTTP/2 headers. */
async function withoutWriteIds<T>(run: () => Promise<T>): Promise<T> {
  const require = createRequire(import.meta.resolve("@kvorum/client"));
  const { prototype } = (require("@grpc/grpc-js") as GrpcJs).Metadata;
  const { toHttp2Headers } = prototype;
  prototype.toHttp2Headers = function (this: unknown) {
    const headers = toHttp2Headers.call(this);
    const { [WRITE_ID_METADATA]: id, [CLUSTER_ID_METADATA]: _attempt, ...others } = headers;
    return id === undefined ? headers : others;
  };
  try {
    return await run();
  } finally {
    prototype.toHttp2Headers = toHttp2Headers;
  }
}

/** `launcher` is the command line of the build to count. */
export async function countRequests(
  [node = "", ...launcher]: readonly string[],
  workloads: readonly Workload[],
): Promise<WorkloadCounts[]> {
  const dir = makeTempDir("probes");
  const probe = `${pathToFileURL(join(import.meta.dirname, "probe.mjs")).href}?dir=${dir}`;
  const command = [node, "--import", probe, ...launcher];
  const deployment = await deploy(FLAGS, { command, appPrefix: "/registry/" });
  const { cluster, caFile, appFiles, root, app } = deployment;
  for (const client of [root, app]) client.close();
  const readMember = ({ pid }: { pid: number }): Promise<Reading> =>
    json(connectSocket(join(dir, String(pid)))) as Promise<Reading>;
  const read = (): Promise<Reading[]> => Promise.all(cluster.members.map(readMember));
  const clients = new Map<Workload["role"], Client>();
  try {
    // Accepting a connection needs timers, so both are opened before the first reading.
    for (const role of ["leader", "follower"] as const) {
      const { endpoint } = await findMember(role, { cluster, deployment });
      clients.set(role, connect([`https://${endpoint}`], caFile, appFiles));
      await clients.get(role)!.kv.get("/registry/");
    }
    const results = [];
    for (const workload of workloads) {
      const client = clients.get(workload.role)!;
      const count = () => countWorkload(client, workload, read);
      results.push(await (workload.withoutWriteIds ? withoutWriteIds(count) : count()));
    }
    return results;
  } finally {
    for (const client of clients.values()) client.close();
    // A graceful stop needs timers.
    for (const member of cluster.members) await member.kill();
    await cluster.dispose();
  }
}
