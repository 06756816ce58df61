/** Infers the state of a member that does not respond from what its peers report. */
import { type MemberDetails, OTHER_CLUSTER_ERROR, type PeerLink } from "@kvorum/proto";
import { hexId } from "../printers/table-data.ts";
import { type ClusterState, type MemberState, responsiveMembers, valueOf } from "./observations.ts";

/** Returns the other members' links to `member`. Only members of 0.3.0 or later report them promptly enough. */
function linksTo({ id }: MemberState, state: ClusterState): readonly PeerLink[] {
  return responsiveMembers(state)
    .flatMap(([{ about }]) => about?.peers ?? [])
    .filter((link) => link.id === hexId(id));
}

export type LinkError = Pick<PeerLink, "error" | "errorKind">;

/** Release 0.3.0 reports a link's error only as text. */
export function linkErrorKind({ error = "", errorKind }: LinkError): PeerLink["errorKind"] {
  if (errorKind !== undefined) return errorKind;
  if (error === OTHER_CLUSTER_ERROR) return "otherCluster";
  return /certificate|TLS|SSL/i.test(error) ? "tls" : undefined;
}

export function isHeardByPeers(member: MemberState, state: ClusterState): boolean {
  return linksTo(member, state).some(({ canSend, canReceive }) => canSend || canReceive);
}

/** Reports whether a member of another cluster runs at the member's address. */
export function isInOtherCluster(member: MemberState, state: ClusterState): boolean {
  const { status } = member;
  if (linksTo(member, state).some((link) => linkErrorKind(link) === "otherCluster")) return true;
  return "missing" in status && status.kind === "otherCluster" && !isHeardByPeers(member, state);
}

/** Reports whether there is no evidence that the member is down. */
export function isPresumedRunning(member: MemberState, state: ClusterState): boolean {
  const { status } = member;
  if ("value" in status || isHeardByPeers(member, state)) return true;
  // It took part in a TLS handshake or rejected a request, so only certificates or credentials are at fault.
  if (status.advice !== undefined) return true;
  return status.kind === "otherMember" && linksTo(member, state).length === 0;
}

/** False if a member may run etcd or a release before 0.4.0, whose report its peers cannot fetch. */
export function canRelayReports(reports: readonly (MemberDetails | undefined)[]): boolean {
  return reports.every(
    (about) =>
      about?.health !== undefined &&
      about.migration === undefined &&
      !/^0\.[0-3]\./.test(about.clusterVersion),
  );
}

/** Reports whether a peer is connected to `member`, in a cluster that is too old to offer better evidence. */
export function isKnownOnlyByLinks(member: MemberState, state: ClusterState): boolean {
  return (
    !canRelayReports(responsiveMembers(state).map(([{ about }]) => about)) &&
    isConnected(member, state)
  );
}

/** Unlike `isHeardByPeers`, this needs both directions, and also accepts etcd's metrics. */
export function isConnected({ id }: MemberState, state: ClusterState): boolean {
  return responsiveMembers(state)
    .flatMap(([{ links }]) => valueOf(links) ?? [])
    .some((link) => link.id === hexId(id) && link.canSend && link.canReceive);
}
