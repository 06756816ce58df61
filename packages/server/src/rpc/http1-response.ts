import type { OutgoingHttpHeaders, ServerResponse } from "node:http";
import { trackUnsentBytes } from "./http1-memory.ts";

/**
 * Sends a complete response. Without `content-length`, Node would use chunked encoding, which HTTP/1.0 does
 * not support.
 */
export function sendResponse(
  response: ServerResponse,
  status: number,
  headers: OutgoingHttpHeaders,
  body: string | Uint8Array = "",
): void {
  const length = typeof body === "string" ? Buffer.byteLength(body) : body.length;
  response.writeHead(status, { ...headers, "content-length": length }).end(body);
  trackUnsentBytes(response);
}
