/** Fetches an HTTP page, such as /metrics, that members serve alongside gRPC. */
import { type IncomingMessage, type RequestOptions, request as requestPlain } from "node:http";
import { request as requestSecure } from "node:https";
import { isIP } from "node:net";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { parseEndpoint, type TlsOptions, verifyHost } from "@kvorum/client";
import type { Observation } from "./observations.ts";
import { Metrics } from "./metrics.ts";

export interface Page {
  readonly text: string;
  /** The member's clock in Unix milliseconds, with one-second resolution. */
  readonly clock: number | undefined;
  /** The local times, in Unix milliseconds, at which the request was sent and the response arrived. */
  readonly sentAt: number;
  readonly receivedAt: number;
  /** The expiry time of the certificate that the member presented. */
  readonly certificateExpiry: number | undefined;
}

/** An IP address is verified like a host name, but must not be sent as the server name (RFC 6066). */
function serverNameOptions(
  name: string,
): Pick<ConnectionOptions, "servername" | "checkServerIdentity"> {
  if (isIP(name) === 0) return { servername: name };
  return { servername: "", checkServerIdentity: (_host, cert) => verifyHost(name, cert) };
}

function buildRequestOptions(
  endpoint: string,
  tls: TlsOptions | undefined,
): RequestOptions & { isSecure: boolean } {
  const { target, isSecure, serverName } = parseEndpoint(endpoint, tls !== undefined);
  const { cert, key, ca, insecureSkipVerify = false, serverName: name = serverName } = tls ?? {};
  const tlsOptions = {
    cert,
    key,
    ca,
    rejectUnauthorized: !insecureSkipVerify,
    ...(name === undefined ? { checkServerIdentity: verifyHost } : serverNameOptions(name)),
  };
  const path = /^unix:(?:\/\/)?(.*)$/.exec(target)?.[1];
  if (path !== undefined) return { socketPath: path, isSecure, ...tlsOptions };
  const { hostname, port } = new URL(`http://${target.replace(/^dns:/, "")}`);
  return { host: hostname.replaceAll(/[[\]]/g, ""), port: port || 443, isSecure, ...tlsOptions };
}

function certificateExpiry({ socket }: IncomingMessage): number | undefined {
  const certificate = (socket as Partial<TLSSocket>).getPeerCertificate?.();
  const expiry = Date.parse(certificate?.valid_to ?? "");
  return Number.isNaN(expiry) ? undefined : expiry;
}

export async function readPage(
  endpoint: string,
  path: string,
  { tls, timeoutMs }: { readonly tls: TlsOptions | undefined; readonly timeoutMs: number },
): Promise<Observation<Page>> {
  const { isSecure, ...options } = buildRequestOptions(endpoint, tls);
  const request = isSecure ? requestSecure : requestPlain;
  const sentAt = Date.now();
  try {
    return await new Promise((resolve, reject) => {
      const signal = AbortSignal.timeout(timeoutMs);
      const call = request({ ...options, path, signal, agent: false }, (response) => {
        const expiry = certificateExpiry(response);
        const clock = Date.parse(response.headers.date ?? "");
        const receivedAt = Date.now();
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => (text += chunk));
        response.on("error", reject);
        response.on("end", () => {
          const { statusCode } = response;
          if (statusCode !== 200) resolve({ missing: `${path} returned HTTP ${statusCode}` });
          const clockMs = Number.isNaN(clock) ? undefined : clock;
          resolve({
            value: { text, clock: clockMs, sentAt, receivedAt, certificateExpiry: expiry },
          });
        });
      });
      call.on("error", reject);
      call.end();
    });
  } catch {
    return { missing: `${path} cannot be read` };
  }
}

export function parseMetrics(page: Observation<Page>): Observation<Metrics> {
  return "value" in page ? { value: new Metrics(page.value.text) } : page;
}
