/**
 * The record of the last early compaction, through which every member can report it. Only `status` depends on it, so
 * it needs no capability: a member before 0.7.0 applies the same compaction and records nothing.
 */
import type { CompactionRequest, EarlyCompactionDetails } from "@kvorum/proto";
import type { AutoCompaction } from "../../base/lib/auto-compaction.ts";
import type { Store } from "../mvcc/store.ts";
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";

const KEY = Buffer.from("earlyCompaction");
/** The report must also end in a cluster that has no other compactions. */
const REPORT_MS = 24 * 3_600_000;

export type CompactionEntry = CompactionRequest & { readonly earlyCause?: string };

interface CompactedState {
  readonly backend: Pick<Backend, "get" | "put">;
  readonly store: Pick<Store, "compactRevision" | "currentRevision" | "isClosed">;
}

/** Call after applying a compaction. `timeMs` comes from its entry. */
export function recordIfEarly(
  { backend, store }: CompactedState,
  { revision, earlyCause: cause }: CompactionEntry,
  timeMs: number,
): void {
  if (cause === undefined) return;
  const keptRevisions = store.currentRevision - revision;
  const record: EarlyCompactionDetails = { cause, revision, keptRevisions, timeMs };
  backend.put(buckets.meta, KEY, Buffer.from(JSON.stringify(record)));
}

/** Returns the early compaction that still shortens the retention, because no regular one has passed it. */
export function findEarlyCompaction(
  { backend, store }: CompactedState,
  policy: AutoCompaction,
  nowMs: number,
): EarlyCompactionDetails | undefined {
  if (store.isClosed) return undefined;
  const record = readJson(backend, buckets.meta, KEY) as EarlyCompactionDetails | undefined;
  const reportMs = policy.mode === "periodic" ? policy.periodMs : REPORT_MS;
  const isCurrent = record?.revision === store.compactRevision && nowMs < record.timeMs + reportMs;
  return isCurrent ? record : undefined;
}
