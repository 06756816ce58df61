/** Tells why a member that has started has no leader. It only advises, because its data may be the last copy. */
import type { Member } from "../../member/member.ts";
import { formatId } from "../../membership/member.ts";
import {
  describeProblems,
  listNames,
  probeListed,
  type ProbeOptions,
  QUORUM_LOSS_HINT,
} from "./probe-member.ts";

/**
 * Resolves to undefined for an ordinary restart, because a wait reason replaces the metrics and the diagnosis that an
 * operator needs after a loss of quorum. Never rejects.
 */
export async function explainNoLeader(
  options: ProbeOptions,
  member: Member,
  isResuming: boolean,
): Promise<string | undefined> {
  const { settings } = options;
  const others = await probeListed(options);
  const own = formatId(member.identity.clusterId);
  const ledBy = others.map(({ response }) =>
    response?.member?.leaderUrls.length ? response.member.clusterId : undefined,
  );
  const foreign = ledBy.includes(own) ? undefined : ledBy.find((id) => id !== undefined);
  // A member without log entries counts as empty at its next start.
  const hasData = member.lastEntry.index > 0;
  if (foreign !== undefined) {
    const names = listNames(others.filter((_other, position) => ledBy[position] === foreign));
    const remedy = hasData ? `empty ${settings.dataDir} and restart` : "restart";
    return `this member belongs to cluster ${own}, but cluster ${foreign} runs on ${names}: to join it, ${remedy} this member`;
  }
  if (isResuming) return undefined;
  const empty = others.filter(({ response }) => response?.empty !== undefined);
  return (
    `waiting for the leader of cluster ${own}, which admitted this member${describeProblems(others)}` +
    (empty.length === 0 ? "" : `; empty: ${listNames(empty)}`) +
    `; ${hasData ? QUORUM_LOSS_HINT : "it has received no data, so restart it if that cluster is lost"}`
  );
}
