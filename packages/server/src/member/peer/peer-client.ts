/** HTTP requests to one peer: small request and response bodies, and streamed uploads. */
import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import { errorCode, toError } from "../../base/lib/error-code.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Dialer } from "./dialer.ts";
import { clusterHeaders, type PeerIdentity } from "./identity.ts";
import { HEADERS, readBody } from "./protocol.ts";

/** The largest response that a member sends. */
const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;
/** The slowest rate at which a proxy is expected to pass on an upload that it has buffered. */
const FORWARDED_BYTES_PER_MS_MIN = 500;
const KEEP_ALIVE_PROBE_MS = 10_000;

export interface PeerReply {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
}

export interface PeerCall {
  readonly dialer: Dialer;
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly timeoutMs: number;
  readonly body?: Uint8Array;
  /** The intended recipient. Any other member at the URL rejects the request. */
  readonly to?: bigint;
  /** Called when a new connection is established, before any TLS handshake. */
  readonly onConnected?: () => void;
  /** Called when a new TLS connection has verified the peer's certificate. */
  readonly onVerified?: (socket: TLSSocket) => void;
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts the call. */
  readonly signal?: AbortSignal;
  /** Omitted if this member does not belong to a cluster yet. */
  readonly identity?: PeerIdentity;
}

/** A reused connection broke during a request. The peer most likely never received the request. */
export class StaleConnectionError extends Error {
  override readonly name = "StaleConnectionError";
}

export class NoResponseError extends Error {}

/** Opens a request. Without an agent, the request uses a dedicated connection. */
export function openRequest(baseUrl: string, call: PeerCall, agent?: Agent): ClientRequest {
  const headers: Record<string, string> = { ...call.headers };
  if (call.identity !== undefined) {
    Object.assign(headers, clusterHeaders(call.identity));
    headers[HEADERS.from] = formatId(call.identity.memberId);
  }
  if (call.to !== undefined) headers[HEADERS.to] = formatId(call.to);
  const { method, timeoutMs: timeout, signal } = call;
  const options = { method, headers, timeout, agent: agent ?? false, ...(signal && { signal }) };
  const request = call.dialer.request(baseUrl, call.path, options);
  const { onConnected, onVerified } = call;
  if (onConnected) request.once("socket", (socket) => socket.once("connect", onConnected));
  if (onVerified !== undefined) {
    request.once("socket", (socket) =>
      socket.once("secureConnect", () => onVerified(socket as TLSSocket)),
    );
  }
  request.once("timeout", () =>
    request.destroy(new NoResponseError(`no response within ${call.timeoutMs} ms`)),
  );
  return request;
}

function readReply(request: ClientRequest): Promise<PeerReply> {
  return new Promise((resolve, reject) => {
    request.on("error", (error) => {
      const isStale =
        request.reusedSocket && ["ECONNRESET", "EPIPE"].includes(errorCode(error) ?? "");
      reject(isStale ? new StaleConnectionError(error.message, { cause: error }) : error);
    });
    request.once("response", (response) => {
      readBody(response, RESPONSE_BYTES_MAX, "peer response").then(
        (body) => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }),
        reject,
      );
    });
  });
}

/**
 * Sends one request and resolves with the response. Rejects if the peer is unreachable or does not respond in
 * time. A `StaleConnectionError` means that a retry on a new connection may succeed.
 */
export function callPeer(baseUrl: string, call: PeerCall, agent?: Agent): Promise<PeerReply> {
  const request = openRequest(baseUrl, call, agent);
  // Node.js sends the body of a GET without announcing its length.
  if (call.body !== undefined) request.setHeader("content-length", call.body.length);
  const pending = readReply(request);
  request.end(call.body);
  return pending;
}

/**
 * Uploads `chunks`, pulling each chunk only after the previous one has been sent. `timeoutMs` is an idle
 * timeout, not a limit on the whole upload.
 */
export async function uploadToPeer(
  baseUrl: string,
  call: PeerCall,
  chunks: AsyncIterable<Uint8Array>,
): Promise<PeerReply> {
  const request = openRequest(baseUrl, call);
  const pending = readReply(request).then((result) => {
    // The peer rejected the upload, so stop sending.
    if (result.status !== 200) request.destroy();
    return result;
  });
  const [, settled] = await Promise.allSettled([sendAll(request, chunks, call), pending]);
  if (settled.status === "rejected") throw settled.reason;
  return settled.value;
}

/** Sends all chunks and ends the request, or destroys it on error. */
async function sendAll(
  request: ClientRequest,
  chunks: AsyncIterable<Uint8Array>,
  { timeoutMs }: PeerCall,
): Promise<void> {
  try {
    let bytes = 0;
    for await (const chunk of chunks) {
      await writeChunk(request, chunk);
      bytes += chunk.length;
    }
    // A proxy may have buffered the whole upload, and its progress from there is invisible. TCP's keep-alive probes still
    // detect a host that is gone.
    request.setTimeout(Math.ceil(timeoutMs + bytes / FORWARDED_BYTES_PER_MS_MIN));
    request.setSocketKeepAlive(true, KEEP_ALIVE_PROBE_MS);
    request.end();
  } catch (error) {
    request.destroy(toError(error));
  }
}

/** Resolves once the socket has sent the chunk and its memory can be reused. */
function writeChunk(request: ClientRequest, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new Error("upload aborted"));
    if (request.destroyed) return onClose();
    request.once("close", onClose);
    request.write(chunk, (error) => {
      request.off("close", onClose);
      if (error) reject(error);
      else resolve();
    });
  });
}
