/** The HTTP/1.1 endpoints for health, metrics and version. Other paths get 404. */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Log } from "../../base/env/env.ts";
import { formatVersionResponse } from "../../base/lib/version.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import { PROMETHEUS_CONTENT_TYPE } from "../../base/metrics/text-format.ts";
import type { HealthCounts } from "./health-counts.ts";
import { cleanPath, redirectTo } from "../../transport/rpc/http1-redirect.ts";
import { sendResponse } from "../../transport/rpc/http1-response.ts";
import { type Checks, checkHealth, LIVEZ, READYZ, runChecks } from "./health.ts";

/** Handles a set of paths, for any HTTP method. */
export interface PathHandler {
  handles(path: string): boolean;
  serve(path: string, request: IncomingMessage, response: ServerResponse): void;
  /** Closes long-running responses, such as watches. */
  stop(): void;
}

export interface HttpDocument {
  /** Default: 200. */
  readonly status?: number;
  readonly type: string;
  readonly body: string | Uint8Array;
}

/** Builds the response to a request. Errors are logged and result in a 500. */
export type DocumentSource = (query: URLSearchParams) => HttpDocument | Promise<HttpDocument>;

/** Like `DocumentSource`, for a document that depends on the client's credentials. */
export type RequestedDocument = (
  query: URLSearchParams,
  request: IncomingMessage,
) => ReturnType<DocumentSource>;

export interface ClientHttpOptions {
  readonly member: MemberInterface;
  /** Cluster version, e.g. `3.7.0`; undefined until decided. */
  readonly clusterVersion: () => string | undefined;
  /** The lowest Kvorum release among the members. */
  readonly clusterRelease: () => string;
  readonly health: HealthCounts;
  /** Renders the body of `/metrics`. Called for each request. */
  readonly metrics: () => string;
  /** Additional endpoints by path. Not served on ports that only serve health and metrics. */
  readonly documents: ReadonlyMap<string, RequestedDocument>;
  readonly log: Log;
}

type Route = (response: ServerResponse, query: URLSearchParams) => Promise<void>;

/** The only path that accepts any HTTP method, like the Prometheus handler. */
const METRICS = "/metrics";
/** Compresses on the thread pool, off the event loop. */
const gzipAsync = promisify(gzip);

const TEXT_HEADERS = {
  "content-type": "text/plain; charset=utf-8",
  "x-content-type-options": "nosniff",
};

export function sendText(response: ServerResponse, status: number, text: string): void {
  sendResponse(response, status, TEXT_HEADERS, text);
}

async function health(
  { member, log, health: counts }: ClientHttpOptions,
  response: ServerResponse,
  query: URLSearchParams,
): Promise<void> {
  const report = await checkHealth(member, {
    serializable: query.get("serializable") === "true",
    excludedAlarms: query.getAll("exclude"),
  });
  const body = JSON.stringify(report);
  counts.recordHealth(report.health === "true");
  if (report.health === "true") {
    sendResponse(response, 200, { "content-type": "text/plain; charset=utf-8" }, body);
    return;
  }
  log.warn("/health error", { output: body, "status-code": 503 });
  sendText(response, 503, `${body}\n`);
}

async function checks(
  { member, health: counts }: ClientHttpOptions,
  type: string,
  selected: Checks,
  response: ServerResponse,
  query: URLSearchParams,
): Promise<void> {
  const excluded = query.getAll("exclude");
  const included = Object.entries(selected).filter(([name]) => !excluded.includes(name));
  const record = (name: string, isOk: boolean): void => counts.recordCheck(type, name, isOk);
  const { ok, lines } = await runChecks(member, Object.fromEntries(included), record);
  if (!ok) sendText(response, 503, `${lines}\n`);
  else sendText(response, 200, `${query.has("verbose") ? lines : ""}ok\n`);
}

/** Prometheus accepts gzip, which shrinks the body about tenfold. */
async function sendMetrics(response: ServerResponse, text: string): Promise<void> {
  if (!acceptsGzip(response.req)) return sendDocument(response, PROMETHEUS_CONTENT_TYPE, text);
  const headers = { "content-type": PROMETHEUS_CONTENT_TYPE, "content-encoding": "gzip" };
  sendResponse(response, 200, headers, await gzipAsync(text));
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const accepted = String(headers["accept-encoding"] ?? "").split(",");
  return accepted.some((coding) => /^\s*gzip\s*(;\s*q=(?!0(\.0*)?\s*$).*)?$/i.test(coding));
}

function monitoringRoutes(options: ClientHttpOptions): Map<string, Route> {
  const routes = new Map<string, Route>([
    ["/health", (response, query) => health(options, response, query)],
    [METRICS, (response) => sendMetrics(response, options.metrics())],
  ]);
  for (const [type, allChecks] of Object.entries({ livez: LIVEZ, readyz: READYZ })) {
    const serve = (path: string, selected: Checks): void => {
      routes.set(path, (response, query) => checks(options, type, selected, response, query));
    };
    serve(`/${type}`, allChecks);
    for (const [name, check] of Object.entries(allChecks)) {
      serve(`/${type}/${name}`, { [name]: check });
    }
  }
  return routes;
}

function sendDocument(response: ServerResponse, type: string, body: string): void {
  sendResponse(response, 200, { "content-type": type }, body);
}

function rejectRequest(
  request: IncomingMessage,
  response: ServerResponse,
  isKnownPath: boolean,
): void {
  request.resume();
  if (!isKnownPath) return sendText(response, 404, "404 page not found\n");
  response.setHeader("allow", "GET");
  sendText(response, 405, "Method Not Allowed\n");
}

/** Creates the request listener for client ports. Requests for a path that a `PathHandler` owns go to that handler. */
export function createClientHttp(
  options: ClientHttpOptions,
  handlers: readonly PathHandler[] = [],
): RequestListener {
  const routes = monitoringRoutes(options);
  routes.set("/version", async (response) => {
    sendDocument(
      response,
      "application/json",
      formatVersionResponse(options.clusterVersion(), options.clusterRelease()),
    );
  });
  for (const [path, build] of options.documents) {
    routes.set(path, async (response, query) => {
      const { status = 200, type, body } = await build(query, response.req);
      const challenge = status === 401 && { "www-authenticate": 'Basic realm="kvorum"' };
      sendResponse(response, status, { "content-type": type, ...challenge }, body);
    });
  }
  const listener = createListener(routes, options.log);
  return (request, response) => {
    const path = getRequestPath(request);
    // Clients of v2 put keys such as `/a//b` in the path, and not all of them follow redirects.
    const isRoutable = path.startsWith("/v2/keys/") || cleanPath(path) === path;
    const handler = isRoutable ? handlers.find((handler) => handler.handles(path)) : undefined;
    if (handler === undefined) listener(request, response);
    else handler.serve(path, request, response);
  };
}

/** Returns the request path, with etcd's legacy `/v3beta/` prefix mapped to `/v3/`. */
function getRequestPath({ url = "/" }: IncomingMessage): string {
  return url.split("?", 1)[0]!.replace(/^\/v3beta\//, "/v3/");
}

/** Creates the listener for ports that serve only health and metrics. */
export function createMonitoringHttp(options: ClientHttpOptions): RequestListener {
  return createListener(monitoringRoutes(options), options.log);
}

/** A request listener that never throws. */
function createListener(routes: ReadonlyMap<string, Route>, log: Log): RequestListener {
  return (request, response) => {
    const [path = "/", search = ""] = (request.url ?? "/").split("?");
    const route = routes.get(path);
    if (route === undefined) {
      const clean = cleanPath(path);
      const target = routes.has(`${clean}/`) ? `${clean}/` : clean;
      if (target !== path) return redirectTo(target, request, response);
    }
    if (route === undefined || (request.method !== "GET" && path !== METRICS)) {
      return rejectRequest(request, response, route !== undefined);
    }
    route(response, new URLSearchParams(search)).catch((error: unknown) => {
      log.warn("failed to serve HTTP request", { path, error });
      if (!response.headersSent) sendText(response, 500, "Internal Server Error\n");
    });
  };
}
