/**
 * Computes the result of `snapshot status`: the same values as etcd's tool, from a single pass over the image
 * that also validates its structure. The caller verifies the digest.
 */
import { DecodeError, KeyValue } from "@kvorum/proto";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { type EntrySlice, forEachRun } from "../../base/lib/entry-slice.ts";
import { RecordHeader } from "../mvcc/records/record-header.ts";
import type { BucketEntry } from "./bolt/bucket-source.ts";
import { ImageReader, type BucketReference } from "./bolt/image-reader.ts";
import { PageUsage } from "./bolt/page-usage.ts";
import { parseRevisionKey } from "./buckets/key-bucket.ts";
import { META_KEY } from "./buckets/meta-bucket.ts";
import { BUCKET_NAME } from "./buckets/names.ts";
import { LiveKeyCounter } from "./live-key-counter.ts";
import type { RandomAccessSource } from "../../base/env/random-access-source.ts";

/** The fields are in the same order as in etcd's JSON output. */
export interface SnapshotStatus {
  /** CRC-32C over every bucket's name, keys and values, in order. */
  readonly hash: number;
  /** Main revision of the last write. */
  readonly revision: number;
  /** Keys whose last version is not a tombstone. */
  readonly totalKey: number;
  /** The size of the image in bytes, excluding the digest. */
  readonly totalSize: number;
  /** Storage version, "3.7.0"; empty when the store has none. */
  readonly version: string;
}

/** Throws `CorruptionError` if the file is not a valid image. `validate` may also reject entries. */
export async function readSnapshotStatus(
  source: RandomAccessSource,
  validate?: (bucket: string, entries: readonly EntrySlice[]) => Promise<void>,
): Promise<SnapshotStatus> {
  const image = await ImageReader.open(source);
  const usage = new PageUsage(image.meta.highWater);
  const accumulator = new StatusAccumulator(source.name);
  for await (const bucket of image.buckets(usage)) {
    accumulator.startBucket(bucket);
    for await (const entries of image.entries(bucket, usage)) {
      accumulator.addEntries(bucket, entries);
      await validate?.(bucket.name, entries);
    }
  }
  await usage.finish(image.pages);
  return accumulator.result(image.bytes);
}

class StatusAccumulator {
  readonly #file: string;
  readonly #liveKeys = new LiveKeyCounter();
  readonly #header = new RecordHeader();
  #hash = 0;
  #revision = 0;
  #version = "";

  constructor(file: string) {
    this.#file = file;
  }

  startBucket(bucket: BucketReference): void {
    this.#hash = crc32c(bucket.element.key, this.#hash);
  }

  addEntries(bucket: BucketReference, entries: readonly EntrySlice[]): void {
    forEachRun(entries, (bytes, start, end) => {
      this.#hash = crc32c(bytes, this.#hash, start, end);
    });
    if (bucket.name === BUCKET_NAME.key) {
      for (const entry of entries) this.#addVersion(entry);
    } else if (bucket.name === BUCKET_NAME.meta) {
      for (const entry of entries) this.#readStorageVersion(entry);
    }
  }

  result(totalSize: number): SnapshotStatus {
    return {
      hash: this.#hash,
      revision: this.#revision,
      totalKey: this.#liveKeys.count,
      totalSize,
      version: this.#version,
    };
  }

  #addVersion(entry: EntrySlice): void {
    const { bytes, start, valueStart, end } = entry;
    const revision = parseRevisionKey(bytes, start, valueStart);
    if (revision === undefined) throw this.#corrupt(entry.key, "cannot parse revision key");
    this.#revision = revision.main;
    const header = this.#header;
    if (header.read(bytes, valueStart, end)) {
      this.#liveKeys.add(bytes, header.keyStart, header.keyEnd, !revision.isTombstone);
    } else {
      const userKey = this.#userKey(entry.key, entry.value);
      this.#liveKeys.add(userKey, 0, userKey.length, !revision.isTombstone);
    }
  }

  #userKey(key: Uint8Array, value: Uint8Array): Uint8Array {
    try {
      return KeyValue.decode(value).key;
    } catch (error) {
      if (error instanceof DecodeError) {
        throw this.#corrupt(key, `cannot unmarshal value: ${error.message}`);
      }
      throw error;
    }
  }

  #corrupt(key: Uint8Array, reason: string): CorruptionError {
    return new CorruptionError(this.#file, `key ${Buffer.from(key).toString("hex")}`, reason);
  }

  #readStorageVersion({ key, value }: BucketEntry): void {
    if (Buffer.from(key).toString() === META_KEY.storageVersion) {
      const text = Buffer.from(value).toString();
      this.#version = /^\d+\.\d+\.\d+/.test(text) ? text : "";
    }
  }
}
