import type { FileSystem } from "../env/file-system.ts";
import { isSecureUrl, isSocketUrl, type MemberUrl, addressKey } from "../lib/member-url.ts";
import type { ListenAddress } from "../rpc/listener.ts";
import type { SecurePort } from "../rpc/tls.ts";

export interface ListenOptions extends Pick<ListenAddress, "protocols"> {
  /** For URLs that use TLS. */
  readonly secure: SecurePort | undefined;
  readonly fs: FileSystem;
}

/** Returns the addresses to listen on. A plaintext URL and a TLS URL with the same host and port share one. */
export function listenAddresses(
  urls: readonly MemberUrl[],
  { secure, fs, protocols }: ListenOptions,
): ListenAddress[] {
  const ports = new Map<string, MemberUrl[]>();
  for (const url of urls) {
    ports.set(addressKey(url), [...(ports.get(addressKey(url)) ?? []), url]);
  }
  return [...ports.values()].map((same) => ({
    url: same.map(({ text }) => text).join(","),
    hostname: same[0]!.hostname,
    port: isSocketUrl(same[0]!) ? 0 : Number(same[0]!.port),
    socketPath: same[0]!.socketPath,
    // Removes a stale socket file left by a killed process.
    removeSocket: (path) => fs.unlink(path),
    secure: same.some(isSecureUrl) ? secure : undefined,
    allowsPlaintext: !same.every(isSecureUrl),
    protocols,
  }));
}
