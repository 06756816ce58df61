/** The state of a cluster as recorded in one surviving member's data directory. */
import { shellQuote } from "@kvorum/proto/text";
import { InvariantError } from "../../../base/lib/assert.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { ValueError } from "../../../base/lib/value-error.ts";
import { reconcileLog } from "../../../member/continue-log.ts";
import {
  committedMembers,
  entriesAfter,
  latestMembers,
  removedBy,
  uncommittedEntries,
} from "../../../member/log/logged-members.ts";
import type { LogHash } from "../../../store/state/log-hash.ts";
import { getMemberName } from "../../../store/state/member-names.ts";
import { readSourceCluster, type SourceCluster } from "../../../store/state/source-cluster.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { howToSalvage } from "../../../member/bootstrap/recovery-hints.ts";
import { findRecordedArchive, readArchiveFlag, type RecordedArchive } from "../recorded-archive.ts";
import { cutLog, type EntrySummary, findUndecodable, summarizeEntry } from "../dropped-entries.ts";
import { readFence } from "../../../member/bootstrap/fence.ts";
import { readRescueRecord } from "../rescue-record.ts";
import type { LogPosition, StableLog } from "../../../member/log/stable-log.ts";
import { readAutoJoinRecord } from "../auto-join-record.ts";
import { revokeInvitations } from "../revoke-invitations.ts";
import { formatId, type ClusterMember } from "../../../store/membership/member.ts";
import { ReachedUrls } from "../../../store/membership/reached-urls.ts";
import { excludes } from "../../../store/membership/rescue.ts";
import { EngineError } from "../../../store/storage/engine.ts";
import { WalError } from "../../../consensus/wal/errors.ts";
import type { WalMetadata } from "../../../consensus/wal/segment-header.ts";
import { type LogDamage, readStoppedLog } from "./stopped-log.ts";
import {
  type DataLocation,
  type OpenedDirectory,
  type RescueDeps,
  withDirectory,
} from "../../../store/state/opened-directory.ts";

export interface Survivor extends DataLocation {
  readonly self: ClusterMember;
  readonly clusterId: bigint;
  /** Distinguishes clusters that were bootstrapped one after another from the same members. */
  readonly originId: bigint | undefined;
  /**
   * The members of its cluster. If a membership change may be uncommitted, this includes both the old and the
   * new members.
   */
  readonly members: readonly ClusterMember[];
  readonly reached?: ReachedUrls;
  /** The cluster that this one was restored from. */
  readonly source?: SourceCluster | undefined;
  /** Also returns the name of a member that has not started. */
  readonly getName: (member: ClusterMember) => string;
  /** Reports whether, according to this survivor's data, the cluster has removed the given member. */
  readonly hasRemoved: (id: bigint) => boolean;
  /** Reports whether a rescue that this survivor descends from excluded the given member. */
  readonly hasExcluded: (id: bigint) => boolean;
  /** The members whose removal is in its log, but not known to be committed. */
  readonly leaving: readonly bigint[];
  /** Identifies the applied history, if it is known. `compareStamp` compares another member's with it. */
  readonly stamp: string | undefined;
  readonly compareStamp: LogHash["compare"];
  readonly archive: RecordedArchive;
  /** True if it is a single member without a timeline, or whose rescue will end the timeline when it is applied. */
  readonly hasLeftArchive: boolean;
  /** True if a rescue would revoke invitations. */
  readonly hasInvitations: boolean;
  readonly log: Pick<StableLog, "entries" | "firstIndex" | "lastIndex" | "initialState">;
  /** The entries that the operator has asked to drop. Only `lastEntry` takes them into account. */
  readonly dropped?: readonly EntrySummary[] | undefined;
  /** Set if the log is damaged, and the operator has asked to keep its readable part. */
  readonly logDamage?: LogDamage | undefined;
  /** The last entry of its log. */
  readonly lastEntry: LogPosition;
  /** The index of the last applied entry, which `revision` corresponds to. */
  readonly appliedIndex: number;
  readonly revision: number;
  /** The time of that revision, in ms since the Unix epoch. Release 0.1.0 did not record it. */
  readonly writtenMs: number | undefined;
  /** Set if an earlier rescue excluded this member. Describes which member was rescued, and when. */
  readonly fenceReason: string | undefined;
  /** True if it last ran with `--auto-join`. Release 0.4.0 did not record that. */
  readonly hasAutoJoin?: boolean;
}

interface SurvivingLog extends WalMetadata, Pick<Survivor, "lastEntry" | "dropped" | "logDamage"> {
  readonly stableLog: StableLog;
}

/** A corrupt directory that no member can start from. */
export interface CorruptDirectory {
  readonly dataDir: string;
  /** The error message, which names the corrupt file. */
  readonly reason: string;
}

/**
 * Reads everything that startup would need, without writing. A corrupt directory is returned as a result, not
 * thrown. Rejects if the directory is in use, is not a member's, is not readable by this user, or would keep an entry that
 * cannot be decoded. `dropFrom` is the index of the first entry to leave out.
 */
export async function readSurvivor(
  deps: RescueDeps,
  location: DataLocation,
  dropFrom?: number,
): Promise<Survivor | CorruptDirectory> {
  try {
    return await withDirectory(deps, location, (opened) =>
      buildSurvivor(deps, location, opened, dropFrom),
    );
  } catch (error) {
    if (isLocked(error))
      throw new ValueError(`${error.message}: stop its member first`, { cause: error });
    if (!isCorruption(error)) throw error;
    return { dataDir: location.dataDir, reason: toError(error).message };
  }
}

async function readLog(
  { env }: RescueDeps,
  location: DataLocation,
  opened: OpenedDirectory,
  dropFrom: number | undefined,
): Promise<SurvivingLog> {
  const { content, damage } = await readStoppedLog(env.fs, location, opened);
  const [{ dataDir }, { applied }] = [location, opened.state];
  if (damage !== undefined && (!damage.hasIdentity || (dropFrom ?? Infinity) > damage.firstLost)) {
    const rescue = `cluster rescue --drop-from ${damage.firstLost} ${shellQuote(dataDir)}`;
    const remedy = howToSalvage(location, damage.hasIdentity ? rescue : undefined);
    throw new StartError(`${damage.reason}; ${remedy}`);
  }
  if (dropFrom !== undefined && dropFrom <= applied.index) {
    throw new ValueError(
      `${dataDir} has applied entry ${dropFrom}, so nothing needs to be dropped: ` +
        "check the index, or rescue that directory alone without --drop-from",
    );
  }
  const whole = reconcileLog(content, applied).stableLog;
  const index = whole.lastIndex();
  const stableLog =
    dropFrom === undefined ? whole : reconcileLog(cutLog(content, dropFrom), applied).stableLog;
  const bad = findUndecodable(entriesAfter(stableLog, applied.index));
  if (bad !== undefined) {
    throw new ValueError(
      `log entry ${bad.index} in ${dataDir} cannot be decoded: ${bad.error}; to keep everything before it, ` +
        `run "kvorumctl cluster rescue --drop-from ${bad.index}" with all data directories`,
    );
  }
  const dropped =
    dropFrom === undefined || dropFrom === damage?.firstLost
      ? undefined
      : entriesAfter(whole, stableLog.lastIndex()).map(summarizeEntry);
  return {
    ...content.metadata,
    stableLog,
    lastEntry: { index, term: whole.term(index) },
    dropped,
    logDamage: damage,
  };
}

async function buildSurvivor(
  deps: RescueDeps,
  location: DataLocation,
  opened: OpenedDirectory,
  dropFrom: number | undefined,
): Promise<Survivor> {
  const [{ env }, { state }] = [deps, opened];
  const { applied, cluster, revisionMeta, logHash } = state;
  const { nodeId, clusterId, stableLog, lastEntry, dropped, logDamage } = await readLog(
    deps,
    location,
    opened,
    dropFrom,
  );
  const latest = latestMembers(state, stableLog, nodeId);
  const committed = committedMembers(state, stableLog);
  const self = latest.get(nodeId);
  if (self === undefined) {
    const problem =
      lastEntry.index === 0 ? "has received no data yet" : "was removed from its cluster";
    throw new StartError(`member ${formatId(nodeId)} ${problem}`);
  }
  const flagUrl = await readArchiveFlag(env.fs, location.dataDir);
  const { rescues } = await readRescueRecord(env.fs, location.dataDir);
  const members = [...new Map([...committed, ...latest]).values()];
  const unapplied = entriesAfter(stableLog, applied.index);
  const archive = findRecordedArchive(state, unapplied, flagUrl);
  const isRescuePending = rescues.some(({ excluded }) =>
    excluded.some(({ id }) => cluster.member(BigInt(`0x${id}`)) !== undefined),
  );
  return {
    ...location,
    self,
    clusterId,
    source: readSourceCluster(state.backend),
    originId: cluster.originId,
    members,
    reached: await ReachedUrls.read(env, location.dataDir),
    getName: (member) => getMemberName(state.invitations, member),
    hasRemoved: (id) =>
      cluster.isRemoved(id) || (cluster.member(id) !== undefined && !committed.has(id)),
    hasExcluded: (id) => rescues.some((rescue) => excludes(rescue, formatId(id))),
    leaving: uncommittedEntries(stableLog).flatMap((entry) => removedBy(entry) ?? []),
    stamp: logHash.stamp,
    compareStamp: (stamp) => logHash.compare(stamp),
    archive,
    hasLeftArchive: members.length === 1 && (isRescuePending || archive.timeline === ""),
    hasInvitations: revokeInvitations(state, unapplied, nodeId).length > 0,
    log: stableLog,
    lastEntry,
    dropped,
    logDamage,
    appliedIndex: applied.index,
    revision: state.store.currentRevision,
    writtenMs: revisionMeta.lastWriteMs,
    hasAutoJoin: (await readAutoJoinRecord(env.fs, location.dataDir)) !== undefined,
    fenceReason: await readFence(env.fs, location.dataDir),
  };
}

export function isLocked(error: unknown): error is EngineError {
  return error instanceof EngineError && error.code === "engine/locked";
}

function isCorruption(error: unknown): boolean {
  return [CorruptionError, EngineError, InvariantError, StartError, WalError].some(
    (kind) => error instanceof kind,
  );
}
