/** Decides which hosts a member's next certificate is valid for. */
import type { X509Certificate } from "node:crypto";
import { isUnspecifiedHost } from "@kvorum/proto";
import { isClientPortOnly } from "../../base/lib/certificate-purpose.ts";
import { parseUrl } from "../../base/lib/member-url.ts";
import {
  getSubjectAltNames,
  isValidFor,
  toCertificateHost,
} from "../../transport/tls/certificate-names.ts";
import type { SigningCa } from "../../transport/tls/signing-ca.ts";
import type { MemberReport, PkiCluster, PkiMember } from "./peer-protocol.ts";

interface HostsContext {
  readonly member: PkiMember;
  readonly report: Pick<MemberReport, "hosts" | "formerHosts">;
  readonly cluster: Pick<PkiCluster, "members" | "plannedUrls">;
}

/** The cluster's shared names, and the former ones. */
export interface NameLists {
  readonly shared: readonly string[];
  readonly removed: readonly string[];
}

/** Members serve clients on their own host under these names. */
export const LOCAL_HOSTS: readonly string[] = ["localhost", "127.0.0.1", "::1"];

const withoutDot = (host: string): string => host.replace(/\.$/, "");

export function listHosts(leaf: X509Certificate): string[] {
  const { addresses, dnsNames } = getSubjectAltNames(leaf);
  return [...addresses, ...dnsNames].map(toCertificateHost);
}

export function getPeerHosts(
  { id, peerURLs }: PkiMember,
  cluster: Pick<PkiCluster, "plannedUrls">,
): string[] {
  return [...peerURLs, ...cluster.plannedUrls(id)].map((url) =>
    toCertificateHost(parseUrl(url).hostname),
  );
}

/** Returns the hosts for the peer port. A member may advertise a shared name to clients, but it is not its own. */
export function withoutSharedNames(
  hosts: readonly string[],
  shared: readonly string[],
  peerHosts: readonly string[],
): string[] {
  const foreign = shared.filter((name) => !peerHosts.includes(name) && !LOCAL_HOSTS.includes(name));
  return hosts.filter((host) => !foreign.includes(toCertificateHost(host)));
}

/** Returns the hosts for the client port. A name that the CA forbids is left out, so that it holds up no renewal. */
export async function withSharedNames(
  hosts: readonly string[],
  { shared, removed }: NameLists,
  { ca, advertised }: { readonly ca: SigningCa; readonly advertised: readonly string[] },
): Promise<string[]> {
  const own = [...advertised.map(toCertificateHost), ...LOCAL_HOSTS];
  const kept = hosts
    .map(toCertificateHost)
    .filter((host) => own.includes(host) || !removed.includes(host));
  const violations = await Promise.all(shared.map((name) => ca.findViolation({ hosts: [name] })));
  return [...new Set([...kept, ...shared.filter((_, index) => violations[index] === undefined)])];
}

/**
 * Keeps the hosts of `leaf` that the member has not left, and adds those that it advertises. The peer port identifies a
 * member by its host, so only an operator can give it another member's: in the member list, or by a move.
 */
export function chooseHosts(
  leaf: X509Certificate,
  { member, report, cluster }: HostsContext,
): { readonly hosts: readonly string[]; readonly isChanged: boolean } {
  const own = getPeerHosts(member, cluster);
  // Verification ignores a final dot, so that spelling would also pass for the other member.
  const taken = cluster.members().flatMap((other) => getPeerHosts(other, cluster).map(withoutDot));
  const advertised = report.hosts.map(toCertificateHost).filter((host) => !isUnspecifiedHost(host));
  const added = advertised
    .filter(
      (host) => own.includes(host) || !(taken.includes(withoutDot(host)) || /^\.|\*/.test(host)),
    )
    // A shared wildcard may be removed, so it does not stand in for the member's own host.
    .filter(
      (host) => !(isClientPortOnly(leaf) ? listHosts(leaf).includes(host) : isValidFor(leaf, host)),
    );
  const left = (report.formerHosts ?? []).filter((host) => !advertised.includes(host));
  const { addresses, dnsNames } = getSubjectAltNames(leaf);
  const present = [...addresses, ...dnsNames];
  // Without any host, a certificate would be accepted from every address.
  const hasArrived = advertised.every((host) => added.includes(host) || isValidFor(leaf, host));
  const mayDrop = hasArrived && advertised.length > 0;
  const kept = present.filter((host) => !mayDrop || !left.includes(host.toLowerCase()));
  return {
    hosts: [...kept, ...added],
    isChanged: added.length > 0 || kept.length < present.length,
  };
}
