/**
 * Decodes LevelDB entries from possibly corrupt bytes. Returns undefined unless all of the bytes are
 * well-formed.
 */
import { VarintReader } from "../../lib/varint.ts";
import { buckets, originsPrefix } from "../buckets.ts";
import { isSealed } from "../checked-value.ts";
import { isSoundBlock } from "../blocks/record-block.ts";

/** A LevelDB entry. An undefined value is a deletion. */
export interface LevelEntry {
  /** The engine key, including the bucket and excluding LevelDB's trailer. */
  readonly key: Buffer;
  readonly value: Buffer | undefined;
}

/** The trailer of an internal key: u8 kind · u56 sequence number. */
const TAIL_BYTES = 8;
const KIND = { deletion: 0, value: 1 } as const;
const PLACE_BYTES = 4;
const BATCH_HEADER_BYTES = 12;

/** Decodes a table block, given without its trailer (see `block-builder.ts`). */
export function entriesOfBlock(block: Buffer): LevelEntry[] | undefined {
  const places = placesOf(block);
  if (places === undefined) return undefined;
  const end = block.length - PLACE_BYTES * (places.length + 1);
  const entries: LevelEntry[] = [];
  const reader = new VarintReader(block);
  let former: Buffer = Buffer.alloc(0);
  let place = 0;
  while (reader.at < end) {
    const isPlace = reader.at === places[place];
    if (isPlace) place++;
    const [shared, own, valueBytes] = [reader.next(), reader.next(), reader.next()];
    const valueStart = reader.at + own;
    if (Math.min(shared, own, valueBytes) < 0 || valueStart + valueBytes > end) return undefined;
    if (shared > (isPlace ? 0 : former.length)) return undefined;
    const key = Buffer.concat([former.subarray(0, shared), block.subarray(reader.at, valueStart)]);
    const value = block.subarray(valueStart, valueStart + valueBytes);
    if (key.length <= TAIL_BYTES || !isAbove(key, former)) return undefined;
    const entry = entryOf(key.at(-TAIL_BYTES)!, key.subarray(0, -TAIL_BYTES), value);
    if (entry === undefined) return undefined;
    entries.push(entry);
    former = key;
    reader.at = valueStart + valueBytes;
  }
  return place === places.length ? entries : undefined;
}

/** Returns the restart points: the offsets of the keys that share no prefix with the previous key. */
function placesOf(block: Buffer): number[] | undefined {
  const count = block.length < PLACE_BYTES ? 0 : block.readUInt32LE(block.length - PLACE_BYTES);
  const start = block.length - PLACE_BYTES * (count + 1);
  if (count === 0 || start < 0) return undefined;
  return Array.from({ length: count }, (_none, at) => block.readUInt32LE(start + at * PLACE_BYTES));
}

/** True if `key` may follow `previous`. Entries with the same user key are ordered newest first. */
function isAbove(key: Buffer, former: Buffer): boolean {
  if (former.length === 0) return true;
  const order = Buffer.compare(key.subarray(0, -TAIL_BYTES), former.subarray(0, -TAIL_BYTES));
  const numberOf = (one: Buffer): bigint => one.readBigUInt64LE(one.length - TAIL_BYTES);
  return order > 0 || (order === 0 && numberOf(key) < numberOf(former));
}

function entryOf(kind: number, key: Buffer, value: Buffer): LevelEntry | undefined {
  if (kind === KIND.value) return { key, value };
  return kind === KIND.deletion && value.length === 0 ? { key, value: undefined } : undefined;
}

/** Decodes a log record: u64 first sequence number · u32 count · kind, key and value of each operation. */
export function entriesOfBatch(batch: Buffer): LevelEntry[] | undefined {
  if (batch.length < BATCH_HEADER_BYTES) return undefined;
  const reader = new VarintReader(batch, BATCH_HEADER_BYTES);
  const take = (): Buffer | undefined => {
    const length = reader.next();
    const start = reader.at;
    if (length < 0 || start + length > batch.length) return undefined;
    reader.at = start + length;
    return batch.subarray(start, reader.at);
  };
  const entries: LevelEntry[] = [];
  while (reader.at < batch.length) {
    const kind = batch[reader.at++]!;
    const key = take();
    const value = kind === KIND.deletion ? Buffer.alloc(0) : take();
    if (key === undefined || key.length === 0 || value === undefined) return undefined;
    const entry = entryOf(kind, key, value);
    if (entry === undefined) return undefined;
    entries.push(entry);
  }
  return entries.length === batch.readUInt32LE(8) ? entries : undefined;
}

/** The buckets whose corrupt entries can be rebuilt from other data, or fail only their own readers. */
const REPLACEABLE: ReadonlySet<number> = new Set([
  buckets.keyValue,
  buckets.keyValueBlocks,
  buckets.keyMeta,
]);

function isOfOrigins(key: Buffer): boolean {
  return key[0] === buckets.meta && key.subarray(1, 1 + originsPrefix.length).equals(originsPrefix);
}

/**
 * Returns the buckets with corrupt entries. Undefined if there are none or if any corruption is not
 * tolerable.
 */
export function harmedBuckets(
  entries: readonly LevelEntry[] | undefined,
): ReadonlySet<number> | undefined {
  const harmed = new Set<number>();
  for (const { key, value } of entries ?? []) {
    if (value === undefined) continue;
    const bucket = key[0]!;
    if (bucket === buckets.keyValue ? isSoundBlock(value) : isSealed(key, value)) continue;
    if (!REPLACEABLE.has(bucket) && !isOfOrigins(key)) return undefined;
    harmed.add(bucket);
  }
  return harmed.size > 0 ? harmed : undefined;
}

/** True if only key-value records are corrupt. Their readers detect that, so LevelDB may load them. */
export function harmsOnlyRecords(entries: readonly LevelEntry[] | undefined): boolean {
  const harmed = harmedBuckets(entries);
  return harmed?.size === 1 && harmed.has(buckets.keyValue);
}
