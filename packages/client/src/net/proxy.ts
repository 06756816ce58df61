/** Selects the proxy for a host from HTTPS_PROXY and NO_PROXY, following Go's rules. */
import { BlockList, isIP } from "node:net";
import { unescape } from "node:querystring";
import { canonicalHost, isLoopbackHost, withScheme } from "@kvorum/proto";

export interface Proxy {
  readonly host: string;
  readonly port: number;
  /** "name:password"; empty when the proxy needs none. */
  readonly credentials: string;
  /** The complete URL. */
  readonly url: string;
}

export type Environment = Readonly<Record<string, string | undefined>>;

const DEFAULT_PORTS: Readonly<Record<string, number>> = { "http:": 80, "https:": 443 };
const IPV4_BITS = 32;
const IPV6_BITS = 128;

function getEnv(env: Environment, name: string): string {
  return env[name] || env[name.toLowerCase()] || "";
}

/** Returns undefined for an invalid URL, which Go ignores, too. */
function parseProxy(text: string): Proxy | undefined {
  const url = withScheme(text, "http");
  if (text === "" || !URL.canParse(url)) return undefined;
  // A "/", "?" or "#" in a password ends the authority, so messages would show its first part as the port.
  if (/\/\/[^/?#]*[/?#].*@/.test(url)) return undefined;
  const { hostname, port, protocol, username, password, href } = new URL(url);
  const userInfo = username === "" ? "" : `${username}:${password}`;
  if (hostname === "" || /%(?![\da-f]{2})/i.test(userInfo)) return undefined;
  return {
    host: hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(port) || (DEFAULT_PORTS[protocol] ?? 80),
    credentials: unescape(userInfo),
    url: href,
  };
}

/** Reports whether the host is an IP address in `range`, which is a CIDR block or a single address. */
function isInIpRange(host: string, range: string): boolean {
  const [, address = "", bits] = /^([^/]*)(?:\/(\d+))?$/.exec(range) ?? [];
  const family = isIP(address);
  if (family === 0 || isIP(host) !== family) return false;
  const [type, bitsMax] =
    family === 6 ? (["ipv6", IPV6_BITS] as const) : (["ipv4", IPV4_BITS] as const);
  const prefix = Number(bits ?? bitsMax);
  if (prefix > bitsMax) return false;
  const list = new BlockList();
  list.addSubnet(address, prefix, type);
  return list.check(host, type);
}

/** "foo.com" matches the host and its subdomains, ".foo.com" and "*.foo.com" match only the subdomains. */
function isInDomain(host: string, pattern: string): boolean {
  const domain = pattern.replace(/^\*\./, ".");
  return domain.startsWith(".") ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

/**
 * True when an entry of NO_PROXY matches the host. An entry is `*`, a range, or an address or a domain with
 * an optional port.
 */
function matchesNoProxy(entry: string, host: string, port: number): boolean {
  if (entry === "*" || isInIpRange(host, entry)) return true;
  const parts = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(entry);
  const name = parts?.[1] ?? parts?.[2];
  if (name === undefined || Number(parts?.[3] ?? port) !== port) return false;
  return isIP(host) === 0 ? isInDomain(host, name) : isInIpRange(host, name);
}

/** Returns undefined for a direct connection. Loopback addresses are always direct. */
export function proxyFor(
  host: string,
  port: number,
  env: Environment = process.env,
): Proxy | undefined {
  const proxy = parseProxy(getEnv(env, "HTTPS_PROXY"));
  const name = canonicalHost(host);
  if (proxy === undefined || isLoopbackHost(name)) return undefined;
  const exceptions = getEnv(env, "NO_PROXY").toLowerCase().split(",");
  const isDirect = exceptions.some((entry) => matchesNoProxy(entry.trim(), name, port));
  return isDirect ? undefined : proxy;
}
