/**
 * Keeps apart clusters that were restored from the same data. Their cluster ids are equal, because each member
 * computes the id offline. They differ in their terms, and in the origin id that the first leader commits.
 */
import type { StableLog } from "../log/stable-log.ts";
import { decodeRaftRequest } from "../raft-request.ts";
import { FOUNDING_TERM } from "./founding.ts";

const TERM_EPOCH_MS = Date.UTC(2025, 0, 1);
/** Shorter than any sustained interval between elections, yet terms fit a signed 32-bit integer until 2042. */
const MS_PER_TERM = 250;

/**
 * The lowest term in which a member campaigns. A restored cluster takes its first term from the clock, to get above
 * the terms of earlier restores: clients treat a lower term under the same cluster id as stale, and Raft treats entries
 * with the same index and term as equal.
 */
export function campaignTermMin(log: StableLog, wallMs: number): number {
  const isNewlyRestored = log.firstIndex() > 1 && log.term(log.lastIndex()) === FOUNDING_TERM;
  return isNewlyRestored ? Math.floor((wallMs - TERM_EPOCH_MS) / MS_PER_TERM) : 0;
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
