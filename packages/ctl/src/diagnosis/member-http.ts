/** Fetches an HTTP page, such as /metrics, that members serve alongside gRPC. */
import { X509Certificate } from "node:crypto";
import { type IncomingMessage, request, type RequestOptions } from "node:http";
import { text as readText } from "node:stream/consumers";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { parseEndpoint, type TlsOptions } from "@kvorum/client";
import { canonicalHost } from "@kvorum/proto";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { connectTls } from "@kvorum/proto/tls";
import type { Missing, Observation } from "./observations.ts";
import { Metrics } from "./metrics.ts";

export interface Page {
  readonly statusCode: number;
  readonly text: string;
  /** The member's clock in Unix milliseconds, with one-second resolution. */
  readonly clock: number | undefined;
  /** The local times, in Unix milliseconds, at which the request was sent and the response arrived. */
  readonly sentAt: number;
  readonly receivedAt: number;
  /** The expiry time of the certificate that the member presented. */
  readonly certificateExpiry: number | undefined;
  /** That certificate, followed by the CAs that it was verified with. Empty without TLS. */
  readonly chain: readonly X509Certificate[];
}

function buildRequestOptions(endpoint: string, tls: TlsOptions | undefined): RequestOptions {
  const { target, isSecure, serverName } = parseEndpoint(endpoint, tls !== undefined);
  const { cert, key, ca, insecureSkipVerify = false, serverName: name = serverName } = tls ?? {};
  const socketPath = /^unix:(?:\/\/)?(.*)$/.exec(target)?.[1];
  const [, written = "", port = 443] = /^dns:(.*?)(?::(\d+))?$/.exec(target) ?? [];
  const tcp = { host: canonicalHost(written), port: Number(port), ...TCP_OPTIONS };
  const address = socketPath === undefined ? tcp : { socketPath };
  if (!isSecure) return { ...address, agent: false };
  // A port that serves only gRPC rejects a client that offers HTTP/1.1, so no protocol is offered.
  const options = { cert, key, ca, expectedHost: name, rejectUnauthorized: !insecureSkipVerify };
  const peer = socketPath === undefined ? tcp : { path: socketPath };
  return { ...address, createConnection: () => connectTls({ ...peer, ...options }) };
}

function readChain({ socket }: IncomingMessage): X509Certificate[] {
  const links = new Set<DetailedPeerCertificate>();
  let link = (socket as Partial<TLSSocket>).getPeerCertificate?.(true);
  // A root is its own issuer.
  for (; link?.raw !== undefined && !links.has(link); link = link.issuerCertificate) {
    links.add(link);
  }
  return Array.from(links, ({ raw }) => new X509Certificate(raw));
}

export interface PageOptions {
  readonly tls: TlsOptions | undefined;
  /** Covers the whole exchange. */
  readonly timeoutMs: number;
  readonly authorization?: string | undefined;
}

const SILENT: Missing = { missing: "accepts connections but does not respond", kind: "silent" };

function readResponse(response: IncomingMessage, sentAt: number): Promise<Page> {
  const date = Date.parse(response.headers.date ?? "");
  const chain = readChain(response);
  const head = {
    statusCode: response.statusCode ?? 0,
    clock: Number.isNaN(date) ? undefined : date,
    sentAt,
    receivedAt: Date.now(),
    certificateExpiry: chain[0] && Date.parse(chain[0].validTo),
    chain,
  };
  return readText(response).then((text) => ({ ...head, text }));
}

/** Resolves to the response, whatever its status code. */
export async function requestPage(
  endpoint: string,
  path: string,
  { tls, timeoutMs, authorization }: PageOptions,
): Promise<Observation<Page>> {
  const sentAt = Date.now();
  const signal = AbortSignal.timeout(timeoutMs);
  const headers = authorization === undefined ? {} : { authorization };
  let isConnected = false;
  try {
    const options = buildRequestOptions(endpoint, tls);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, path, headers, signal }, resolve)
        .once("socket", (socket) => socket.once("connect", () => (isConnected = true)))
        .on("error", reject)
        .end();
    });
    return { value: await readResponse(response, sentAt) };
  } catch {
    const missing = `${path} cannot be read`;
    if (!isConnected) return { missing, kind: "unreachable" };
    return signal.aborted ? SILENT : { missing };
  }
}

export async function readPage(
  endpoint: string,
  path: string,
  options: PageOptions,
): Promise<Observation<Page>> {
  const page = await requestPage(endpoint, path, options);
  if ("missing" in page) return { missing: `${path} cannot be read` };
  const { statusCode } = page.value;
  return statusCode === 200 ? page : { missing: `${path} returned HTTP ${statusCode}` };
}

export function parseMetrics(page: Observation<Page>): Observation<Metrics> {
  return "value" in page ? { value: new Metrics(page.value.text) } : page;
}
