/** Compares a member's view of its cluster with that of its peers, and with its own settings. */
import { areSameUrls } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import { isSecureUrl, type MemberUrl, parseUrl } from "../../lib/member-url.ts";
import type { RemoteMembership } from "../../member/bootstrap/bootstrap.ts";
import type { Identity } from "../../member/member-options.ts";
import { formatId, type Member } from "../../membership/member.ts";
import { type Finding, obstacle, ok, warning } from "./context.ts";
import type { Observation } from "./observe.ts";
import { describeFailure, labelPeer } from "./peer-state.ts";
import type { StartPlan } from "./plan.ts";

export function getIdentity(plan: StartPlan): Identity | undefined {
  if (plan.kind === "convert") return plan.member.identity;
  return "identity" in plan ? plan.identity : "state" in plan ? plan.state : undefined;
}

function formatMembers(members: readonly Member[]): string {
  return members
    .map(({ id, isLearner }) => formatId(id) + (isLearner ? " (learner)" : ""))
    .sort()
    .join(", ");
}

export function verifyPeers(plan: StartPlan, { peers, members }: Observation): Finding[] {
  const identity = getIdentity(plan);
  return peers.flatMap((peer): Finding[] => {
    const label = labelPeer(peer);
    // Flags often list members that are long gone. Such a peer matters only if it counts this member as its own.
    const isClaiming =
      peer.kind === "responding" &&
      peer.cluster.clusterId === identity?.clusterId &&
      peer.cluster.members.some(({ id }) => id === identity.memberId);
    if (peer.id === undefined && members?.length && !isClaiming) return [];
    if (peer.kind === "absent") return [warning(`${label} was not checked: ${peer.reason}`)];
    if (peer.kind === "responding") return [compare(plan, members, peer.cluster, label)];
    return [(plan.kind === "force-new-cluster" ? warning : obstacle)(describeFailure(peer))];
  });
}

function compare(
  plan: StartPlan,
  members: readonly Member[] | undefined,
  remote: RemoteMembership,
  label: string,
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
  return plan.kind === "convert"
    ? obstacle(`${text}: run etcd here until all members list the same, then convert it`)
    : warning(`${text}; one of them has yet to catch up`);
}

/** Finds flags that were lost or mistyped, by comparing them with the member's entry in the member list. */
export function verifySettings(
  { flags, name }: Config,
  self: Member,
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
  // A proxy may listen at the member's URL, so a missing port counts only if the running member has it.
  const isLost = (url: MemberUrl): boolean => {
    const atPort = flags["listen-peer-urls"].filter(({ port }) => port === url.port);
    if (atPort.length === 0) return directory.user?.ports?.includes(Number(url.port)) === true;
    return !atPort.some((listener) => isSecureUrl(listener) === isSecureUrl(url));
  };
  if (members.length > 1 && self.peerURLs.map(parseUrl).every(isLost)) {
    const urls = self.peerURLs.join(",");
    findings.push(obstacle(`peers dial this member at ${urls}: add that to --listen-peer-urls`));
  }
  return findings;
}
