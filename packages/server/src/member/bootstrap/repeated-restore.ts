/**
 * Keeps clusters that were restored from the same data separate. They have the same cluster ID, because each
 * member computes it offline, but differ in their terms and in the origin ID that the first leader commits.
 */
import { getRestoreTerm } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import type { StableLog } from "../log/stable-log.ts";
import type { Identity } from "../member-options.ts";
import { tryDecodeRaftRequest } from "../../store/state/raft-request.ts";
import {
  BOOTSTRAP_TERM,
  type BootstrapOptions,
  hasStarted,
  PROBE_MARGIN_MS,
  type RemoteMembership,
  StartError,
} from "./bootstrap.ts";
import { howToReplace } from "./recovery-hints.ts";

/**
 * Returns the lowest term in which a member may campaign. A restored cluster derives its first term from the
 * clock, so that it exceeds the terms of earlier restores. Clients treat a lower term under the same cluster
 * ID as stale, and Raft assumes that entries with the same index and term are identical.
 */
export function campaignTermMin(log: StableLog, wallMs: number): number {
  return isNewlyRestored(log) ? getRestoreTerm(wallMs) : 0;
}

function isNewlyRestored(log: StableLog): boolean {
  return log.firstIndex() > 1 && log.term(log.lastIndex()) === BOOTSTRAP_TERM;
}

/** True for a restored member that has neither voted nor followed a leader. */
export function isUnusedRestore(log: StableLog): boolean {
  return isNewlyRestored(log) && log.initialState().hardState.term === BOOTSTRAP_TERM;
}

/**
 * Returns this member's record in the peer's cluster, if that cluster has seen it start. If this member has neither
 * voted nor followed a leader since its restore, such a peer belongs to an earlier restore. Its longer log would win
 * the election and undo this restore.
 */
function findSelfInEarlierRestore(
  { memberId, clusterId }: Identity,
  remote: RemoteMembership | undefined,
): ClusterMember | undefined {
  if (remote?.clusterId !== clusterId) return undefined;
  return remote.members.find((member) => member.id === memberId && hasStarted(member));
}

function formatEarlierRestoreError(self: ClusterMember, url: string): string {
  return (
    `member ${formatId(self.id)} was restored, but ${url} still runs an earlier restore of the same snapshot: ` +
    `stop and restore all members; to rejoin the running cluster instead, ${howToReplace(self)}`
  );
}

/** Call only for an unused restore. Rejects with StartError if a peer belongs to an earlier restore. */
export async function checkNoEarlierRestore(
  identity: Identity,
  members: readonly ClusterMember[],
  fetchMembership: BootstrapOptions["fetchMembership"],
): Promise<void> {
  const probe = async (url: string): Promise<void> => {
    const self = findSelfInEarlierRestore(identity, await fetchMembership(url, PROBE_MARGIN_MS));
    if (self !== undefined) throw new StartError(formatEarlierRestoreError(self, url));
  };
  const peers = members.filter(({ id }) => id !== identity.memberId);
  await Promise.all(peers.flatMap(({ peerURLs }) => peerURLs).map(probe));
}

export interface EarlierRestoreFilterOptions {
  readonly identity: Identity;
  /**
   * True if `isUnusedRestore` holds and no leader is known. Both are checked because the log reflects a new term only
   * once that term is durable.
   */
  readonly isUnused: () => boolean;
  readonly fetchMembership: BootstrapOptions["fetchMembership"];
  readonly log: Pick<Log, "error">;
}

/** Repeats `checkNoEarlierRestore` for peers that start after this member. */
export class EarlierRestoreFilter {
  readonly #options: EarlierRestoreFilterOptions;
  readonly #origins = new Map<bigint, "checking" | "own" | "earlier">();

  constructor(options: EarlierRestoreFilterOptions) {
    this.#options = options;
  }

  /** Returns false if messages from a peer with this origin ID must be dropped. Raft resends them. */
  accepts(originId: bigint, peer: ClusterMember | undefined): boolean {
    const state = this.#origins.get(originId);
    if (state === "earlier") return false;
    // A member added after the restore cannot be checked, because its URL is not known here.
    if (state === "own" || peer === undefined || !this.#options.isUnused()) return true;
    if (state === undefined) void this.#check(originId, peer);
    return false;
  }

  async #check(originId: bigint, { peerURLs }: ClusterMember): Promise<void> {
    const { fetchMembership, identity, isUnused, log } = this.#options;
    this.#origins.set(originId, "checking");
    for (const url of peerURLs) {
      const remote = await fetchMembership(url, PROBE_MARGIN_MS);
      // If this member has followed a leader in the meantime, the peer may know it from the current run.
      if (remote === undefined || !isUnused()) continue;
      const self = findSelfInEarlierRestore(identity, remote);
      this.#origins.set(originId, self === undefined ? "own" : "earlier");
      if (self !== undefined) log.error(formatEarlierRestoreError(self, url));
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
 * Reports whether messages from a peer with this origin ID must be dropped. The handshake cannot check this
 * for a stream that was opened before this member knew its own origin ID.
 */
export function isOtherOrigin(originId: bigint, { cluster, isLeader, log }: LocalOrigin): boolean {
  if (cluster.originId !== undefined) return cluster.originId !== originId;
  if (cluster.version !== undefined || !isLeader) return false;
  // A leader has all of its cluster's committed entries, including the request whose ID is the origin ID.
  return !log
    .entries(log.firstIndex(), log.lastIndex() + 1, Infinity)
    .filter(({ type, data }) => type === "EntryNormal" && data.length > 0)
    .some(({ data }) => tryDecodeRaftRequest(data)?.id === originId);
}
