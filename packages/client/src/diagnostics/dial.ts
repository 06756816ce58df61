/** Connects to an endpoint the way gRPC does, and reports the reason if that fails. */
import { connect, type NetConnectOpts, type Socket } from "node:net";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { parseAddress, type Endpoint, DEFAULT_PORT } from "../net/endpoint.ts";
import { type Proxy, proxyFor } from "../net/proxy.ts";
import { requestTunnel } from "../net/request-tunnel.ts";
import { type FailureCause, NO_RESPONSE } from "./errors.ts";

/** The timeout for each step of a probe. */
export const PROBE_TIMEOUT_MS = 1000;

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
function openSocket(options: NetConnectOpts, signal?: AbortSignal): Promise<Socket | FailureCause> {
  return new Promise((resolve) => {
    signal?.throwIfAborted();
    const socket = connect({ ...options, ...TCP_OPTIONS });
    const fail = (finding: FailureCause): void => {
      socket.destroy();
      resolve(finding);
    };
    const onError = ({ code = "", message }: NodeJS.ErrnoException): void =>
      fail(FAILURES_BY_CODE[code] ?? { reason: "other", text: message || code, isTransient: true });
    const onTimeout = (): void => fail(NO_RESPONSE);
    signal?.addEventListener("abort", onTimeout);
    socket.once("close", () => signal?.removeEventListener("abort", onTimeout));
    socket.once("error", onError);
    socket.setTimeout(PROBE_TIMEOUT_MS, onTimeout);
    socket.once("connect", () => {
      socket.off("error", onError);
      socket.off("timeout", onTimeout);
      resolve(socket);
    });
  });
}

/** The caller destroys the socket, and so does `signal`. */
export async function dial(
  endpoint: Endpoint,
  signal?: AbortSignal,
): Promise<Socket | FailureCause> {
  const address = parseAddress(endpoint);
  if (address === undefined) return { reason: "addressInvalid", text: "not of the form host:port" };
  if ("path" in address) return openSocket(address, signal);
  const { host, port, hasPort } = address;
  const proxy = proxyFor(host, port);
  if (proxy !== undefined) return dialViaProxy(proxy, host, port, signal);
  const socket = await openSocket({ host, port }, signal);
  if (hasPort || !("reason" in socket)) return socket;
  return { ...socket, text: `${socket.text}; no port was specified, so ${DEFAULT_PORT} was tried` };
}

/** Opens an HTTP CONNECT tunnel through the proxy. The caller destroys the socket. */
async function dialViaProxy(
  proxy: Proxy,
  host: string,
  port: number,
  signal?: AbortSignal,
): Promise<Socket | FailureCause> {
  const name = `proxy ${proxy.host}:${proxy.port}`;
  const fail = (text: string, isTransient: boolean): FailureCause => ({
    reason: "proxyFailed",
    text: `${name}: ${text}`,
    isTransient,
  });
  const tunnel = await openSocket({ host: proxy.host, port: proxy.port }, signal);
  if ("reason" in tunnel) return fail(tunnel.text, tunnel.isTransient === true);
  const onTimeout = (): void => void tunnel.destroy(new Error("no response"));
  tunnel.on("error", () => undefined).once("timeout", onTimeout);
  const failure = await requestTunnel(tunnel, proxy, host, port).then(
    (refusal) => refusal && fail(refusal.text, refusal.status >= HTTP_SERVER_ERROR),
    (error: Error) => fail(error.message, true),
  );
  tunnel.off("timeout", onTimeout);
  if (failure !== undefined) tunnel.destroy();
  return failure ?? tunnel;
}
