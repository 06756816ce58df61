/** Resolves the host names in peer URLs to IP addresses. */
import type { Clock } from "../env/env.ts";
import { sleep } from "../env/sleep.ts";
import { parseUrl } from "../lib/member-url.ts";

/** A host's DNS record may appear only some time after the host starts. */
const WAIT_MS_MAX = 30_000;
const RETRY_MS = 1_000;

/** Rejects when the host has no address. */
export type LookUp = (host: string) => Promise<string>;

const lookUpAddress: LookUp = async (host) => {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(host, { verbatim: false })).address;
};

export class UrlResolver {
  readonly #clock: Clock;
  readonly #lookUp: LookUp;
  readonly #resolved = new Map<string, Promise<string>>();

  constructor(clock: Clock, lookUp: LookUp = lookUpAddress) {
    this.#clock = clock;
    this.#lookUp = lookUp;
  }

  /**
   * Returns the URL with its host replaced by an IP address. The URL is returned unchanged for a unix socket,
   * or if the name does not resolve within 30 seconds.
   */
  resolve(url: string): Promise<string> {
    const resolved = this.#resolved.get(url) ?? this.#resolve(url);
    this.#resolved.set(url, resolved);
    return resolved;
  }

  async #resolve(url: string): Promise<string> {
    const { hostname, port, scheme, socketPath } = parseUrl(url);
    if (socketPath !== "") return url;
    const endMs = this.#clock.monotonicMs() + WAIT_MS_MAX;
    while (this.#clock.monotonicMs() < endMs) {
      try {
        return `${scheme}://${await this.#lookUp(hostname)}:${port}`;
      } catch {
        await sleep(this.#clock, RETRY_MS);
      }
    }
    return url;
  }
}
