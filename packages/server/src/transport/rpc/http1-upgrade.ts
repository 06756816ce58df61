/** Decides which requests may leave HTTP/1 for the WebSocket protocol. */
import type { IncomingMessage } from "node:http";

/** Only the JSON gateway serves WebSockets. The target may be in absolute form. */
const GATEWAY_TARGET = /^(?:https?:\/\/[^/]+)?\/v3(?:beta)?\//;

/** For an upgrade with an unread body, Node passes a stream that is not a socket. */
export function hasNoBody({ headers }: IncomingMessage): boolean {
  return Number(headers["content-length"] ?? 0) === 0 && headers["transfer-encoding"] === undefined;
}

/** A client that offers another protocol, such as h2c, expects an ordinary response. */
export function shouldUpgrade(request: IncomingMessage): boolean {
  const { method, headers, url = "" } = request;
  const isWebSocket = method === "GET" && headers.upgrade?.toLowerCase() === "websocket";
  return isWebSocket && hasNoBody(request) && GATEWAY_TARGET.test(url);
}

/** The listener of such a request may respond as usual, or detach the socket from the response and take it over. */
export function isWebSocketHandshake(request: IncomingMessage): boolean {
  return (request as { upgrade?: boolean }).upgrade === true;
}
