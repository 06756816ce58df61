/** What is known about a cluster at one moment. The checks draw their conclusions from it, and from nothing else. */
import type { AboutMember, StatusResponse } from "@kvorum/proto";
import type { Metrics } from "./metrics.ts";

/** A fact, or the reason why it is not known. */
export type Fact<T> = { readonly value: T } | Missing;

export interface Missing {
  readonly missing: string;
  /** What to change on the command line, if that is the fault. */
  readonly advice?: string | undefined;
}

export function valueOf<T>(fact: Fact<T>): T | undefined {
  return "value" in fact ? fact.value : undefined;
}

export interface MemberFacts {
  /** 0 if the member list cannot be read. */
  readonly id: bigint;
  /** Its name; without one, its address or its id. */
  readonly name: string;
  readonly isLearner: boolean;
  /** False for a member that was added and has never run. */
  readonly hasStarted: boolean;
  readonly clientUrls: readonly string[];
  /** The address that was asked. */
  readonly endpoint: string;
  readonly status: Fact<StatusResponse>;
  /** Present if the member is Kvorum's. */
  readonly about: AboutMember | undefined;
  readonly metrics: Fact<Metrics>;
  /** The end of the certificate that it shows to clients, in milliseconds since 1970; undefined without TLS. */
  readonly certificateEnd: number | undefined;
  /** Known to `doctor` alone, as are all facts below. */
  readonly deep: DeepFacts;
}

export interface DeepFacts {
  /** The keys are names of flags. etcd tells only those on its command line. */
  readonly settings: Fact<ReadonlyMap<string, string>>;
  readonly hash: Fact<HistoryHash>;
  /** The metrics after that hash, which reads every record and so finds those that are damaged. */
  readonly afterHash: Fact<Metrics>;
  /** Watchers that were behind the changes for seconds. */
  readonly lagging: Fact<number>;
  readonly clock: Fact<ClockReading>;
}

export interface ClockReading {
  /** The member's clock is ahead of the one here by this much. */
  readonly aheadMs: number;
  /** `aheadMs` may be wrong by this much. */
  readonly errorMs: number;
}

/** The hash of all keys and their history up to one revision, the same for all members. */
export interface HistoryHash {
  readonly hash: number;
  /** 0 or less if nobody has ever compacted. */
  readonly compactRevision: number;
}

export interface LeaseFacts {
  readonly count: number;
  /** The number of keys of those that were looked at. */
  readonly keys: readonly { readonly id: bigint; readonly keys: number }[];
}

export interface ClusterFacts {
  /** Milliseconds since 1970 by the clock here. */
  readonly now: number;
  readonly members: readonly MemberFacts[];
  /** Given endpoints that lead to no member of this cluster, with the reason. */
  readonly strangers: readonly { readonly endpoint: string; readonly problem: string }[];
  /** Known to `doctor` alone, as are all facts below. */
  readonly hasUsers: Fact<boolean>;
  /** The number of keys. */
  readonly keys: Fact<number>;
  readonly leases: Fact<LeaseFacts>;
}

const NOT_ASKED: Missing = { missing: "not asked" };
export const NOTHING_DEEP: DeepFacts = {
  settings: NOT_ASKED,
  hash: NOT_ASKED,
  afterHash: NOT_ASKED,
  lagging: NOT_ASKED,
  clock: NOT_ASKED,
};
export const NOTHING_COMMON: Pick<ClusterFacts, "hasUsers" | "keys" | "leases"> = {
  hasUsers: NOT_ASKED,
  keys: NOT_ASKED,
  leases: NOT_ASKED,
};

/** The members that answer, with their answers. */
export function answering({
  members,
}: ClusterFacts): readonly (readonly [MemberFacts, StatusResponse])[] {
  return members.flatMap((member) =>
    "value" in member.status ? [[member, member.status.value] as const] : [],
  );
}

/** "kvorum 0.2.0", "etcd 3.5.9"; undefined for members that do not answer. */
export function releaseOf({ about, status }: MemberFacts): string | undefined {
  if ("missing" in status) return undefined;
  return about === undefined ? `etcd ${status.value.version}` : `kvorum ${about.version}`;
}
