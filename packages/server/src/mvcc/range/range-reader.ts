/**
 * Executes a range plan, either synchronously for apply or in time slices that yield to the event loop. A
 * sliced read pins its revision, so writes and compactions can proceed between slices.
 */
import type { KeyValue, RangeRequest, RangeResponse } from "@kvorum/proto";
import type { Clock } from "../../env/env.ts";
import type { ReadMemory } from "../../lib/read-memory.ts";
import { SlabArena } from "../../lib/slab-arena.ts";
import type { VersionId } from "../records/corrupt-records.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import { encodeLargeRange, finishLargeRange } from "./large-range.ts";
import { decodedBytes, finishRange, planRange, type RangePlan, Selection } from "./range.ts";
import { sortByRevision } from "./sort-by-revision.ts";
import type { StoreState } from "../store-state.ts";
import type { Scheduler } from "../scheduler.ts";
import { TimeSlicer } from "../time-slicer.ts";

/** A read that visits more keys than this continues in time slices. */
const SYNC_KEYS_MAX = 512;
/** Keys visited between clock checks. */
const KEYS_PER_SLICE = 512;
/** Records per engine read, fewer if they are large. A batch takes about half a millisecond. */
const MAX_BATCH_RECORDS = 256;
const MAX_BATCH_BYTES = 2 * 1024 * 1024;
/** The first batch is small, because the record size is still unknown. */
const INITIAL_BATCH_RECORDS = 2;
const BATCH_GROWTH = 16;
/** An estimate selects at most `ESTIMATE_KEYS` keys and samples `ESTIMATE_RECORDS` of their records. */
const ESTIMATE_KEYS = 2048;
const ESTIMATE_RECORDS = 16;
/** Records decoded between clock checks. */
const DECODES_PER_SLICE = 128;
/** Larger results are not cached, because a single scan would flush the cache. */
const CACHED_RECORDS_MAX = 16;

/** Reads the whole range synchronously, including values that must come from the engine. */
export function readRangeSync(state: StoreState, plan: RangePlan): RangeResponse {
  const selection = new Selection(plan, state.cache);
  selectSlice(state, plan, selection, plan.range.start, Number.MAX_SAFE_INTEGER);
  for (const i of selection.missingPositions()) {
    selection.records[i] = state.readRecord(
      selection.keys[i]!,
      selection.mains[i]!,
      selection.subs[i]!,
    );
  }
  cacheSmallResult(state, selection);
  return finishRange(plan, selection, decodeAll(selection));
}

/** Estimates the memory needed by `readRangeSync` from the key count and a sample of the records. */
export function estimateRange(state: StoreState, request: RangeRequest): number {
  const keysMax = request.limit > 0 ? request.limit : Infinity;
  const fullPlan = planRange(state, request, state.currentRevision, keysMax > ESTIMATE_KEYS);
  const plan = { ...fullPlan, limit: Math.min(keysMax, ESTIMATE_KEYS) };
  const selection = new Selection(plan, state.cache);
  selectSlice(state, plan, selection, plan.range.start, Number.MAX_SAFE_INTEGER);
  const { keys, mains, subs, records, total } = selection;
  const samples = Math.min(records.length, ESTIMATE_RECORDS);
  let meanBytes = 0;
  for (let sample = 0; sample < samples; sample++) {
    const i = Math.floor(((sample + 0.5) * records.length) / samples);
    meanBytes += (records[i] ?? state.readRecord(keys[i]!, mains[i]!, subs[i]!)).length / samples;
  }
  const count = Math.min(total, keysMax);
  return decodedBytes(count, count * meanBytes);
}

/** The exact counterpart of `estimateRange`. Retains no records and stops once the sum exceeds `bytesMax`. */
export function measureRange(state: StoreState, request: RangeRequest, bytesMax: number): number {
  const plan = planRange(state, request, state.currentRevision, false);
  const selection = new Selection(plan, state.cache);
  selectSlice(state, plan, selection, plan.range.start, Number.MAX_SAFE_INTEGER);
  const { keys, mains, subs, records } = selection;
  let bytes = decodedBytes(selection.size, 0);
  for (let i = 0; i < records.length && bytes <= bytesMax; i++) {
    const record = records[i] ?? state.readRecord(keys[i]!, mains[i]!, subs[i]!);
    bytes += decodedBytes(0, record.length);
  }
  return bytes;
}

/** A read that did not finish in its first slice. */
interface PendingRead {
  readonly selection: Selection;
  readonly next: string | undefined;
  readonly budget: ReadMemory | undefined;
}

/** Returns a promise only if the range is large or a value is not in memory. Propagates errors from `budget`. */
export function readRange(
  state: StoreState,
  plan: RangePlan,
  { clock, scheduler }: { readonly clock: Clock; readonly scheduler?: Scheduler },
  budget?: ReadMemory,
): RangeResponse | Promise<RangeResponse> {
  const selection = new Selection(plan, state.cache, state.slabs);
  const next = selectSlice(state, plan, selection, plan.range.start, SYNC_KEYS_MAX);
  reserve(budget, selection);
  if (next !== undefined || selection.missing > 0) {
    return readSliced(state, plan, { selection, next, budget }, new TimeSlicer(clock, scheduler));
  }
  return selection.buffer === undefined
    ? finishRange(plan, selection, decodeAll(selection))
    : finishLargeRange(plan, selection, selection.buffer);
}

async function readSliced(
  state: StoreState,
  plan: RangePlan,
  pending: PendingRead,
  slicer: TimeSlicer,
): Promise<RangeResponse> {
  const { selection, budget } = pending;
  state.pins.pin(plan.atRevision);
  try {
    let next = pending.next;
    while (next !== undefined) {
      await slicer.pause();
      next = selectSlice(state, plan, selection, next, KEYS_PER_SLICE);
      reserve(budget, selection);
    }
    await readMissing(state, plan, pending, slicer);
  } finally {
    state.pins.unpin(plan.atRevision);
  }
  if (selection.buffer !== undefined) return finishLargeRange(plan, selection, selection.buffer);
  cacheSmallResult(state, selection);
  const kvs: KeyValue[] = [];
  for (let i = 0; i < selection.keys.length; i++) {
    if (i % DECODES_PER_SLICE === 0) await slicer.pause();
    kvs.push(selection.keyValueAt(i));
  }
  const response = finishRange(plan, selection, kvs);
  return response.kvs.length > SYNC_KEYS_MAX
    ? encodeLargeRange(response, state.slabs, slicer)
    : response;
}

function reserve(budget: ReadMemory | undefined, selection: Selection, unreadBytes = 0): void {
  try {
    budget?.reserve(selection.memoryBytes(unreadBytes), selection.memoryBytes());
  } catch (error) {
    selection.buffer?.release();
    throw error;
  }
}

function decodeAll(selection: Selection): KeyValue[] {
  return selection.keys.map((_key, i) => selection.keyValueAt(i));
}

/** Returns the key to resume from, or undefined if the selection is complete. */
function selectSlice(
  state: StoreState,
  plan: RangePlan,
  selection: Selection,
  start: string,
  keysMax: number,
): string | undefined {
  const { range } = plan;
  if (range.isPoint) {
    const keyIndex = state.index.get(range.start);
    if (keyIndex !== undefined) selection.visit(range.start, keyIndex);
    return undefined;
  }
  const { index } = state;
  let remaining = keysMax;
  let next: string | undefined;
  const visit = (key: string, keyIndex: KeyIndex): boolean => {
    if (remaining <= 0) {
      next = key;
      return false;
    }
    remaining -= keyIndex.weight;
    return selection.visit(key, keyIndex);
  };
  // A slice can only end at a key, so the group in which it ends must be visited.
  const trySkip = (keys: KeyGroup): boolean => remaining-- > 0 && selection.trySkip(keys);
  index.visit(start, range.end, visit, trySkip);
  return next;
}

async function readMissing(
  state: StoreState,
  plan: RangePlan,
  { selection, budget }: PendingRead,
  slicer: TimeSlicer,
): Promise<void> {
  const missing = new Uint32Array(selection.missingPositions());
  const positions =
    missing.length > MAX_BATCH_RECORDS
      ? await sortByRevision(
          missing,
          (position) => selection.mains[position]!,
          () => slicer.pause(),
        )
      : missing;
  // A large selection may take over this memory. Otherwise it is released after each batch.
  const memory = selection.buffer === undefined ? undefined : new SlabArena(state.slabs);
  let count = INITIAL_BATCH_RECORDS;
  let readBytes = 0;
  for (let start = 0, end = 0; start < positions.length; start = end) {
    end = Math.min(start + count, positions.length);
    const batch = [...positions.subarray(start, end)];
    const mains = batch.map((i) => selection.mains[i]!);
    const subs = batch.map((i) => selection.subs[i]!);
    const fetched = await state.readRecords(mains, subs, memory);
    const corruptIndex = fetched.indexOf(undefined);
    if (corruptIndex >= 0) {
      throw state.corruptRecords.report(
        await findVersion(state, plan, selection, batch[corruptIndex]!),
      );
    }
    const records = fetched as Uint8Array[];
    selection.setRecords(batch, records, memory);
    memory?.release();
    const bytes = records.reduce((sum, { length }) => sum + length, 0);
    readBytes += bytes;
    reserve(budget, selection, (readBytes / end) * (positions.length - end));
    count = nextBatchSize(records.length, bytes);
    await slicer.pause();
  }
}

/** Returns the size of the next batch, assuming records of the same average length. */
function nextBatchSize(records: number, bytes: number): number {
  const count = Math.floor((MAX_BATCH_BYTES * records) / Math.max(bytes, 1));
  return Math.max(1, Math.min(count, records * BATCH_GROWTH, MAX_BATCH_RECORDS));
}

/**
 * Returns the key and revision at a position. A large selection stores no keys, so the range is scanned for the key.
 */
async function findVersion(
  state: StoreState,
  { range }: RangePlan,
  { keys, mains, subs }: Selection,
  position: number,
): Promise<VersionId> {
  const main = mains[position]!;
  const sub = subs[position]!;
  let key = keys[position];
  let next: string | undefined = range.start;
  while (key === undefined && next !== undefined) {
    next = state.index.visitSlice(next, range.end, KEYS_PER_SLICE, (candidate, keyIndex) => {
      if (keyIndex.has(main, sub)) key = candidate;
    });
    await Promise.resolve();
  }
  return { key: key ?? "", main, sub };
}

/** Caches the records of a small result that are still the newest version of their key. */
function cacheSmallResult(state: StoreState, selection: Selection): void {
  if (selection.missing === 0 || selection.records.length > CACHED_RECORDS_MAX) return;
  selection.keys.forEach((key, i) => {
    const keyIndex = state.index.get(key);
    const isNewest = keyIndex?.main === selection.mains[i] && keyIndex?.sub === selection.subs[i];
    if (keyIndex !== undefined && isNewest && state.cache.get(keyIndex) === undefined) {
      state.cache.put(keyIndex, selection.records[i]!);
    }
  });
}

/** Synchronously reads a key's record at a revision, if any, for apply. Throws `CorruptRecordError`. */
export function recordAt(
  state: StoreState,
  key: string,
  atRevision: number,
): Uint8Array | undefined {
  const keyIndex = state.index.get(key);
  const position = keyIndex?.livePositionAt(atRevision) ?? -1;
  if (keyIndex === undefined || position < 0) return undefined;
  const isNewest = position === keyIndex.length - 1;
  return (
    (isNewest ? state.cache.get(keyIndex) : undefined) ??
    state.readRecord(key, keyIndex.mainAt(position), keyIndex.subAt(position))
  );
}
