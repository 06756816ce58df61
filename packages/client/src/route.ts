/** How grpc-js reaches an endpoint: directly, or through a proxy. */
import { isIP } from "node:net";
import { addressOf, type Endpoint } from "./net/endpoint.ts";
import { proxyFor } from "./net/proxy.ts";

export interface Route {
  readonly target: string;
  readonly channelOptions: Readonly<Record<string, string>>;
}

export function routeTo(endpoint: Endpoint): Route {
  const { target } = endpoint;
  const address = addressOf(endpoint);
  const proxy =
    address === undefined || "path" in address ? undefined : proxyFor(address.host, address.port);
  if (proxy === undefined) return { target, channelOptions: {} };
  const { host, port, credentials } = proxy;
  return {
    target: `dns:${isIP(host) === 6 ? `[${host}]` : host}:${port}`,
    channelOptions: {
      "grpc.http_connect_target": target,
      "grpc.default_authority": target.slice("dns:".length),
      ...(credentials !== "" && { "grpc.http_connect_creds": credentials }),
    },
  };
}
