/** Chooses the URLs of the first member, and the hosts in its certificate. */
import { isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { isLoopbackHost, isUnspecifiedHost } from "@kvorum/proto";
import { lookUp } from "@kvorum/proto/net";
import type { FlagSet } from "../../config/flags/flag-set.ts";
import { findLoopbackAddress, isPortFree } from "../../base/env/free-ports.ts";
import { isSocketUrl, joinHostPort, type MemberUrl, parseUrl } from "../../base/lib/member-url.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import type { URL_FLAGS } from "../../config/joined-settings.ts";
import type { InitOptions } from "./init-options.ts";

export type MemberUrls = Readonly<Record<(typeof URL_FLAGS)[number], readonly MemberUrl[]>>;
export type Interfaces = NodeJS.Dict<Pick<NetworkInterfaceInfo, "address" | "internal">[]>;

const LOOPBACK = "127.0.0.1";
const LINK_LOCAL = /^(?:169\.254\.|fe[89ab][0-9a-f]:)/i;

const SIDES = {
  client: { listen: "listen-client-urls", advertise: "advertise-client-urls", port: 2379 },
  peer: { listen: "listen-peer-urls", advertise: "initial-advertise-peer-urls", port: 2380 },
} as const;

export interface UrlInput extends Pick<InitOptions, "address" | "clientPort" | "peerPort"> {
  readonly flags: FlagSet;
  readonly interfaces: Interfaces;
  /** The peer URLs that the member was restored with, if any. */
  readonly restoredUrls: readonly string[];
}

/** Returns the host's only IPv4 address, or else its only IPv6 address. Throws `ValueError`. */
export function detectAddress(interfaces: Interfaces): string {
  const all = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ address, internal }) => !internal && !LINK_LOCAL.test(address))
      .map(({ address }) => ({ name, address })),
  );
  const ipv4 = all.filter(({ address }) => isIP(address) === 4);
  const [only, ...others] = ipv4.length > 0 ? ipv4 : all;
  if (only === undefined) {
    const local = Object.values(interfaces).flatMap((list = []) =>
      list.map(({ address }) => address),
    );
    const loopback = local.includes("::1") && !local.includes(LOOPBACK) ? "::1" : LOOPBACK;
    throw new ValueError(
      `this host has no network address: for a cluster on this host only, use --advertise-address ${loopback}`,
    );
  }
  if (others.length === 0) return only.address;
  const list = all.map(({ name, address }) => `${address} on ${name}`).join(", ");
  throw new ValueError(
    `this host has several addresses (${list}): choose one with --advertise-address`,
  );
}

/** Rejects with `ValueError`. */
export async function chooseMemberUrls(input: UrlInput): Promise<MemberUrls> {
  const given = (name: string): readonly MemberUrl[] =>
    input.flags.isSet(name) ? input.flags.get(name, "urls") : [];
  const { client, peer } = SIDES;
  const restored = input.restoredUrls.map(parseUrl).filter(isRoutable);
  const hints = [
    ...[peer.advertise, client.advertise, peer.listen].flatMap(given).filter(hasHost),
    ...given(client.listen).filter(isRoutable),
    ...restored,
  ];
  const address = input.address ?? hints[0]?.hostname ?? detectAddress(input.interfaces);
  const choose = async (side: keyof typeof SIDES, chosenPort?: number, fallback?: MemberUrl) => {
    const [listen, advertise] = [given(SIDES[side].listen), given(SIDES[side].advertise)];
    const ports = [...advertise, ...listen]
      .filter((url) => !isSocketUrl(url))
      .map(({ port }) => port);
    if (chosenPort !== undefined && ports.length > 0 && !ports.includes(String(chosenPort))) {
      throw new ValueError(`--${side}-port ${chosenPort} contradicts the ${side} URLs: omit it`);
    }
    const port = String(chosenPort ?? ports[0] ?? fallback?.port ?? SIDES[side].port);
    const host = input.address ?? listen.find(isRoutable)?.hostname ?? address;
    const advertised = advertise.length > 0 ? advertise : [httpsUrl(host, port)];
    const unusable = advertised.find((url) => !hasHost(url) || !(Number(url.port) > 0));
    if (unusable !== undefined) {
      throw new ValueError(
        `cannot advertise ${unusable.text}: use an address and port that others can connect to`,
      );
    }
    return [listen.length > 0 ? listen : await listenUrls(advertised, side), advertised] as const;
  };
  const clients = await choose("client", input.clientPort);
  const peers = await choose("peer", input.peerPort, restored[0]);
  return {
    [client.listen]: clients[0],
    [client.advertise]: clients[1],
    [peer.listen]: peers[0],
    [peer.advertise]: peers[1],
  };
}

const hasHost = (url: MemberUrl): boolean => !isUnspecifiedHost(url.hostname);
const isRoutable = (url: MemberUrl): boolean => hasHost(url) && !isLoopbackHost(url.hostname);

export function httpsUrl(host: string, port: string | number): MemberUrl {
  return parseUrl(`https://${joinHostPort(host, port)}`);
}

/** Clients on the same host can always use the loopback address. */
async function listenUrls(advertised: readonly MemberUrl[], side: string): Promise<MemberUrl[]> {
  const urls: MemberUrl[] = [];
  for (const port of new Set(advertised.map((url) => url.port))) {
    const onPort = advertised.filter((url) => url.port === port);
    const hosts = await Promise.all(onPort.map(({ hostname }) => listenHost(hostname)));
    const wildcard = ["::", "0.0.0.0"].find((host) => hosts.includes(host));
    const all = side === "client" ? [...hosts, await findLoopbackAddress()] : hosts;
    for (const host of wildcard === undefined ? new Set(all) : [wildcard]) {
      urls.push(httpsUrl(host, port));
    }
  }
  return urls;
}

/** A host name needs a wildcard listener, because it may resolve differently on other hosts, or to a router. */
async function listenHost(host: string): Promise<string> {
  if (host === "localhost") return findLoopbackAddress();
  if (isIP(host) !== 0) return host;
  await lookUp(host).catch(() => {
    throw new ValueError(
      `cannot resolve ${host}: add it to DNS, or use an IP address for --advertise-address`,
    );
  });
  return "0.0.0.0";
}

/** Rejects with `ValueError` if the member could not listen on its URLs. */
export async function checkCanListen(urls: MemberUrls): Promise<void> {
  const clientPorts = urls[SIDES.client.listen].map(({ port }) => port);
  for (const [side, { listen }] of Object.entries(SIDES)) {
    for (const { hostname, port, text } of urls[listen].filter((url) => !isSocketUrl(url))) {
      const host = hostname === "localhost" ? await findLoopbackAddress() : hostname || "0.0.0.0";
      if (isIP(host) === 0) throw new ValueError(`--${listen} needs an IP address, not ${host}`);
      if (side === "peer" && clientPorts.includes(port)) {
        throw new ValueError(
          `clients and peers cannot share port ${port}: choose another --peer-port`,
        );
      }
      if (await isPortFree(Number(port), host)) continue;
      throw new ValueError(
        (await isPortFree(0, host))
          ? `cannot listen on ${text}: stop the process that uses the port, or choose another --${side}-port`
          : `${host} is not an address of this host: correct it, or, behind NAT, also give --${listen}`,
      );
    }
  }
}

export async function certificateHosts(
  urls: MemberUrls,
  sans: readonly string[],
): Promise<string[]> {
  const hosts = Object.values(urls)
    .flat()
    .filter(hasHost)
    .map(({ hostname }) => hostname);
  return [...new Set([...hosts, ...sans, await findLoopbackAddress(), "localhost"])];
}
