/** The settings of a member, and the environment that it runs in. */
import type { PasswordHashing } from "../auth/passwords.ts";
import type { TokenSigner } from "../auth/signed-token-provider.ts";
import type { SnapshotStream } from "../backup/snapshot-stream.ts";
import type { DiskRoom } from "../env/disk-room.ts";
import type { Env } from "../env/env.ts";
import type { VersionName } from "../mvcc/damaged-records.ts";
import type { Entry } from "../raft/messages.ts";
import type { Backend } from "../storage/backend.ts";
import type { StagedStore } from "../storage/store-dir.ts";
import type { FoundingOptions } from "./founding/founding.ts";
import type { PeerHost, Transport } from "./ports.ts";
import type { AutoCompaction } from "../config/auto-compaction.ts";

export interface MemberSettings {
  readonly name: string;
  /** URLs at which clients reach this member; published to the other members. */
  readonly clientURLs: readonly string[];
  /** Milliseconds of one Raft tick, and between heartbeats. */
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly preVote: boolean;
  /** The member with the highest priority leads when all are well. Default 0. */
  readonly leaderPriority?: number;
  readonly strictReconfigCheck: boolean;
  readonly snapshotCount: number;
  readonly catchupEntries: number;
  /** The limit of the Raft log in memory. Default 256 MiB. */
  readonly logBytesMax?: number;
  /** 0: no quota. */
  readonly quotaBytes: number;
  readonly txnOpsMax: number;
  readonly requestBytesMax: number;
  readonly learnersMax: number;
  /** An invited member that has not caught up after this time is removed. Default 0: never. */
  readonly joinTimeoutMs?: number;
  readonly watchProgressIntervalMs: number;
  readonly autoCompaction: AutoCompaction;
  /** Interval between comparisons of the members' data. Default 0: never. */
  readonly corruptionCheckMs?: number;
  /** Interval between comparisons of the hashes that compactions record. Default 0: never. */
  readonly compactionHashCheckMs?: number;
  /** True if the member compares its data with the others' before it takes part. Default false. */
  readonly checksCorruptionAtStart?: boolean;
  /** True if a new leader knows the remaining time of long leases. Default false. */
  readonly leaseCheckpoints?: boolean;
  /** Defragments the store at the start if that frees this many bytes. Default 0: never. */
  readonly defragmentGainBytesMin?: number;
  /** A pause in applying that is longer than this is logged. Default 100. */
  readonly slowApplyMs?: number;
  /** An idle client stays signed in for this long. Default 5 minutes. */
  readonly tokenTtlMs?: number;
  /** True if a client certificate authenticates the user that it names. Default false. */
  readonly usesCertificates?: boolean;
  /** True if this member continues without all others. Default false. */
  readonly forceNewCluster?: boolean;
  /** How long the versions that compactions drop are kept; 0 for not at all. Default a day. */
  readonly historyRetentionMs?: number;
  /** Bytes that they may take. Default 4 GiB. */
  readonly historyBytesMax?: number;
  readonly walDirectory: string;
  /** Default 64 MiB. */
  readonly walSegmentBytes?: number;
  /** Deletions of this many keys or more take many turns. Default 2048. */
  readonly longDeleteKeysMin?: number;
  /** Changes between two images of the key index. Default a million. */
  readonly imageChangesMin?: number;
}

/** The store of one data directory; opening it takes the directory's lock. */
export interface MemberStore {
  readonly backend: Backend;
  /** Contains everything that the member has on disk, except the log if that has a directory of its own. */
  readonly dataDirectory: string;
  /** The directory of the live store. */
  readonly directory: string;
  /** An empty store beside the live one. */
  stageStore(): Promise<StagedStore>;
  /** See `StoreDir`. */
  removeEarlier(isInUse: () => boolean): Promise<string[]>;
  /** Call it when everything that the member needs has been read and is undamaged. Write nothing before. */
  accept(): Promise<void>;
  /**
   * Call it in place of `accept` when the start fails. Closes the store, leaves the data directory
   * unchanged, and returns the error to report.
   */
  refuse(reason: unknown): Promise<Error>;
  close(): Promise<void>;
}

/** Observes the member, for the simulator's checks. */
export interface MemberObserver {
  applied(entry: Entry): void;
  leads(term: number): void;
}

export interface Identity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

/** A backup that is being written. */
export interface SnapshotFile extends Omit<SnapshotStream, "imageBytes"> {
  /** Damaged records that the backup omits. Empty unless a partial backup was requested. */
  readonly leftOut: readonly VersionName[];
  /** Call it when the backup is not needed any more, complete or not. */
  close(): Promise<void>;
}

/** Both are the same object if the log is in the data directory. */
export interface MemberDisks {
  readonly data: DiskRoom;
  readonly log: DiskRoom;
}

export interface MemberWorld {
  readonly env: Env;
  readonly openStore: () => Promise<MemberStore>;
  /** The disks that the member writes to. Without them, a write that finds no room ends the member. */
  readonly disks?: MemberDisks;
  /** Called once, before any message is sent. */
  readonly connect: (identity: Identity, host: PeerHost) => Transport;
  readonly founding: FoundingOptions;
  readonly passwordHashing: PasswordHashing;
  /** Signs tokens. Without it, members remember the tokens that they have issued. */
  readonly tokenSigner?: TokenSigner | undefined;
  /**
   * Makes a backup outside the event loop, from the checkpoint that `checkpoint` writes to the live store's
   * directory or from a later one. `answers` counts the requests that are served meanwhile. If the function
   * is missing or returns undefined, the member makes the backup in slices. `isPartial`: omit damaged
   * records.
   */
  readonly openSnapshotFile?: (
    directory: string,
    checkpoint: () => Promise<unknown>,
    answers: Int32Array,
    isPartial: boolean,
  ) => Promise<SnapshotFile> | undefined;
  readonly observer?: MemberObserver;
  /**
   * The member has stopped by itself: it was removed from the cluster (undefined), or something
   * failed after which it must not go on.
   */
  readonly onStopped: (failure: Error | undefined) => void;
}

/** A follower that hears from no leader waits at least this many milliseconds before it campaigns. */
export function electionTimeoutMs(settings: MemberSettings): number {
  return settings.tickMs * settings.electionTicks;
}

/** How long a request may take before its caller is told that its outcome is unknown (etcd's rule). */
export function requestTimeoutMs(settings: MemberSettings): number {
  return 5_000 + 2 * electionTimeoutMs(settings);
}

/** Shortest lease: one and a half election timeouts, in whole seconds (etcd's rule). */
export function leaseTtlSecondsMin(settings: MemberSettings): number {
  return Math.ceil((electionTimeoutMs(settings) * 3) / 2 / 1000);
}
