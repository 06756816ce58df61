/**
 * Keeps apart clusters that were restored from the same data. Their cluster ids are equal, because each member
 * computes the id offline. They differ in their terms, and in the origin id that the first leader commits.
 */
import type { Log } from "../../env/env.ts";
import { formatId, type Member } from "../../membership/member.ts";
import type { StableLog } from "../log/stable-log.ts";
import type { Identity } from "../member-options.ts";
import { decodeRaftRequest } from "../raft-request.ts";
import {
  FOUNDING_TERM,
  type FoundingOptions,
  hasStarted,
  PROBE_TIMEOUT_MS,
  type RemoteMembership,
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

/** True for a restored member that has neither voted nor followed a leader. */
export function isUnusedRestore(log: StableLog): boolean {
  return isNewlyRestored(log) && log.initialState().hardState.term === FOUNDING_TERM;
}

/**
 * This member in the peer's cluster, if that has seen it run. For an unused restore, such a peer belongs to an earlier
 * restore: it would win the election with its longer log, and undo this one.
 */
function earlierSelf(
  { memberId, clusterId }: Identity,
  remote: RemoteMembership | undefined,
): Member | undefined {
  if (remote?.clusterId !== clusterId) return undefined;
  return remote.members.find((member) => member.id === memberId && hasStarted(member));
}

function earlierRestoreText(self: Member, url: string): string {
  return (
    `member ${formatId(self.id)} was restored, but ${url} still runs an earlier restore of the same snapshot: ` +
    `stop and restore all members; to rejoin the running cluster instead, ${howToReplace(self)}`
  );
}

/** For an unused restore. Rejects with StartError if a peer belongs to an earlier one. */
export async function refuseEarlierRestore(
  identity: Identity,
  members: readonly Member[],
  fetchMembership: FoundingOptions["fetchMembership"],
): Promise<void> {
  const probe = async (url: string): Promise<void> => {
    const self = earlierSelf(identity, await fetchMembership(url, PROBE_TIMEOUT_MS));
    if (self !== undefined) throw new StartError(earlierRestoreText(self, url));
  };
  const peers = members.filter(({ id }) => id !== identity.memberId);
  await Promise.all(peers.flatMap(({ peerURLs }) => peerURLs).map(probe));
}

export interface EarlierRestoreFilterOptions {
  readonly identity: Identity;
  /** `isUnusedRestore`, and no leader is known: the log shows a new term only once that is durable. */
  readonly isUnused: () => boolean;
  readonly fetchMembership: FoundingOptions["fetchMembership"];
  readonly log: Pick<Log, "error">;
}

/** Repeats the check of `refuseEarlierRestore` for peers that come up after this member. */
export class EarlierRestoreFilter {
  readonly #options: EarlierRestoreFilterOptions;
  readonly #origins = new Map<bigint, "checking" | "own" | "earlier">();

  constructor(options: EarlierRestoreFilterOptions) {
    this.#options = options;
  }

  /** False if the messages of a peer with this origin id must be dropped. Raft sends them again. */
  accepts(originId: bigint, peer: Member | undefined): boolean {
    const state = this.#origins.get(originId);
    if (state === "earlier") return false;
    // A member that was added after the restore cannot be checked, because its URL is unknown here.
    if (state === "own" || peer === undefined || !this.#options.isUnused()) return true;
    if (state === undefined) void this.#check(originId, peer);
    return false;
  }

  async #check(originId: bigint, { peerURLs }: Member): Promise<void> {
    const { fetchMembership, identity, isUnused, log } = this.#options;
    this.#origins.set(originId, "checking");
    for (const url of peerURLs) {
      const remote = await fetchMembership(url, PROBE_TIMEOUT_MS);
      // If this member has followed a leader meanwhile, the peer may have seen this very run.
      if (remote === undefined || !isUnused()) continue;
      const self = earlierSelf(identity, remote);
      this.#origins.set(originId, self === undefined ? "own" : "earlier");
      if (self !== undefined) log.error(earlierRestoreText(self, url));
      return;
    }
    this.#origins.delete(originId);
  }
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
