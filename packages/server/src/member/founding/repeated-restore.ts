/**
 * Keeps apart clusters that were restored from the same data. Their cluster ids are equal, because each member
 * computes the id offline. They differ in their terms, and in the origin id that the first leader commits.
 */
import { formatId, type Member } from "../../membership/member.ts";
import type { StableLog } from "../log/stable-log.ts";
import type { Identity } from "../member-options.ts";
import { decodeRaftRequest } from "../raft-request.ts";
import {
  FOUNDING_TERM,
  type FoundingOptions,
  hasStarted,
  PROBE_TIMEOUT_MS,
  StartError,
} from "./founding.ts";
import { howToReplace } from "./rejoin.ts";

/** 2025-01-01T00:00:00Z. */
const TERM_EPOCH_MS = 1_735_689_600_000;
/** Shorter than any sustained interval between elections, yet terms fit a signed 32-bit integer until 2042. */
const MS_PER_TERM = 250;

/**
 * The lowest term in which a member campaigns. A restored cluster takes its first term from the clock, to get above
 * the terms of earlier restores: clients treat a lower term under the same cluster id as stale, and Raft treats entries
 * with the same index and term as equal.
 */
export function campaignTermMin(log: StableLog, wallMs: number): number {
  return isNewlyRestored(log) ? Math.floor((wallMs - TERM_EPOCH_MS) / MS_PER_TERM) : 0;
}

function isNewlyRestored(log: StableLog): boolean {
  return log.firstIndex() > 1 && log.term(log.lastIndex()) === FOUNDING_TERM;
}

/**
 * Rejects with StartError if a peer has seen this newly restored member run. That peer belongs to an earlier restore,
 * and would win the election with its longer log and undo this one.
 */
export async function refuseEarlierRestore(
  { memberId, clusterId }: Identity,
  log: StableLog,
  members: readonly Member[],
  fetchMembership: FoundingOptions["fetchMembership"],
): Promise<void> {
  if (!isNewlyRestored(log) || log.initialState().hardState.term !== FOUNDING_TERM) return;
  const probe = async (url: string): Promise<void> => {
    const remote = await fetchMembership(url, PROBE_TIMEOUT_MS);
    const self = remote?.members.find(({ id }) => id === memberId);
    if (remote?.clusterId !== clusterId || self === undefined || !hasStarted(self)) return;
    throw new StartError(
      `member ${formatId(memberId)} was restored, but ${url} still runs an earlier restore of the same snapshot: ` +
        `stop and restore all members; to rejoin the running cluster instead, ${howToReplace(self)}`,
    );
  };
  const peers = members.filter(({ id }) => id !== memberId);
  await Promise.all(peers.flatMap(({ peerURLs }) => peerURLs).map(probe));
}

export interface LocalOrigin {
  readonly cluster: { readonly originId: bigint | undefined; readonly version: string | undefined };
  readonly isLeader: boolean;
  readonly log: StableLog;
}

/**
 * True if the messages of a peer with this origin id must be dropped. The handshake cannot decide that for a stream
 * that was opened before this member knew its own origin.
 */
export function isOtherOrigin(originId: bigint, { cluster, isLeader, log }: LocalOrigin): boolean {
  if (cluster.originId !== undefined) return cluster.originId !== originId;
  if (cluster.version !== undefined || !isLeader) return false;
  // A leader has every committed entry of its cluster, including the request whose id is the origin.
  return !log
    .entries(log.firstIndex(), log.lastIndex() + 1, Infinity)
    .filter(({ type, data }) => type === "EntryNormal" && data.length > 0)
    .some(({ data }) => decodeRaftRequest(data).id === originId);
}
