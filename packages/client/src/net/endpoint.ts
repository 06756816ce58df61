/** Parses user-supplied endpoints into addresses. */
import { canonicalUrl, hideEndpointPasswords } from "@kvorum/proto";

/** gRPC's default for endpoints without a port. */
export const DEFAULT_PORT = 443;
const PORT_MAX = 65_535;

export interface Endpoint {
  /** The endpoint as the user specified it, with any password hidden. */
  readonly text: string;
  /** A canonical address, which is the same for every spelling of an address. */
  readonly target: string;
  readonly isSecure: boolean;
  /** True if `text` is a plaintext URL that the client dials with TLS to protect its credentials. @internal */
  readonly isUpgraded?: boolean;
  /** The name to verify the certificate against if the target has no host name. */
  readonly serverName: string | undefined;
}

/** Accepts host:port, http(s)://host:port and unix(s)://path, absolute or relative. */
export function parseEndpoint(endpoint: string, hasTls: boolean): Endpoint {
  const text = hideEndpointPasswords(endpoint);
  const unix = /^unix(s?):(?:\/\/)?(.+)$/.exec(text);
  if (unix !== null) {
    const path = unix[2] as string;
    const target = path.startsWith("/") ? `unix://${path}` : `unix:${path}`;
    const serverName = path.slice(path.lastIndexOf("/") + 1).replace(/:\d+$/, "");
    return { text, target, isSecure: unix[1] === "s" || hasTls, serverName };
  }
  const httpMatch = /^http(s?):\/\/([^/?#]+)/.exec(text);
  if (httpMatch !== null) {
    return {
      text,
      target: tcpTarget(httpMatch[2] as string),
      isSecure: httpMatch[1] === "s",
      serverName: undefined,
    };
  }
  const bare = text.replace(/^[a-z]+:\/\//, "").replace(/\/+$/, "");
  return { text, target: tcpTarget(bare), isSecure: hasTls, serverName: undefined };
}

function tcpTarget(hostPort: string): string {
  const host = hostPort.replace(/^.*@/, "");
  return `dns:${host === "" ? "localhost" : canonicalUrl(host.replace(/^:/, "localhost:"))}`;
}

/** Returns host:port for an http or https endpoint, and any other endpoint unchanged. */
export function shortAddress({ text }: Endpoint): string {
  return text.replace(/^https?:\/\//, "").replace(/\/+$/, "") || text;
}

/** The address of an endpoint: a socket file, or a host and a port. */
export type EndpointAddress =
  | { readonly path: string }
  | { readonly host: string; readonly port: number; readonly hasPort: boolean };

/** Returns undefined for an invalid address. */
export function parseAddress({ target }: Endpoint): EndpointAddress | undefined {
  const path = /^unix:(?:\/\/)?(.*)$/.exec(target)?.[1];
  if (path !== undefined) return { path };
  const parts = /^dns:(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(target);
  const host = parts?.[1] ?? parts?.[2];
  const port = Number(parts?.[3] ?? DEFAULT_PORT);
  if (host === undefined || port > PORT_MAX) return undefined;
  return { host, port, hasPort: parts?.[3] !== undefined };
}
