/**
 * Keeps web pages away from the HTTP ports. A page could otherwise send requests from its own origin, or become the
 * member's origin by making its host name resolve to the member (DNS rebinding).
 */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { isIP } from "node:net";
import { canonicalHost, canonicalUrl, isLoopbackHost } from "@kvorum/proto";
import { isFromBrowser } from "../../transport/rpc/browser-request.ts";
import { getClient } from "../../transport/rpc/client.ts";
import { sendResponse } from "../../transport/rpc/http1-response.ts";
import { sendText } from "./client-http.ts";

const ANY = "*";
const CORS_HEADERS = {
  "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
  "access-control-allow-headers": "accept, content-type, authorization",
};

export interface AccessRules {
  /**
   * The values of `--host-whitelist`; `*` allows any. Hosts are checked only without TLS, because a certificate
   * already restricts the names.
   */
  readonly hosts: readonly string[];
  /** The hosts of the member's own URLs. */
  readonly ownHosts: readonly string[];
  /** The values of `--cors`; `*` allows any. */
  readonly origins: readonly string[];
}

type Refusal = readonly [status: number, reason: string];

const isListed = (names: readonly string[], name: string): boolean =>
  names.includes(ANY) || names.includes(name);

/** `--cors` requires a port, whereas a browser omits the default one. */
function canonicalOrigin(origin: string): string {
  return canonicalUrl(origin).replace(/^(http:.*):80$|^(https:.*):443$/, "$1$2");
}

function canonicalRules({ hosts, ownHosts, origins }: AccessRules): AccessRules {
  return {
    hosts: hosts.map(canonicalHost),
    ownHosts: ownHosts.map(canonicalHost),
    origins: origins.map(canonicalOrigin),
  };
}

const withoutPort = (address: string): string => canonicalHost(address.replace(/:\d+$/, ""));
const getHost = ({ headers }: IncomingMessage): string => withoutPort(headers.host ?? "");
const isSecure = ({ socket }: IncomingMessage): boolean => getClient(socket).isSecure;

/** Passes a request to `listener` unless a page that the rules do not allow may have sent it. */
export function withPageCheck(listener: RequestListener, given: AccessRules): RequestListener {
  const rules = canonicalRules(given);
  return (request, response) => {
    const refusal = checkPage(request, rules);
    if (refusal === undefined) listener(request, response);
    else refuse(request, response, refusal);
  };
}

/** Like `withPageCheck`, for client ports: a list of hosts binds every client, and allowed pages get CORS headers. */
export function withHostAndCorsChecks(
  listener: RequestListener,
  given: AccessRules,
): RequestListener {
  const rules = canonicalRules(given);
  return (request, response) => {
    const refusal = checkWhitelist(request, rules) ?? checkPage(request, rules);
    if (refusal !== undefined) return refuse(request, response, refusal);
    dropForeignCookie(request, rules);
    addCorsHeaders(request, response, rules);
    if (request.method !== "OPTIONS") return listener(request, response);
    request.resume();
    sendResponse(response, 200, {});
  };
}

function refuse(request: IncomingMessage, response: ServerResponse, refusal: Refusal): void {
  const [status, reason] = refusal;
  request.resume();
  sendText(response, status, `${reason}\n`);
}

function checkWhitelist(request: IncomingMessage, { hosts }: AccessRules): Refusal | undefined {
  if (hosts.length === 0 || isSecure(request)) return undefined;
  const host = getHost(request);
  if (isListed(hosts, host)) return undefined;
  return [421, `host ${JSON.stringify(host)} is not allowed on this server; see --host-whitelist`];
}

function checkPage(request: IncomingMessage, rules: AccessRules): Refusal | undefined {
  if (!isFromBrowser(request)) return undefined;
  const { origin, "sec-fetch-site": site, "sec-fetch-dest": destination } = request.headers;
  if (isListed(rules.origins, canonicalOrigin(origin ?? ANY))) return undefined;
  if (origin !== undefined && !isOwnOrigin(request, origin)) {
    return [403, `origin ${JSON.stringify(origin)} is not allowed on this server; see --cors`];
  }
  // An image, a script or a frame has no Origin. A link that the user follows is served.
  if ((site === "cross-site" || site === "same-site") && destination !== "document") {
    return [403, "another site may not embed this server's responses; open the URL itself"];
  }
  const host = getHost(request);
  if (isSecure(request) || isTrustedHost(host, rules)) return undefined;
  return [
    421,
    `host ${JSON.stringify(host)} is not allowed for browsers on this server; ` +
      "use its IP address or an advertised name, or see --host-whitelist",
  ];
}

/** Some WebSocket libraries send the server's address as their origin, not always with the right scheme. */
function isOwnOrigin(request: IncomingMessage, origin: string): boolean {
  const { host = "" } = request.headers;
  // Without a port, the other scheme is another server.
  const schemes = isSecure(request) && !/:\d+$/.test(host) ? ["https"] : ["http", "https"];
  return schemes.some(
    (scheme) => canonicalOrigin(`${scheme}://${host}`) === canonicalOrigin(origin),
  );
}

/** True if a stranger's DNS server cannot decide what the host resolves to. */
function isTrustedHost(host: string, { hosts, ownHosts }: AccessRules): boolean {
  return (
    isIP(host) !== 0 || isLoopbackHost(host) || ownHosts.includes(host) || isListed(hosts, host)
  );
}

/**
 * Browsers send the cookies of a WebSocket's server on behalf of any page, so they count only if the page is on the same
 * host or its origin is listed by name.
 */
function dropForeignCookie(request: IncomingMessage, { origins }: AccessRules): void {
  const { headers } = request;
  if (headers.origin === undefined) return;
  const origin = canonicalOrigin(headers.origin);
  const isSameHost = withoutPort(origin.replace(/^https?:\/\//, "")) === getHost(request);
  if (!isSameHost && !origins.includes(origin)) delete headers.cookie;
}

function addCorsHeaders(
  { headers }: IncomingMessage,
  response: ServerResponse,
  { origins }: AccessRules,
): void {
  const origin = origins.includes(ANY) ? ANY : headers.origin;
  if (origin === undefined || !isListed(origins, canonicalOrigin(origin))) return;
  for (const [name, value] of Object.entries(CORS_HEADERS)) response.setHeader(name, value);
  response.setHeader("access-control-allow-origin", origin);
}
