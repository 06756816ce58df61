/** Connects to an endpoint the way gRPC does, and reports the reason if that fails. */
import { connect, isIP, type NetConnectOpts, type Socket } from "node:net";
import { parseAddress, type Endpoint, DEFAULT_PORT } from "../net/endpoint.ts";
import { type Proxy, proxyFor } from "../net/proxy.ts";
import { type FailureCause, NO_RESPONSE } from "./errors.ts";

/** The timeout for each step of a probe. */
export const PROBE_TIMEOUT_MS = 1000;

const HTTP_OK = 200;
const HTTP_SERVER_ERROR = 500;

const CONNECTION_REFUSED = { reason: "connectionRefused", isTransient: true } as const;

const FAILURES_BY_CODE: Readonly<Record<string, FailureCause>> = {
  EACCES: { reason: "other", text: "permission denied" },
  EAI_AGAIN: { reason: "hostUnknown", text: "DNS server did not respond", isTransient: true },
  ECONNREFUSED: { ...CONNECTION_REFUSED, text: "connection refused" },
  ENOENT: { ...CONNECTION_REFUSED, text: "no such socket" },
  ENOTFOUND: { reason: "hostUnknown", text: "no such host" },
  EHOSTUNREACH: { reason: "noAnswer", text: "no route to host", isTransient: true },
  ENETUNREACH: { reason: "noAnswer", text: "network is unreachable", isTransient: true },
};

/** Resolves to a connection, or to the reason why there is none. The caller destroys the socket. */
function openSocket(options: NetConnectOpts): Promise<Socket | FailureCause> {
  return new Promise((resolve) => {
    const socket = connect(options);
    const fail = (finding: FailureCause): void => {
      socket.destroy();
      resolve(finding);
    };
    const onError = ({ code = "", message }: NodeJS.ErrnoException): void =>
      fail(FAILURES_BY_CODE[code] ?? { reason: "other", text: message || code, isTransient: true });
    const onTimeout = (): void => fail(NO_RESPONSE);
    socket.once("error", onError);
    socket.setTimeout(PROBE_TIMEOUT_MS, onTimeout);
    socket.once("connect", () => {
      socket.off("error", onError);
      socket.off("timeout", onTimeout);
      resolve(socket);
    });
  });
}

/** The caller destroys the socket. */
export async function dial(endpoint: Endpoint): Promise<Socket | FailureCause> {
  const address = parseAddress(endpoint);
  if (address === undefined) return { reason: "addressInvalid", text: "not of the form host:port" };
  if ("path" in address) return openSocket(address);
  const { host, port, hasPort } = address;
  const proxy = proxyFor(host, port);
  if (proxy !== undefined) return dialViaProxy(proxy, host, port);
  const socket = await openSocket({ host, port });
  if (hasPort || !("reason" in socket)) return socket;
  return { ...socket, text: `${socket.text}; no port was specified, so ${DEFAULT_PORT} was tried` };
}

/** Opens an HTTP CONNECT tunnel through the proxy. The caller destroys the socket. */
async function dialViaProxy(
  proxy: Proxy,
  host: string,
  port: number,
): Promise<Socket | FailureCause> {
  const { request } = await import("node:http");
  const name = `proxy ${proxy.host}:${proxy.port}`;
  const fail = (text: string, isTransient: boolean): FailureCause => ({
    reason: "proxyFailed",
    text: `${name}: ${text}`,
    isTransient,
  });
  const tunnel = await openSocket({ host: proxy.host, port: proxy.port });
  if ("reason" in tunnel) return fail(tunnel.text, tunnel.isTransient === true);
  const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
  const basic = `Basic ${Buffer.from(proxy.credentials).toString("base64")}`;
  const headers = { Host: path, ...(proxy.credentials && { "Proxy-Authorization": basic }) };
  return new Promise((resolve) => {
    const call = request({ method: "CONNECT", path, headers, createConnection: () => tunnel });
    call.setTimeout(PROBE_TIMEOUT_MS, () => call.destroy(new Error("no response")));
    call.once("connect", ({ statusCode = 0, statusMessage = "" }, socket, head) => {
      if (statusCode === HTTP_OK) {
        if (head.length > 0) socket.unshift(head);
        return resolve(socket as Socket);
      }
      socket.destroy();
      return resolve(fail(`${statusCode} ${statusMessage}`, statusCode >= HTTP_SERVER_ERROR));
    });
    call.on("error", ({ message }) => resolve(fail(message, true)));
    call.end();
  });
}
