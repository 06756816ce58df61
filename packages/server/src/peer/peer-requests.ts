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
  type LocalReport,
} from "@kvorum/proto";
import type {
  DiskBudget,
  LogReport,
  MemoryReport,
  OfferedSegment,
  PeerRequests,
} from "../member/interfaces.ts";
import type { Dialer } from "./dialer.ts";
import type { PeerIdentity } from "./identity.ts";
import { callPeer, type PeerCall, type PeerReply } from "./peer-client.ts";
import type { PeerConnections } from "./peer-connections.ts";
import { bodyOrThrow, checkReached } from "./peer-error.ts";
import { PATHS } from "./protocol.ts";
import type { StreamCalls } from "./stream-calls.ts";

export interface PeerRequestsOptions {
  readonly dialer: Dialer;
  readonly identity: PeerIdentity;
  readonly to: bigint;
  readonly urls: readonly string[];
  readonly timeoutMs: number;
  /** Pooled connections, used only for idempotent requests. */
  readonly connections: PeerConnections;
  /** Lease requests use the Raft stream whenever it serves calls. */
  readonly getCalls: () => StreamCalls | undefined;
}

type Send = (url: string, call: PeerCall) => Promise<PeerReply>;

/** Tries the peer's URLs in order until one succeeds. Rejects with the last error. */
async function post(
  options: PeerRequestsOptions,
  path: string,
  send: Send,
  body?: Uint8Array,
): Promise<Buffer> {
  const { dialer, identity, to, timeoutMs } = options;
  const target = { dialer, method: "POST", path, timeoutMs, identity, to } as const;
  const call = { ...target, ...(body && { body }) };
  let failure: unknown = new Error("peer has no URL");
  for (const url of options.urls) {
    try {
      const reply = await send(url, call);
      checkReached(reply);
      return bodyOrThrow(reply);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

export function createPeerRequests(options: PeerRequestsOptions): PeerRequests {
  const pooled: Send = (url, call) => options.connections.call(url, call);
  const postJson = (path: string, request: object): Promise<Buffer> =>
    post(options, path, pooled, Buffer.from(JSON.stringify(request)));
  return {
    needsConnectionPerLease: () => options.getCalls() === undefined,
    promoteMember: async (id) => {
      await post(options, PATHS.promote + id.toString(), callPeer).catch((error: unknown) => {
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
    exchangeMemory: async (report) =>
      JSON.parse((await postJson(PATHS.memory, report)).toString()) as MemoryReport,
    restoreSpace: async (totalBytes) =>
      JSON.parse((await postJson(PATHS.restoreSpace, { totalBytes })).toString()) as DiskBudget[],
    diagnose: async () =>
      JSON.parse((await postJson(PATHS.diagnosis, {})).toString()) as LocalReport,
    erase: async (step) => (await postJson(PATHS.erase, step)).toString() === "true",
    historySegments: async (index) =>
      JSON.parse((await postJson(PATHS.historySegments, { index })).toString()) as OfferedSegment[],
    compareLog: async (report) =>
      JSON.parse((await postJson(PATHS.compareLog, report)).toString()) as LogReport,
    historyChunk: (request) => postJson(PATHS.historyChunk, request),
  };
}
