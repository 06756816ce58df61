/** The observed state of a cluster at one point in time. It is the only input to the checks. */
import type { AboutMember, StatusResponse } from "@kvorum/proto";
import type { Metrics } from "./metrics.ts";

/** An observed value, or the reason why it is unavailable. */
export type Fact<T> = { readonly value: T } | Missing;

export interface Missing {
  readonly missing: string;
  /** How to correct the command line, if that is the cause. */
  readonly advice?: string | undefined;
}

export function valueOf<T>(fact: Fact<T>): T | undefined {
  return "value" in fact ? fact.value : undefined;
}

export interface MemberFacts {
  /** 0 if the member list cannot be read. */
  readonly id: bigint;
  /** The member's name, falling back to its address or its ID. */
  readonly name: string;
  readonly isLearner: boolean;
  /** False for a member that was added and has never run. */
  readonly hasStarted: boolean;
  readonly clientUrls: readonly string[];
  /** The address that was probed. */
  readonly endpoint: string;
  readonly status: Fact<StatusResponse>;
  /** Present if the member runs Kvorum. */
  readonly about: AboutMember | undefined;
  readonly metrics: Fact<Metrics>;
  /** The expiry of the certificate that it presents to clients, in Unix milliseconds; undefined without TLS. */
  readonly certificateEnd: number | undefined;
  /** Collected only by `doctor`. */
  readonly deep: DeepFacts;
}

export interface DeepFacts {
  /** Keyed by flag name. etcd exposes only the flags on its command line. */
  readonly settings: Fact<ReadonlyMap<string, string>>;
  readonly hash: Fact<HistoryHash>;
  /** The metrics after hashing, which reads every record and therefore detects corrupt ones. */
  readonly afterHash: Fact<Metrics>;
  /** The number of watchers that lagged for several seconds. */
  readonly lagging: Fact<number>;
  readonly clock: Fact<ClockReading>;
}

export interface ClockReading {
  /** How far the member's clock is ahead of the local clock. */
  readonly aheadMs: number;
  /** The uncertainty of `aheadMs`. */
  readonly errorMs: number;
}

/** The hash of all keys and their history up to a revision that is the same for all members. */
export interface HistoryHash {
  readonly hash: number;
  /** 0 or less if the store has never been compacted. */
  readonly compactRevision: number;
}

export interface LeaseFacts {
  readonly count: number;
  /** The key count of each sampled lease. */
  readonly keys: readonly { readonly id: bigint; readonly keys: number }[];
}

export interface ClusterFacts {
  /** The local time in Unix milliseconds. */
  readonly now: number;
  readonly members: readonly MemberFacts[];
  /** The configured endpoints that do not reach a member of this cluster, with the reason. */
  readonly strangers: readonly { readonly endpoint: string; readonly problem: string }[];
  /** True if auth is enabled. This field and the following ones are collected only by `doctor`. */
  readonly hasUsers: Fact<boolean>;
  /** The number of keys. */
  readonly keys: Fact<number>;
  readonly leases: Fact<LeaseFacts>;
}

const NOT_ASKED: Missing = { missing: "not collected" };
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

/** Returns the responsive members with their status responses. */
export function answering({
  members,
}: ClusterFacts): readonly (readonly [MemberFacts, StatusResponse])[] {
  return members.flatMap((member) =>
    "value" in member.status ? [[member, member.status.value] as const] : [],
  );
}

/** Returns "kvorum 0.2.0" or "etcd 3.5.9", for example, or undefined for an unresponsive member. */
export function releaseOf({ about, status }: MemberFacts): string | undefined {
  if ("missing" in status) return undefined;
  return about === undefined ? `etcd ${status.value.version}` : `kvorum ${about.version}`;
}
