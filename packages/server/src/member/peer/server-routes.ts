/** Handlers for the plain HTTP requests on the peer port. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { TLSSocket } from "node:tls";
import {
  EtcdError,
  GrpcCode,
  HashKVRequest,
  HashKVResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "@kvorum/proto";
import type {
  EraseStep,
  LogReport,
  MemoryReport,
  PeerHandler,
  SegmentChunkRequest,
} from "../interfaces.ts";
import { encodeMember } from "../../store/membership/member-codec.ts";
import { decodeMessage } from "../../consensus/raft/codec.ts";
import { coalesceBody } from "./coalesce-body.ts";
import { parseHex } from "./identity.ts";
import { encodePeerError } from "./peer-error.ts";
import { HEADERS, PATHS, readBody, SNAPSHOT_MESSAGE_BYTES_MAX } from "./protocol.ts";
import { formatVersionResponse } from "../../base/lib/version.ts";

type Handler = (
  host: PeerHandler,
  request: IncomingMessage,
  response: ServerResponse,
) => Promise<string | Uint8Array>;

/** Serves an operation of the certificate service. The request and the result are JSON values. */
export type CertificateHandler = (operation: string, request: unknown) => Promise<unknown>;

/**
 * Reads the JSON body of a request that is restricted to current members, because it exposes values or is expensive.
 */
async function readMemberRequest(
  host: PeerHandler,
  request: IncomingMessage,
  isMember = (id: bigint): boolean => host.members().some((member) => member.id === id),
): Promise<unknown> {
  const body = await readBody(request);
  const from = parseHex(request.headers[HEADERS.from]);
  // If the request has a cluster id, the server has already verified it.
  const hasClusterId = parseHex(request.headers[HEADERS.clusterId]) !== undefined;
  if (!hasClusterId || from === undefined || !isMember(from)) {
    throw new Error("the sender is not a known member of this cluster");
  }
  return JSON.parse(body.toString());
}

const handlers: Record<string, Handler> = {
  [`GET ${PATHS.members}`]: (host) =>
    Promise.resolve(`[${host.members().map(encodeMember).join(",")}]\n`),
  [`GET ${PATHS.version}`]: (host) => Promise.resolve(formatVersionResponse(host.clusterVersion)),
  [`POST ${PATHS.leases}`]: async (host, request) => {
    const { ID } = LeaseKeepAliveRequest.decode(await readBody(request));
    const TTL = await host.leaseRenew(ID);
    return LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID, TTL }));
  },
  [`POST ${PATHS.leasesInternal}`]: async (host, request) => {
    const message = LeaseTimeToLiveRequest.decode(await readBody(request));
    return LeaseTimeToLiveResponse.encode(await host.leaseTimeToLive(message));
  },
  [`POST ${PATHS.hashKV}`]: async (host, request, response) => {
    const closed = new AbortController();
    response.once("close", () => closed.abort());
    const message = HashKVRequest.decode(await readBody(request));
    return HashKVResponse.encode(await host.hashKV(message, closed.signal));
  },
  [`POST ${PATHS.freeSpace}`]: async (host) => String(await host.hasFreeSpace()),
  [`POST ${PATHS.memory}`]: async (host, request) => {
    const report = (await readMemberRequest(host, request)) as MemoryReport;
    return JSON.stringify(await host.exchangeMemory(report));
  },
  [`POST ${PATHS.lastBackup}`]: async (host, request) => {
    const { timeMs } = (await readMemberRequest(host, request)) as { timeMs: number };
    await host.announceBackup(timeMs);
    return "{}";
  },
  [`POST ${PATHS.restoreSpace}`]: async (host, request) => {
    const { totalBytes } = (await readMemberRequest(host, request)) as { totalBytes: number };
    return JSON.stringify(await host.restoreSpace(totalBytes));
  },
  [`POST ${PATHS.diagnosis}`]: async (host, request) => {
    // A member that fails while it joins may never apply the entry that adds the sender.
    await readMemberRequest(host, request, (id) => host.isPeer(id));
    return JSON.stringify(await host.diagnose());
  },
  [`POST ${PATHS.erase}`]: async (host, request) =>
    String(await host.erase((await readMemberRequest(host, request)) as EraseStep)),
  [`POST ${PATHS.historySegments}`]: async (host, request) => {
    const { index } = (await readMemberRequest(host, request)) as { index: number };
    return JSON.stringify(await host.historySegments(index));
  },
  [`POST ${PATHS.historyChunk}`]: async (host, request) =>
    host.historyChunk((await readMemberRequest(host, request)) as SegmentChunkRequest),
  // The sender need not be a known member: it may be the leader that has to catch this one up.
  [`POST ${PATHS.compareLog}`]: async (host, request) => {
    const report = JSON.parse((await readBody(request)).toString()) as LogReport;
    if (
      request.headers[HEADERS.clusterId] === undefined ||
      report.id !== request.headers[HEADERS.from]
    ) {
      throw new Error("the report does not come from a member of this cluster");
    }
    return JSON.stringify(await host.compareLog(report));
  },
  [`POST ${PATHS.snapshot}`]: async (host, request) => {
    // The connection is idle while the snapshot is synced.
    request.once("end", () => request.socket.setTimeout(0));
    const { frame, chunks } = await readSnapshotUpload(coalesceBody(request), FRAME_HEADER);
    await host.receiveSnapshot(decodeMessage(frame), chunks);
    return "";
  },
};

/**
 * The sender need not be a known member: it may have joined while this member was locked out by an expired certificate.
 */
function certificateHandler(operation: string, serve: CertificateHandler | undefined): Handler {
  return async (_host, request) => {
    const body = await readBody(request);
    const isVerified = request.socket instanceof TLSSocket && request.socket.authorized;
    if (serve === undefined || !isVerified || request.headers[HEADERS.clusterId] === undefined) {
      const reason = "members exchange certificates only over peer mTLS";
      throw new EtcdError(GrpcCode.FailedPrecondition, reason);
    }
    return JSON.stringify(await serve(operation, JSON.parse(body.toString())));
  };
}

function findHandler(
  method: string,
  path: string,
  certificates: CertificateHandler | undefined,
): Handler | undefined {
  if (method === "POST" && path.startsWith(PATHS.certificates)) {
    return certificateHandler(path.slice(PATHS.certificates.length), certificates);
  }
  const memberId = path.startsWith(PATHS.promote) ? path.slice(PATHS.promote.length) : "";
  if (method !== "POST" || !/^\d{1,20}$/.test(memberId)) return handlers[`${method} ${path}`];
  return async (host) => {
    await host.promoteMember(BigInt(memberId));
    return "";
  };
}

/**
 * Serves one request. Responds with 404 for an unknown path, and with 400, a gRPC code and a message if the
 * handler fails.
 */
export async function handlePeerRequest(
  request: IncomingMessage,
  response: ServerResponse,
  {
    host,
    certificates,
  }: { readonly host: PeerHandler; readonly certificates?: CertificateHandler | undefined },
): Promise<void> {
  const path = (request.url ?? "/").split("?")[0] ?? "/";
  const handler = findHandler(request.method ?? "GET", path, certificates);
  if (handler === undefined) {
    response.writeHead(404).end();
    return;
  }
  try {
    const body = await handler(host, request, response);
    response.writeHead(200).end(body);
  } catch (error) {
    response.writeHead(400, { "content-type": "application/json" }).end(encodePeerError(error));
  }
}

/** The length prefix of a Raft message. */
export interface FrameHeader {
  readonly bytes: number;
  readLength(bytes: Buffer): number;
}

const FRAME_HEADER: FrameHeader = { bytes: 4, readLength: (bytes) => bytes.readUInt32LE(0) };

interface SnapshotUpload {
  /** The encoded Raft message. */
  readonly frame: Buffer;
  /** The snapshot data. Iteration fails if the sender aborts. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/**
 * Parses an incoming snapshot upload: one framed Raft message followed by the snapshot data.
 *
 * Reads the message; the caller reads the chunks.
 */
export async function readSnapshotUpload(
  body: AsyncIterable<Buffer>,
  header: FrameHeader,
): Promise<SnapshotUpload> {
  const source = body[Symbol.asyncIterator]();
  let buffered = Buffer.alloc(0);
  const readUntil = async (bytes: number): Promise<void> => {
    while (buffered.length < bytes) {
      const { done, value } = await source.next();
      if (done === true) {
        throw new Error("snapshot upload ended before its Raft message was complete");
      }
      buffered = Buffer.concat([buffered, value]);
    }
  };
  await readUntil(header.bytes);
  const length = header.readLength(buffered);
  if (length > SNAPSHOT_MESSAGE_BYTES_MAX) {
    throw new RangeError(`snapshot message of ${length} bytes exceeds the limit`);
  }
  const end = header.bytes + length;
  await readUntil(end);
  const frame = buffered.subarray(header.bytes, end);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    if (buffered.length > end) yield buffered.subarray(end);
    for (let next = await source.next(); next.done !== true; next = await source.next()) {
      yield next.value;
    }
  }
  return { frame, chunks: chunks() };
}
