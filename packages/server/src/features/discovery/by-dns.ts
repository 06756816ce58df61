/**
 * Discovers the initial members of a cluster from a domain's SRV records: `_etcd-server-ssl._tcp` for TLS and
 * `_etcd-server._tcp` for plaintext. Each record is one member, and its target is that member's peer URL. A
 * member identifies its own record by the address that it advertises.
 *
 * The initial members have no names, because each knows only its own and all must start with the same log.
 */
import { lookUpService, type ServiceAddress } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import { lookUpOne } from "@kvorum/proto/net";
import type { DnsDiscovery } from "../../config/discovery-settings.ts";
import type { Log } from "../../base/env/env.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { InitialMember } from "../../base/lib/initial-cluster.ts";
import { type MemberUrl, parseUrl } from "../../base/lib/member-url.ts";
import { type InitialCluster, DiscoveryError } from "../../member/bootstrap/bootstrap.ts";

export interface Resolver {
  /** Returns the addresses of `_service._tcp.domain`. */
  readonly service: (service: string, domain: string) => Promise<readonly ServiceAddress[]>;
  /** Rejects when the host has no address. */
  readonly address: (host: string) => Promise<string>;
}

const RESOLVER: Resolver = { service: lookUpService, address: lookUpOne };

const SERVICES = [
  ["https", "etcd-server-ssl"],
  ["http", "etcd-server"],
] as const;

export interface AdvertisedMember {
  readonly name: string;
  readonly peerUrls: readonly MemberUrl[];
}

/** Rejects with DiscoveryError. */
export async function discoverByDns(
  settings: DnsDiscovery,
  { name, peerUrls }: AdvertisedMember,
  log: Log,
  resolver: Resolver = RESOLVER,
): Promise<InitialCluster> {
  const [advertised, ...extraUrls] = peerUrls;
  if (advertised === undefined || extraUrls.length > 0) {
    throw new DiscoveryError(
      "with --discovery-srv, --initial-advertise-peer-urls must have exactly one URL, because each member has one SRV record",
    );
  }
  const urls = await lookUpPeerUrls(settings, log, resolver);
  const localAddress = await resolveAddress(advertised, resolver).catch((cause: unknown) => {
    throw setupError(toError(cause).message, cause);
  });
  // A host that does not resolve yet cannot be this one, so it belongs to another member.
  const addresses = await Promise.all(
    urls.map((url) => resolveAddress(url, resolver).catch(() => undefined)),
  );
  const [localUrl, ...duplicates] = urls.filter(
    (_, position) => addresses[position] === localAddress,
  );
  if (localUrl === undefined) {
    throw setupError(`cannot find local etcd member ${quote(name)} in SRV records`);
  }
  if (duplicates.length > 0 || localUrl.scheme !== advertised.scheme) {
    const found = [localUrl, ...duplicates].map((url) => url.text).join(", ");
    throw setupError(`SRV records have ${found} for the expected peer ${advertised.text}`);
  }
  const members = urls.map(({ text }): InitialMember => ({ name: "", peerURLs: [text] }));
  return { members, local: members[urls.indexOf(localUrl)]! };
}

function setupError(reason: string, cause?: unknown): DiscoveryError {
  return new DiscoveryError(`error setting up initial cluster: ${reason}`, { cause });
}

/** Returns the URLs from the records of both services. One of the two may have no records. */
async function lookUpPeerUrls(
  { domain, serviceName }: DnsDiscovery,
  log: Log,
  resolver: Resolver,
): Promise<readonly MemberUrl[]> {
  const urls: MemberUrl[] = [];
  const failures: string[] = [];
  for (const [scheme, baseName] of SERVICES) {
    const service = serviceName === "" ? baseName : `${baseName}-${serviceName}`;
    try {
      const found = await resolver.service(service, domain);
      urls.push(...found.map(({ host, port }) => parseUrl(`${scheme}://${host}:${port}`)));
    } catch (error) {
      failures.push(`error querying DNS SRV records for _${service} ${toError(error).message}`);
    }
  }
  const found = urls.map((url) => url.text);
  log.info("got bootstrap from DNS for etcd-server", { "discovery-srv": domain, found, failures });
  if (urls.length === 0) throw setupError(failures.join("\n"));
  return urls;
}

/** Returns the IP address and port that a URL resolves to. */
async function resolveAddress({ hostname, port }: MemberUrl, resolver: Resolver): Promise<string> {
  return `${await resolver.address(hostname)} ${port}`;
}
