/** Connects to an endpoint as gRPC does, or finds the reason why that fails. */
import type { Socket } from "node:net";
import { addressOf, PORT_DEFAULT, type Endpoint } from "../net/endpoint.ts";
import { proxyFor } from "../net/proxy.ts";
import type { Finding } from "../causes/finding.ts";
import { openSocket } from "../causes/open-socket.ts";

/** The caller destroys the socket. */
export async function dial(endpoint: Endpoint): Promise<Socket | Finding> {
  const address = addressOf(endpoint);
  if (address === undefined) return { reason: "addressInvalid", text: "not of the form host:port" };
  if ("path" in address) return openSocket(address);
  const { host, port, hasPort } = address;
  const proxy = proxyFor(host, port);
  if (proxy !== undefined) {
    const { dialThrough } = await import("../causes/dial-through-proxy.ts");
    return dialThrough(proxy, host, port);
  }
  const socket = await openSocket({ host, port });
  if (hasPort || !("reason" in socket)) return socket;
  return { ...socket, text: `${socket.text}; no port is given, so ${PORT_DEFAULT} was tried` };
}
