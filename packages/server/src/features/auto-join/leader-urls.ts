import type { Transport } from "../../member/interfaces.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { WithReachedUrls } from "../../store/membership/reached-urls.ts";

interface LeaderView {
  readonly leaderId: bigint;
  readonly isLeader: boolean;
  readonly core: {
    readonly members: readonly ClusterMember[];
    readonly transport: WithReachedUrls<Transport>;
  };
}

/** Returns the leader's listed URLs, and then those at which it still listens between `member update` and its restart. */
export function listLeaderUrls(
  { leaderId, isLeader, core }: LeaderView,
  localUrls: readonly string[],
): string[] {
  const leader = core.members.find(({ id }) => id === leaderId);
  const actual = isLeader ? localUrls : core.transport.reachedUrl?.(leaderId);
  return [...new Set(leader?.peerURLs.concat(actual ?? []))];
}
