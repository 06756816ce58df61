/** Derives the endpoints of a context from its cluster's member list. */
import { parseEndpoint } from "@kvorum/client";
import type { Member } from "@kvorum/proto";
import { isLocal, normalizeAddress } from "./address.ts";

export interface Listing {
  readonly members: readonly Member[];
  /** The endpoint that returned the list, and the member behind it. */
  readonly endpoint: string;
  readonly memberId: bigint;
}

export interface Learner {
  /** The endpoints that the user gave the context. */
  readonly given: readonly string[];
  readonly hasTls: boolean;
  /** True if an earlier list has shown that they are members' own URLs. */
  readonly hasLearned: boolean;
}

/** Returns undefined if the context stays as given, and an empty list if no member has a URL that it can use. */
export function learnEndpoints(
  { given, hasTls, hasLearned }: Learner,
  { members, endpoint, memberId }: Listing,
): string[] | undefined {
  const isSecure = (url: string): boolean => parseEndpoint(url, hasTls).isSecure;
  const isSame = (a: string, b: string): boolean =>
    normalizeAddress(a) === normalizeAddress(b) && isSecure(a) === isSecure(b);
  const advertisers = (url: string): Member[] =>
    members.filter(({ clientURLs }) => clientURLs.some((other) => isSame(url, other)));
  const ownerOf = (url: string): Member | undefined => {
    const [member, another] = advertisers(url);
    // A URL of several members is a load balancer, or the default on each of their hosts.
    if (member === undefined || another !== undefined) return undefined;
    if (url === endpoint && member.ID !== memberId) return undefined;
    // A member with a remote peer URL may run on another host, from where only a tunnel leads to its loopback URL.
    const isReachable = !isLocal(url) || (given.some(isLocal) && member.peerURLs.every(isLocal));
    return isReachable ? member : undefined;
  };
  const isVoter = (url: string): boolean => ownerOf(url)?.isLearner === false;
  if (!hasLearned && !(given.every((url) => ownerOf(url)) && given.some(isVoter))) return undefined;
  if (given.some((url) => advertisers(url).length > 1)) return undefined;

  const isUsable = (url: string): boolean =>
    isSecure(url) ? hasTls || given.some(isSecure) : !given.some(isSecure);
  // An address keeps working when its member starts to advertise another, which this host may be unable to reach.
  const responds = (url: string): boolean =>
    url === endpoint && members.some(({ ID }) => ID === memberId);
  const kept = given.filter((url) => ownerOf(url) !== undefined || responds(url));
  const others = members
    .flatMap(({ clientURLs }) => clientURLs)
    .filter((url) => isVoter(url) && isUsable(url) && !kept.some((own) => isSame(own, url)));
  // The first endpoint takes the calls, so one that is known to work precedes those that may be unreachable.
  return [...new Set([...kept, ...others.filter(responds), ...others])];
}
