/**
 * Bucket `meta`: the applied state of the store.
 *
 *     consistent_index, term                      BE64: the last applied Raft entry
 *     confState                                   JSON of raftpb.ConfState
 *     storageVersion                              text, "3.7.0"
 *     scheduledCompactRev, finishedCompactRev     revision keys; they differ during a compaction
 */
import { encodeUint64 } from "../../../base/lib/bytes.ts";
import { encodeRevision } from "../../mvcc/revision.ts";
import type { BucketEntry } from "../bolt/bucket-source.ts";

export const META_KEY = {
  confState: "confState",
  consistentIndex: "consistent_index",
  finishedCompactRev: "finishedCompactRev",
  scheduledCompactRev: "scheduledCompactRev",
  storageVersion: "storageVersion",
  term: "term",
} as const;

/** The voters and learners at the applied index. */
export interface StoredConfState {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  readonly votersOutgoing: readonly bigint[];
  readonly learnersNext: readonly bigint[];
  readonly autoLeave: boolean;
}

export interface MetaRecords {
  readonly consistentIndex: number;
  readonly term: number;
  readonly confState: StoredConfState;
  /** "3.7.0"; undefined in a store that has not been migrated to storage versions yet. */
  readonly storageVersion: string | undefined;
  /** Undefined if no compaction was ever requested. */
  readonly scheduledCompactRev: number | undefined;
  /** Undefined if no compaction has finished. */
  readonly finishedCompactRev: number | undefined;
}

/** Returns the bucket's entries in key order. */
export function encodeMeta(records: MetaRecords): BucketEntry[] {
  const entries: [key: string, value: Uint8Array | undefined][] = [
    [META_KEY.confState, Buffer.from(encodeConfState(records.confState))],
    [META_KEY.consistentIndex, encodeUint64(records.consistentIndex)],
    [META_KEY.finishedCompactRev, encodeOptionalRevision(records.finishedCompactRev)],
    [META_KEY.scheduledCompactRev, encodeOptionalRevision(records.scheduledCompactRev)],
    [
      META_KEY.storageVersion,
      records.storageVersion ? Buffer.from(records.storageVersion) : undefined,
    ],
    [META_KEY.term, encodeUint64(records.term)],
  ];
  return entries.flatMap(([key, value]) =>
    value === undefined ? [] : [{ key: Buffer.from(key), value }],
  );
}

/** Built by hand, because ids are JSON numbers and `JSON.stringify` cannot write those above 2^53. */
function encodeConfState(state: StoredConfState): string {
  const fields: string[] = [];
  const addIds = (name: string, ids: readonly bigint[]): void => {
    if (ids.length > 0) fields.push(`"${name}":[${ids.join(",")}]`);
  };
  addIds("voters", state.voters);
  addIds("learners", state.learners);
  addIds("voters_outgoing", state.votersOutgoing);
  addIds("learners_next", state.learnersNext);
  fields.push(`"auto_leave":${state.autoLeave}`);
  return `{${fields.join(",")}}`;
}

function encodeOptionalRevision(revision: number | undefined): Uint8Array | undefined {
  return revision === undefined ? undefined : encodeRevision(revision, 0);
}
