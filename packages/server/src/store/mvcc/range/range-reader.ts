/**
 * Executes a range plan in slices that yield to the event loop. A sliced read pins its revision, so writes and
 * compactions can proceed between slices.
 */
import { KeyValue, type RangeResponse } from "@kvorum/proto";
import { copyBytes, EMPTY } from "../../../base/lib/bytes.ts";
import type { ReadMemory } from "../../../base/memory/read-memory.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import {
  type Meter,
  runSliced,
  runToEnd,
  type Slicer,
  type Steps,
  UNMETERED,
} from "../../../base/lib/steps.ts";
import type { KeyIndex } from "../index/key-index.ts";
import { scan, scanStep } from "../index/scan.ts";
import type { VersionId } from "../records/corrupt-records.ts";
import { encodeRevision } from "../revision.ts";
import type { StoreState } from "../store-state.ts";
import type { RangePlan } from "./range.ts";
import { type Row, toValueRow } from "./ranking.ts";
import { Selection } from "./selection.ts";
import { sortByRevision } from "./sort-by-revision.ts";

/** Records per engine read, fewer if they are large. A batch takes about half a millisecond. */
const MAX_BATCH_RECORDS = 256;
const MAX_BATCH_BYTES = 2 * 1024 * 1024;
/** The first batch is small if the record size is unknown. */
const INITIAL_BATCH_RECORDS = 2;
const BATCH_GROWTH = 16;
const SAMPLED_RECORDS = 32;
/** Larger results are not cached, because a single scan would flush the cache. */
const CACHED_RECORDS_MAX = 16;

export interface Read {
  readonly state: StoreState;
  readonly plan: RangePlan;
  readonly slicer: Slicer;
  readonly memory: ReadMemory | undefined;
}

/** Reads the whole range synchronously, including values that must come from the engine. Only for small ranges. */
export function readRangeSync(state: StoreState, plan: RangePlan): RangeResponse {
  const selection = new Selection(plan, state.cache);
  runToEnd(select({ state, plan, memory: undefined }, selection, UNMETERED));
  const { keys, mains, subs, records } = selection;
  for (const i of selection.missing) {
    const record = state.readRecord(keys[i]!, mains[i]!, subs[i]!);
    records[i] = plan.needsRecords ? record : withoutValue(record);
  }
  if (plan.needsRecords) cacheSmallResult(state, selection);
  if (plan.order !== "values") return selection.toResponse();
  return runToEnd(sortByValue(selection, new Selection(plan, state.cache), plan, UNMETERED));
}

/** Returns a promise only if the range is large or a value is not in memory. Propagates errors from `memory`. */
export function readRange(read: Read): RangeResponse | Promise<RangeResponse> {
  const { state, plan, slicer, memory } = read;
  const selection = new Selection(plan, state.cache, state.slabs);
  let selecting: void | Promise<void> = undefined;
  if (plan.range.isPoint && plan.order === "keys") {
    // A single key never queues behind long work.
    scanStep(state.index, plan.range, selection, slicer);
    reserve(memory, selection);
  } else {
    selecting = runSliced(select(read, selection, slicer), slicer);
  }
  const isDone = selecting === undefined && selection.missing.length === 0;
  if (isDone && plan.order !== "values") return selection.toResponse();
  return finishRead(read, selection, selecting);
}

async function finishRead(
  read: Read,
  selection: Selection,
  selecting: void | Promise<void>,
): Promise<RangeResponse> {
  const { state, plan, slicer } = read;
  // A compaction to `atRevision` would remove the versions that its later sub revisions replace.
  const pinned = plan.beforeSub === Infinity ? plan.atRevision : plan.atRevision - 1;
  state.pins.pin(pinned);
  try {
    await selecting;
    await readMissing(read, selection);
  } finally {
    state.pins.unpin(pinned);
  }
  if (plan.needsRecords) cacheSmallResult(state, selection);
  if (plan.order !== "values") return selection.toResponse();
  const sorted = new Selection(plan, state.cache, state.slabs);
  return runSliced(sortByValue(selection, sorted, plan, slicer), slicer);
}

function reserve(memory: ReadMemory | undefined, selection: Selection, unreadBytes = 0): void {
  try {
    memory?.reserve(selection.memoryBytes(unreadBytes), selection.memoryBytes());
  } catch (error) {
    selection.buffer?.release();
    throw error;
  }
}

function* select(
  { state, plan, memory }: Omit<Read, "slicer">,
  selection: Selection,
  meter: Meter,
): Steps<void> {
  const { ranking } = selection;
  for (let range = plan.range; ;) {
    const next = scanStep(state.index, range, selection, meter);
    reserve(memory, selection);
    if (next === undefined) break;
    range = { ...range, start: next };
    yield;
    if (ranking?.hasExcess === true) yield* ranking.sort(meter);
  }
  if (ranking === undefined) return;
  selection.hasMore ||= ranking.isTruncated;
  for (const [i, row] of (yield* ranking.sort(meter)).entries()) {
    const record = plan.needsRecords ? getCached(state, row) : undefined;
    selection.addRow(row, record);
    meter.count(1, row.key.length + (record?.length ?? 0));
    if (i % MAX_BATCH_RECORDS === 0) reserve(memory, selection);
    yield;
  }
  reserve(memory, selection);
}

function getCached(state: StoreState, { key, main, sub }: Row): Uint8Array | undefined {
  const keyIndex = state.index.peek(key);
  return keyIndex?.main === main && keyIndex.sub === sub ? state.cache.get(keyIndex) : undefined;
}

/** Copies the records of `selection`, which are in key order, to `sorted`, and releases them. */
function* sortByValue(
  selection: Selection,
  sorted: Selection,
  { request }: RangePlan,
  meter: Meter,
): Steps<RangeResponse> {
  const ranking = selection.valueRanking!;
  for (let position = 0; position < selection.size; position++) {
    const record = selection.recordAt(position);
    if (record !== undefined) ranking.add(toValueRow(position, record));
    meter.count(1, record?.length);
    if (record !== undefined || position % MAX_BATCH_RECORDS === 0) yield;
    if (ranking.hasExcess) yield* ranking.sort(meter);
  }
  for (const { position, record } of yield* ranking.sort(meter)) {
    const copy = request.keysOnly ? withoutValue(record) : copyBytes(record);
    sorted.add("", selection.mains[position]!, selection.subs[position]!, copy);
    meter.count(1, copy.length);
    yield;
  }
  selection.buffer?.release();
  sorted.total = selection.total;
  sorted.hasMore = selection.hasMore || ranking.isTruncated;
  return sorted.toResponse();
}

function withoutValue(record: Uint8Array): Uint8Array {
  return KeyValue.encode({ ...KeyValue.decode(record), value: EMPTY });
}

async function readMissing(read: Read, selection: Selection): Promise<void> {
  const { state, slicer } = read;
  const keepsValues = read.plan.needsRecords;
  const missing = new Uint32Array(selection.missing);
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
  const firstBytes = estimateBatch(state, selection, positions.subarray(0, MAX_BATCH_RECORDS));
  if (firstBytes !== undefined && keepsValues) reserve(read.memory, selection, firstBytes);
  let count = firstBytes === undefined ? INITIAL_BATCH_RECORDS : MAX_BATCH_RECORDS;
  let readBytes = 0;
  for (let start = 0, end = 0; start < positions.length; start = end) {
    if (start > 0) await slicer.pause();
    end = Math.min(start + count, positions.length);
    const { batch, mains, subs } = listBatch(selection, positions.subarray(start, end));
    // Counted in advance, so that one slice does not start more reads than the next can take in.
    const expectedBytes = start === 0 ? (firstBytes ?? 0) : (readBytes / start) * batch.length;
    slicer.count(batch.length, expectedBytes);
    const fetched = await state.readRecords(mains, subs, memory);
    const corruptIndex = fetched.indexOf(undefined);
    if (corruptIndex >= 0) {
      const version = await runSliced(findVersion(read, selection, batch[corruptIndex]!), slicer);
      throw state.corruptRecords.report(version);
    }
    const records = fetched as Uint8Array[];
    selection.setRecords(batch, keepsValues ? records : records.map(withoutValue), memory);
    memory?.release();
    const bytes = records.reduce((sum, { length }) => sum + length, 0);
    slicer.count(0, Math.max(0, bytes - expectedBytes));
    readBytes += bytes;
    const unreadBytes = (readBytes / end) * (positions.length - end);
    reserve(read.memory, selection, keepsValues ? unreadBytes : 0);
    count = nextBatchSize(records.length, bytes);
    const { valueRanking } = selection;
    if (valueRanking?.hasExcess === true) await runSliced(valueRanking.sort(slicer), slicer);
  }
}

function listBatch(
  selection: Selection,
  positions: Uint32Array,
): Record<"batch" | "mains" | "subs", number[]> {
  const batch: number[] = [];
  const mains: number[] = [];
  const subs: number[] = [];
  for (const position of positions) {
    batch.push(position);
    mains.push(selection.mains[position]!);
    subs.push(selection.subs[position]!);
  }
  return { batch, mains, subs };
}

/**
 * Estimates the size of a batch from a sample, so that a page or a stream's chunk need not start with small batches.
 * Returns undefined if the records are few, or may be too large for a full batch.
 */
function estimateBatch(
  { backend }: StoreState,
  { mains, subs }: Selection,
  positions: Uint32Array,
): number | undefined {
  if (positions.length <= INITIAL_BATCH_RECORDS * BATCH_GROWTH) return undefined;
  let total = 0;
  for (let i = 0; i < SAMPLED_RECORDS; i++) {
    const position = positions[Math.floor((i * (positions.length - 1)) / (SAMPLED_RECORDS - 1))]!;
    const bytes = backend.estimateRecordBytes(encodeRevision(mains[position]!, subs[position]!));
    if (bytes > MAX_BATCH_BYTES / MAX_BATCH_RECORDS) return undefined;
    total += bytes;
  }
  return (total / SAMPLED_RECORDS) * positions.length;
}

/** Returns the size of the next batch, assuming records of the same average length. */
function nextBatchSize(records: number, bytes: number): number {
  const count = Math.floor((MAX_BATCH_BYTES * records) / Math.max(bytes, 1));
  return Math.max(1, Math.min(count, records * BATCH_GROWTH, MAX_BATCH_RECORDS));
}

/**
 * Returns the key and revision at a position. A large selection stores no keys, so the range is scanned for the key.
 */
function* findVersion(
  { state, plan, slicer }: Read,
  selection: Selection,
  position: number,
): Steps<VersionId> {
  const main = selection.mains[position]!;
  const sub = selection.subs[position]!;
  let key = selection.keys[position];
  const visit = (candidate: string, keyIndex: KeyIndex): boolean => {
    if (keyIndex.has(main, sub)) key = candidate;
    return key === undefined;
  };
  if (key === undefined) yield* scan(state.index, plan.range, { visit }, slicer);
  return { key: key ?? "", main, sub };
}

/** Caches the records of a small result that are still the newest version of their key. */
function cacheSmallResult(state: StoreState, selection: Selection): void {
  if (selection.missing.length === 0 || selection.records.length > CACHED_RECORDS_MAX) return;
  selection.keys.forEach((key, i) => {
    const keyIndex = state.index.get(key);
    const isNewest = keyIndex?.main === selection.mains[i] && keyIndex?.sub === selection.subs[i];
    if (keyIndex !== undefined && isNewest && state.cache.get(keyIndex) === undefined) {
      state.cache.onMiss(selection.records[i]!);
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
