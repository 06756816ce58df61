/**
 * Finds the keys that differ between two snapshot files. A file stores versions in revision order, so each
 * file is read twice: first to find the latest version of each key, then to load the versions that may
 * differ.
 */
import { KeyValue } from "@kvorum/proto";
import { BUCKET_NAME } from "../backup/buckets/names.ts";
import type { RandomAccessSource } from "../backup/random-access-source.ts";
import type { FileSystem } from "../env/file-system.ts";
import { bytesToKey, compareBytes, keyToBytes } from "../lib/bytes.ts";
import { crc32c } from "../lib/crc32c.ts";
import { isTombstoneKey } from "../mvcc/revision.ts";
import { readVerified } from "./verified-snapshot.ts";
import { walk } from "./walk-file.ts";

/** A key and its latest version in each file. A version is undefined if the key does not exist in that file. */
export interface FileDifference {
  readonly key: Uint8Array;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

interface Newest {
  /** The key of the record, which is its revision. */
  readonly record: string;
  readonly checksum: number;
}

async function newestVersions(source: RandomAccessSource): Promise<Map<string, Newest>> {
  const newest = new Map<string, Newest>();
  await walk(source, (bucket, { key, value }) => {
    if (bucket !== BUCKET_NAME.key) return;
    const userKey = bytesToKey(KeyValue.decode(value).key);
    if (isTombstoneKey(key)) newest.delete(userKey);
    else newest.set(userKey, { record: bytesToKey(key), checksum: crc32c(value) });
  });
  return newest;
}

/** Returns the keys in `latest` that are missing from `other` or have a different version there. */
function differingKeys(
  own: ReadonlyMap<string, Newest>,
  other: ReadonlyMap<string, Newest>,
): string[] {
  return [...own.keys()].filter((key) => {
    const [a, b] = [own.get(key), other.get(key)];
    return a?.record !== b?.record || a?.checksum !== b?.checksum;
  });
}

async function load(
  source: RandomAccessSource,
  newest: ReadonlyMap<string, Newest>,
  keys: readonly string[],
): Promise<Map<string, KeyValue>> {
  const requested = new Set(keys.map((key) => newest.get(key)?.record));
  const found = new Map<string, KeyValue>();
  await walk(source, (bucket, { key, value }) => {
    if (bucket !== BUCKET_NAME.key || !requested.has(bytesToKey(key))) return;
    // Copy the value, because the entry's buffer is reused.
    const version = KeyValue.decode(Buffer.from(value));
    found.set(bytesToKey(version.key), version);
  });
  return found;
}

/** Returns the differences in key order. Only values are compared, not leases or version counts. */
export function compareFiles(
  fs: FileSystem,
  before: string,
  after: string,
): Promise<FileDifference[]> {
  return readVerified(fs, before, (old) => readVerified(fs, after, (now) => compare(old, now)));
}

async function compare(
  before: RandomAccessSource,
  after: RandomAccessSource,
): Promise<FileDifference[]> {
  const [old, now] = [await newestVersions(before), await newestVersions(after)];
  const [left, right] = [differingKeys(old, now), differingKeys(now, old)];
  const [a, b] = [await load(before, old, left), await load(after, now, right)];
  return [...new Set([...left, ...right])]
    .map((key) => ({ key: keyToBytes(key), before: a.get(key), after: b.get(key) }))
    .filter((one) => {
      if (one.before === undefined || one.after === undefined) return true;
      return compareBytes(one.before.value, one.after.value) !== 0;
    })
    .toSorted((one, other) => compareBytes(one.key, other.key));
}
