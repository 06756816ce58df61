/** Decides which hosts a member's next certificate is valid for. */
import type { X509Certificate } from "node:crypto";
import { isUnspecifiedHost } from "@kvorum/proto";
import { parseUrl } from "../lib/member-url.ts";
import { getSubjectAltNames, isValidFor, toCertificateHost } from "../tls/certificate-names.ts";
import type { MemberReport, PkiCluster, PkiMember } from "./peer-protocol.ts";

interface HostsContext {
  readonly member: PkiMember;
  readonly report: Pick<MemberReport, "hosts" | "formerHosts">;
  readonly cluster: Pick<PkiCluster, "members" | "plannedUrls">;
}

/**
 * Keeps the hosts of `leaf` that the member has not left, and adds those that it advertises. The peer port identifies a
 * member by its host, so only an operator can give it another member's: in the member list, or by a move.
 */
export function chooseHosts(
  leaf: X509Certificate,
  { member, report, cluster }: HostsContext,
): { readonly hosts: readonly string[]; readonly isChanged: boolean } {
  const peerHosts = ({ id, peerURLs }: PkiMember): string[] =>
    [...peerURLs, ...cluster.plannedUrls(id)].map((url) =>
      toCertificateHost(parseUrl(url).hostname),
    );
  const own = peerHosts(member);
  const taken = cluster.members().flatMap(peerHosts);
  const advertised = report.hosts.map(toCertificateHost).filter((host) => !isUnspecifiedHost(host));
  const added = advertised
    .filter((host) => own.includes(host) || !(taken.includes(host) || /^\.|\*/.test(host)))
    .filter((host) => !isValidFor(leaf, host));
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
