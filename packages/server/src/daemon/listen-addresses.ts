import type { FileSystem } from "../base/env/file-system.ts";
import { isSecureUrl, isSocketUrl, type MemberUrl, addressKey } from "../base/lib/member-url.ts";
import type { ListenAddress } from "../transport/rpc/listener.ts";
import type { TlsListenerConfig } from "../transport/rpc/tls.ts";

export interface ListenOptions extends Pick<ListenAddress, "protocols"> {
  /** For URLs that use TLS. */
  readonly secure: TlsListenerConfig | undefined;
  readonly fs: FileSystem;
}

function isIpv6Beside({ hostname, port }: MemberUrl, wildcard: MemberUrl): boolean {
  return hostname.includes(":") && hostname !== "::" && Number(port) === Number(wildcard.port);
}

/** Returns the addresses to listen on. A plaintext URL and a TLS URL with the same host and port share one. */
export function listenAddresses(
  urls: readonly MemberUrl[],
  { secure, fs, protocols }: ListenOptions,
): ListenAddress[] {
  const ports = Map.groupBy(urls, addressKey);
  return [...ports.values()].map((group) => ({
    url: group.map(({ text }) => text).join(","),
    hostname: group[0]!.hostname,
    port: isSocketUrl(group[0]!) ? 0 : Number(group[0]!.port),
    // A dual-stack listener would take the port from an IPv6 address that is listed beside it.
    isIpv4Only:
      group[0]!.hostname === "0.0.0.0" && urls.some((url) => isIpv6Beside(url, group[0]!)),
    socketPath: group[0]!.socketPath,
    // Removes a stale socket file left by a killed process.
    removeSocket: (path) => fs.unlink(path),
    secure: group.some(isSecureUrl) ? secure : undefined,
    allowsPlaintext: !group.every(isSecureUrl),
    protocols,
  }));
}
