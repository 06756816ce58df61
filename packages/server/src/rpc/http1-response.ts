import type { OutgoingHttpHeaders } from "node:http";
import type { Duplex } from "node:stream";
import { trackUnsentBytes } from "./http1-memory.ts";

/** The part of `ServerResponse` that a WebSocket can also provide. */
export interface ResponseWriter {
  readonly socket: Duplex | null;
  readonly destroyed: boolean;
  readonly headersSent: boolean;
  readonly writableLength: number;
  readonly writableNeedDrain: boolean;
  writeHead(status: number, headers: OutgoingHttpHeaders): this;
  write(bytes: Uint8Array, onSent: (error?: Error | null) => void): boolean;
  end(body?: string | Uint8Array): unknown;
  destroy(): unknown;
  on(event: "drain" | "close", listener: () => void): unknown;
  off(event: "drain" | "close", listener: () => void): unknown;
}

/**
 * Sends a complete response. Without `content-length`, Node would use chunked encoding, which HTTP/1.0 does
 * not support.
 */
export function sendResponse(
  response: ResponseWriter,
  status: number,
  headers: OutgoingHttpHeaders,
  body: string | Uint8Array = "",
): void {
  const length = typeof body === "string" ? Buffer.byteLength(body) : body.length;
  response.writeHead(status, { ...headers, "content-length": length }).end(body);
  trackUnsentBytes(response);
}
