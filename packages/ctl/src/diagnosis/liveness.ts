/**
 * Decides whether a member is alive. A member that this host cannot reach may be healthy, and one that it can reach may be
 * cut off from the cluster, so the evidence is the state of the links that the other members report.
 *
 * Whose links count depends on the decision. A diagnosis must not call a running member dead, so any link suffices
 * (`isPresumedRunning`). A membership change depends on the quorum, so the leader's link decides (`isConnectedToLeader`).
 */
import type { MemberDetails, PeerLink } from "@kvorum/proto";
import { hexId } from "../printers/table-data.ts";
import { type ClusterState, type MemberState, responsiveMembers, valueOf } from "./observations.ts";

/** Returns the best state among the links to the member `id`. A member that is not listed is disconnected. */
function linkState(links: readonly PeerLink[], id: bigint): "up" | "one-way" | "down" {
  const own = links.filter((link) => link.id === hexId(id));
  if (own.some(({ canSend, canReceive }) => canSend && canReceive)) return "up";
  return own.some(({ canSend, canReceive }) => canSend || canReceive) ? "one-way" : "down";
}

/** Returns the other members' links to `member`. Only Kvorum reports them promptly enough. */
export function linksTo({ id }: MemberState, state: ClusterState): readonly PeerLink[] {
  return responsiveMembers(state)
    .flatMap(([{ about }]) => about?.peers ?? [])
    .filter((link) => link.id === hexId(id));
}

export function isHeardByPeers(member: MemberState, state: ClusterState): boolean {
  return linkState(linksTo(member, state), member.id) !== "down";
}

/** Reports whether a member of another cluster runs at the member's address. */
export function isInOtherCluster(member: MemberState, state: ClusterState): boolean {
  const { status } = member;
  if (linksTo(member, state).some((link) => link.errorKind === "otherCluster")) return true;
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

/** False if a member may run etcd, whose report its peers cannot fetch. */
export function canRelayReports(reports: readonly (MemberDetails | undefined)[]): boolean {
  return reports.every((about) => about?.health !== undefined && about.migration === undefined);
}

/** Reports whether a peer is connected to `member`, in a cluster that offers no better evidence. */
export function isKnownOnlyByLinks(member: MemberState, state: ClusterState): boolean {
  return (
    !canRelayReports(responsiveMembers(state).map(([{ about }]) => about)) &&
    isConnected(member, state)
  );
}

/** Unlike `isHeardByPeers`, this needs both directions, and also accepts etcd's metrics. */
export function isConnected({ id }: MemberState, state: ClusterState): boolean {
  const links = responsiveMembers(state).flatMap(([peer]) => valueOf(peer.links) ?? []);
  return linkState(links, id) === "up";
}

/** The view of one member that responded to this host. */
export interface Witness {
  readonly id: bigint;
  /** The leader that the member follows; 0 if it has none. */
  readonly leader: bigint;
  /** Undefined if the member does not expose them. */
  readonly links: readonly PeerLink[] | undefined;
}

/**
 * Returns undefined if the member may be running. Without the leader's links, followers can show that a member runs,
 * but not that it is down, because it may be connected to the leader only.
 */
export function isConnectedToLeader(
  id: bigint,
  leader: bigint,
  witnesses: readonly Witness[],
): boolean | undefined {
  if (id === leader) return true;
  const leaderLinks = witnesses.find((witness) => witness.id === leader)?.links;
  if (leaderLinks !== undefined) {
    const link = linkState(leaderLinks, id);
    return link === "one-way" ? undefined : link === "up";
  }
  const followers = witnesses.filter((witness) => leader !== 0n && witness.leader === leader);
  if (witnesses.some((witness) => witness.id === id)) {
    return followers.some((follower) => follower.id === id) || undefined;
  }
  return followers.some(({ links = [] }) => linkState(links, id) === "up") || undefined;
}
