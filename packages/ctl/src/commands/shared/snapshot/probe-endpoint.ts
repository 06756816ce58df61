/**
 * Looks for a member with a quorum behind one endpoint. A proxy may choose a member for each call or for each connection,
 * so a slow or failed probe is hedged on new connections.
 */
import type { CallOptions, Client } from "@kvorum/client";
import { isTransient } from "@kvorum/proto";
import { tryPause } from "../../../io/pause.ts";
import type { Session } from "../../../session/session.ts";
import { isSourceFailure, MixedClustersError, SourceError } from "./source-error.ts";

/** The fields of a response header, with the IDs in hexadecimal. */
export interface Responder {
  readonly clusterId: string;
  readonly memberId: string;
  readonly revision: number;
}

export interface MemberStatus extends Responder {
  readonly index: number;
  readonly release: string;
  readonly isLeader: boolean;
  readonly hasErrors: boolean;
  readonly storeBytes: number;
}

/** Different members may have answered `status` and `read`, and yet another may send the snapshot. */
export interface SnapshotSource {
  readonly endpoint: string;
  /** Holds the connection that the responses came from. */
  readonly client: Client;
  readonly status: MemberStatus;
  /** The response to a linearizable read, unless that failed. */
  readonly read?: Responder;
}

export interface ProbeOptions {
  readonly signal: AbortSignal;
  /** Ends the wait for the first response. */
  readonly silent: AbortSignal;
  /** The time that a member may take to respond or to catch up. */
  readonly stallMs: number;
  /** Returns the time that the cluster may take to elect a leader, or undefined if the member is of no interest. */
  readonly onStatus: (status: MemberStatus) => number | undefined;
}

export type Clients = Pick<Session, "client" | "createExtraClient">;

const HEDGES = 8;
const HEDGE_DELAY_MS = 500;
/** A single read after each status call would always reach the same one of two members that take turns. */
const READS_PER_HEDGE = 3;

function toResponder({ clusterId = 0n, memberId = 0n, revision = 0 } = {}): Responder {
  return { clusterId: clusterId.toString(16), memberId: memberId.toString(16), revision };
}

export async function readStatus(
  client: Client,
  endpoint: string,
  options: CallOptions,
): Promise<MemberStatus> {
  let release: string | undefined;
  const status = await client.maintenance.status(endpoint, {
    ...options,
    onAbout: ({ version }) => (release = `Kvorum ${version}`),
  });
  return {
    ...toResponder(status.header),
    index: status.raftAppliedIndex,
    release: release ?? `etcd ${status.version}`,
    isLeader: status.leader === status.header?.memberId,
    hasErrors: status.errors.length > 0,
    storeBytes: status.dbSize,
  };
}

/** A member that fails the read while it still applies entries has a quorum, so it must not pass for a survivor. */
async function probe(
  client: Client,
  endpoint: string,
  reads: number,
  { signal, silent, stallMs, onStatus }: ProbeOptions,
): Promise<SnapshotSource> {
  const first = { signal: AbortSignal.any([signal, silent]), timeoutMs: stallMs };
  let status = await readStatus(client, endpoint, first);
  const timeoutMs = onStatus(status);
  if (timeoutMs === undefined) return { endpoint, client, status };
  const options = { endpoint, signal, timeoutMs };
  const range = () => client.kv.range({ key: Buffer.of(0), countOnly: true }, options);
  for (const deadline = performance.now() + stallMs; performance.now() < deadline; ) {
    try {
      const { header } = await Promise.any(Array.from({ length: reads }, range));
      return { endpoint, client, status, read: toResponder(header) };
    } catch (error) {
      signal.throwIfAborted();
      const [cause] = (error as AggregateError).errors as unknown[];
      if (!isTransient(cause, "overloaded")) return { endpoint, client, status };
    }
    const { memberId, index } = status;
    status = await readStatus(client, endpoint, options);
    if (status.memberId !== memberId || status.index === index) return { endpoint, client, status };
  }
  throw new SourceError(
    "the member lags behind its cluster; try again later, or add other endpoints",
  );
}

/** Resolves to the first probe whose read succeeds, and otherwise settles like the first probe. */
export async function probeEndpoint(
  clients: Clients,
  endpoint: string,
  options: ProbeOptions,
): Promise<SnapshotSource> {
  const decided = new AbortController();
  const clusterIds = new Set<string>();
  const extraClients: Client[] = [];
  let confirmed: SnapshotSource | undefined;
  const start = async (client: Client, reads: number): Promise<SnapshotSource> => {
    const source = await probe(client, endpoint, reads, {
      ...options,
      signal: AbortSignal.any([options.signal, decided.signal]),
      onStatus: (status) => {
        clusterIds.add(status.clusterId);
        const confirmMs = options.onStatus(status);
        if (confirmMs === undefined) decided.abort();
        return confirmMs;
      },
    });
    if (source.read === undefined) return source;
    clusterIds.add(source.read.clusterId);
    confirmed ??= source;
    decided.abort();
    return source;
  };
  const signal = AbortSignal.any([options.signal, decided.signal]);
  const pace = (running: Promise<unknown>): Promise<unknown> =>
    Promise.race([
      running.catch((error: unknown) => (isSourceFailure(error) ? undefined : decided.abort())),
      tryPause(HEDGE_DELAY_MS, AbortSignal.any([signal])),
    ]);
  const first = start(clients.client, 1);
  const deadline = performance.now() + options.stallMs;
  await pace(first);
  while (extraClients.length < HEDGES && !signal.aborted && performance.now() < deadline) {
    const client = clients.createExtraClient({ onWait: undefined, log: undefined });
    extraClients.push(client);
    await pace(start(client, READS_PER_HEDGE).catch(() => undefined));
  }
  await first.catch(() => undefined);
  decided.abort();
  for (const client of extraClients) if (client !== confirmed?.client) client.close();
  if (clusterIds.size > 1) throw new MixedClustersError();
  return confirmed ?? first;
}
