/** Compares a member's view of its cluster with that of its peers, and with its own settings. */
import { isIP } from "node:net";
import { areSameUrls } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import { isSecureUrl, type MemberUrl, parseUrl } from "../../base/lib/member-url.ts";
import type { RemoteMembership } from "../../member/bootstrap/bootstrap.ts";
import type { Identity } from "../../member/member-options.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { type Finding, obstacle, ok, warning } from "./context.ts";
import type { Observation } from "./observe.ts";
import { describeFailure, labelPeer, type PeerState } from "./peer-state.ts";
import type { StartPlan } from "./plan.ts";
import { overlaps } from "./overlaps.ts";

export function getIdentity(plan: StartPlan): Identity | undefined {
  if (plan.kind === "convert") return plan.member.identity;
  return "identity" in plan ? plan.identity : "state" in plan ? plan.state : undefined;
}

function formatMembers(members: readonly ClusterMember[]): string {
  return members
    .map(({ id, isLearner }) => formatId(id) + (isLearner ? " (learner)" : ""))
    .sort()
    .join(", ");
}

/** `mayLag` means that etcd was stopped on all members, wherever each was in the log. */
export function verifyPeers(
  plan: StartPlan,
  { peers, members }: Observation,
  isAutoJoin = false,
  mayLag = false,
): Finding[] {
  const identity = getIdentity(plan);
  const verifyPeer = (peer: PeerState): Finding[] => {
    const label = labelPeer(peer);
    // Flags often list members that are long gone. Such a peer matters only if it counts this member as its own.
    const isClaiming =
      peer.kind === "responding" &&
      peer.cluster.clusterId === identity?.clusterId &&
      peer.cluster.members.some(({ id }) => id === identity.memberId);
    if (peer.id === undefined && members?.length && !isClaiming) return [];
    if (peer.kind === "absent") return [warning(`${label} was not checked: ${peer.reason}`)];
    const isOwnCluster =
      peer.kind === "responding" && peer.cluster.clusterId === identity?.clusterId;
    if (isAutoJoin && isOwnCluster && !isClaiming) {
      const outcome =
        "a start discards its data and joins again, provided that the cluster holds its history";
      return [warning(`${label} does not list this member: if it was removed, ${outcome}`)];
    }
    if (peer.kind === "responding") return [compare(plan, members, peer.cluster, label, mayLag)];
    return [(plan.kind === "force-new-cluster" ? warning : obstacle)(describeFailure(peer))];
  };
  return peers.flatMap((peer) =>
    verifyPeer(peer).map((finding) => ({ ...finding, facts: { peerUrls: peer.peerURLs } })),
  );
}

function compare(
  plan: StartPlan,
  members: readonly ClusterMember[] | undefined,
  remote: RemoteMembership,
  label: string,
  mayLag: boolean,
): Finding {
  const identity = getIdentity(plan);
  if (identity !== undefined && remote.clusterId !== identity.clusterId) {
    return obstacle(
      `${label} belongs to cluster ${formatId(remote.clusterId)}, and this member to ${formatId(identity.clusterId)}: ` +
        "check --data-dir and the --initial-cluster flags on both, and keep both directories",
    );
  }
  // A member that has just joined has no list yet.
  if (!members?.length || remote.members.length === 0) return ok(`${label} responds`);
  if (!remote.members.some(({ id }) => id === identity?.memberId)) {
    return obstacle(
      `${label} does not list this member: if "kvorumctl member list" confirms its removal, ` +
        "move its data directory aside and add it as a new member",
    );
  }
  if (plan.kind === "convert" && remote.speaksEtcd !== true) {
    return obstacle(
      `${label} has finalized the migration, so this directory of etcd is an outdated copy: ` +
        'set --data-dir to the converted one, or run "kvorumctl member replace"',
    );
  }
  const [own, theirs] = [formatMembers(members), formatMembers(remote.members)];
  if (own === theirs) return ok(`${label} agrees on the members`);
  const text = `${label} lists the members ${theirs}, but this member has ${own}`;
  return plan.kind === "convert" && !mayLag
    ? obstacle(`${text}: run etcd here until all members list the same, then convert it`)
    : warning(`${text}; one of them has yet to catch up`);
}

/** Finds flags that were lost or mistyped, by comparing them with the member's entry in the member list. */
export function verifySettings(
  { flags, name }: Config,
  self: ClusterMember,
  { directory, members = [] }: Observation,
): Finding[] {
  const findings: Finding[] = [];
  if (self.name !== "" && self.name !== name) {
    findings.push(warning(`--name would rename this member from ${self.name} to ${name}`));
  }
  const clientUrls = flags["advertise-client-urls"].map(({ text }) => text);
  if (self.clientURLs.length > 0 && !areSameUrls(self.clientURLs, clientUrls)) {
    const change = `from ${self.clientURLs.join(",")} to ${clientUrls.join(",")}`;
    findings.push(warning(`--advertise-client-urls would change ${change}`));
  }
  // A proxy may listen at a URL, so a missing listener counts only if the running member has it.
  const isLost = (url: MemberUrl, listeners: readonly MemberUrl[]): boolean => {
    const held = directory.user?.listeners?.filter((address) => overlaps(address, url)) ?? [];
    const kept = listeners.filter(
      (one) => overlaps(one, url) && (held.length === 0 || held.some((old) => overlaps(old, one))),
    );
    if (kept.length === 0) return held.length > 0;
    // A name may belong to a proxy that terminates TLS.
    return (
      isIP(url.hostname) !== 0 &&
      !kept.some((listener) => isSecureUrl(listener) === isSecureUrl(url))
    );
  };
  for (const [side, urls] of [
    ["peer", members.length > 1 ? self.peerURLs : []],
    ["client", clientUrls],
  ] as const) {
    const flag = `listen-${side}-urls` as const;
    if (urls.length === 0) continue;
    const parsed = urls.map(parseUrl);
    const text = `${side}s dial this member at ${urls.join(",")}: add that to --${flag}`;
    if (directory.user !== undefined && parsed.every((url) => isLost(url, flags[flag]))) {
      findings.push(obstacle(text));
    } else if (
      !parsed.some((url) =>
        flags[flag].some((one) => overlaps(one, url) && one.scheme === url.scheme),
      )
    ) {
      findings.push(warning(`${text}, unless a proxy forwards it`));
    }
  }
  return findings;
}
