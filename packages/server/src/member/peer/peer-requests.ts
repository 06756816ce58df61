/** The client side of requests between members over the peer port. */
import {
  EtcdError,
  EtcdErrors,
  HashKVRequest,
  HashKVResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "@kvorum/proto";
import type { PeerRequests } from "../interfaces.ts";
import type { Dialer } from "./dialer.ts";
import type { PeerIdentity } from "./identity.ts";
import { callPeer, type PeerCall, type PeerReply } from "./peer-client.ts";
import type { PeerConnections } from "./peer-connections.ts";
import { bodyOrThrow, checkReached } from "./peer-error.ts";
import { HEADERS, PATHS, STATUS_MISMATCH } from "./protocol.ts";
import type { StreamCalls } from "./stream-calls.ts";

export interface RequestRoute {
  readonly url: string;
  /** Pooled connections, used only for idempotent requests. */
  readonly connections: PeerConnections;
}

export interface PeerRequestsOptions {
  readonly dialer: Dialer;
  readonly identity: PeerIdentity;
  readonly to: bigint;
  /** Called again after each failure, because the peer may have been reached at another URL in the meantime. */
  readonly getRoutes: () => readonly RequestRoute[];
  readonly timeoutMs: number;
  /** Lease requests use the Raft stream whenever it serves calls. */
  readonly getCalls: () => StreamCalls | undefined;
}

type Send = (route: RequestRoute, call: PeerCall) => Promise<PeerReply>;

const pooled: Send = ({ url, connections }, call) => connections.call(url, call);
const unpooled: Send = ({ url }, call) => callPeer(url, call);

/** Tries the peer's URLs in order until the peer responds. Otherwise rejects with the first error. */
async function post(
  options: PeerRequestsOptions,
  path: string,
  send: Send,
  body?: Uint8Array,
): Promise<Buffer> {
  const { dialer, identity, to, timeoutMs } = options;
  const target = { dialer, method: "POST", path, timeoutMs, identity, to } as const;
  const call = { ...target, ...(body && { body }) };
  const failures = new Map<string, unknown>();
  const next = () => options.getRoutes().find(({ url }) => !failures.has(url));
  for (let route = next(); route !== undefined; route = next()) {
    let isFromPeer = false;
    try {
      const reply = await send(route, call);
      checkReached(reply);
      isFromPeer = HEADERS.clusterId in reply.headers && reply.status !== STATUS_MISMATCH;
      // A mistyped URL can lead to a web server that accepts any request.
      if (!isFromPeer && reply.status === 200) throw new Error(`${route.url} is not a member`);
      return bodyOrThrow(reply);
    } catch (error) {
      if (isFromPeer) throw error;
      failures.set(route.url, error);
    }
  }
  throw failures.size === 0 ? new Error("peer has no URL") : failures.values().next().value;
}

export function createPeerRequests(options: PeerRequestsOptions): PeerRequests {
  const postJson = (path: string, request: object): Promise<Buffer> =>
    post(options, path, pooled, Buffer.from(JSON.stringify(request)));
  const callJson = async <T>(path: string, request: object): Promise<T> =>
    JSON.parse((await postJson(path, request)).toString()) as T;
  return {
    needsConnectionPerLease: () => options.getCalls() === undefined,
    promoteMember: async (id) => {
      await post(options, PATHS.promote + id.toString(), unpooled).catch((error: unknown) => {
        if (error instanceof EtcdError) throw error;
        throw EtcdError.from(EtcdErrors.timeoutDueToConnectionLost, { cause: error });
      });
    },
    leaseRenew: async (id) => {
      const calls = options.getCalls();
      if (calls !== undefined) return calls.renew(id);
      const body = LeaseKeepAliveRequest.encode({ ID: id });
      return LeaseKeepAliveResponse.decode(await post(options, PATHS.leases, pooled, body)).TTL;
    },
    leaseTimeToLive: async (request) => {
      const calls = options.getCalls();
      if (calls !== undefined && !request.keys) return calls.timeToLive(request.ID);
      const body = LeaseTimeToLiveRequest.encode(request);
      return LeaseTimeToLiveResponse.decode(
        await post(options, PATHS.leasesInternal, pooled, body),
      );
    },
    hashKV: async (request) => {
      const body = HashKVRequest.encode(request);
      return HashKVResponse.decode(await post(options, PATHS.hashKV, pooled, body));
    },
    hasFreeSpace: async () => (await post(options, PATHS.freeSpace, pooled)).toString() === "true",
    announceBackup: async (timeMs) => void (await postJson(PATHS.lastBackup, { timeMs })),
    exchangeMemory: (report) => callJson(PATHS.memory, report),
    restoreSpace: (totalBytes) => callJson(PATHS.restoreSpace, { totalBytes }),
    diagnose: () => callJson(PATHS.diagnosis, {}),
    erase: (step) => callJson(PATHS.erase, step),
    historySegments: (index) => callJson(PATHS.historySegments, { index }),
    compareLog: (report) => callJson(PATHS.compareLog, report),
    historyChunk: (request) => postJson(PATHS.historyChunk, request),
  };
}
