/**
 * Compares hosts and URLs by the address that they denote, without DNS lookups. The canonical forms are for comparing
 * and connecting. A member's URLs are stored as written, because its ID is a hash of that text.
 */
import { isIP } from "node:net";

const IPV4_MAPPED = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/;
const HOST_AND_PORT = /^([a-z][a-z\d+.-]*:\/\/)?(?:[^/]*@)?(\[[^\]]*\]|[^:/[\]]*)(?::(\d+))?\/?$/i;

/**
 * Returns a host name in lower case, an IPv6 address in the form of RFC 5952 without brackets, and an IPv4-mapped
 * address as IPv4. A zone keeps its case, because it names an interface.
 */
export function canonicalHost(host: string): string {
  // In a URL, a zone's "%" is percent-encoded (RFC 6874).
  const bare = /^\[(.*)\]$/.exec(host)?.[1]?.replace(/%25(?=.)/, "%") ?? host;
  const [, address = "", zone = ""] = /^([^%]*)(.*)$/s.exec(bare) ?? [];
  if (isIP(address) !== 6) return bare.toLowerCase();
  const short = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const groups = IPV4_MAPPED.exec(short)?.slice(1);
  if (groups === undefined) return short + zone;
  return groups
    .map((group) => Number.parseInt(group, 16))
    .flatMap((group) => [group >> 8, group & 0xff])
    .join(".");
}

/** Matches `localhost`, 127.0.0.0/8 and `::1`. */
export function isLoopbackHost(host: string): boolean {
  const name = canonicalHost(host);
  return isIP(name) === 4 ? name.startsWith("127.") : /^(?:localhost\.?|::1(?:%.*)?)$/.test(name);
}

/** Matches `0.0.0.0`, `::` and the empty host, on which a listener accepts connections to any address. */
export function isUnspecifiedHost(host: string): boolean {
  return ["", "0.0.0.0", "::"].includes(canonicalHost(host));
}

/** Accepts `scheme://host:port`, `host:port` and a bare host. Anything else, such as a unix socket's URL, is unchanged. */
export function canonicalUrl(url: string): string {
  if (isIP(url) === 6) return canonicalHost(url);
  const parts = /^unixs?:/i.test(url) ? null : HOST_AND_PORT.exec(url.trim());
  if (parts === null) return url;
  const [, scheme = "", written = "", port] = parts;
  const host = canonicalHost(written);
  const suffix = port === undefined ? "" : `:${Number(port)}`;
  return `${scheme.toLowerCase()}${host.includes(":") ? `[${host}]` : host}${suffix}`;
}

/** Returns the first of `urls` that is also among `others`. */
export function findSharedUrl(
  urls: readonly string[],
  others: readonly string[],
): string | undefined {
  const known = new Set(others.map(canonicalUrl));
  return urls.find((url) => known.has(canonicalUrl(url)));
}

export function sharesUrl(urls: readonly string[], others: readonly string[]): boolean {
  return findSharedUrl(urls, others) !== undefined;
}

/** Ignores the order. */
export function areSameUrls(a: readonly string[], b: readonly string[]): boolean {
  const toKey = (urls: readonly string[]): string => urls.map(canonicalUrl).sort().join();
  return toKey(a) === toKey(b);
}
