/**
 * Reads a bbolt image of any page size, with or without a stored freelist, directly from the file. Memory use
 * depends on the largest value, not on the size of the image.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { EntrySlice } from "../../../base/lib/entry-slice.ts";
import { sizeWithoutDigest } from "../digest.ts";
import type { RandomAccessSource } from "../../../base/env/random-access-source.ts";
import { decodeMeta, META_BYTES, type Meta } from "./meta.ts";
import { decodeLeaf, type LeafElement } from "./page-decoder.ts";
import { PageReader, type PageVisitor } from "./page-reader.ts";
import { PageUsage } from "./page-usage.ts";
import { FIRST_DATA_PAGE, PAGE_HEADER_BYTES, readPageHeader, readUint64 } from "./page.ts";
import { readTree } from "./tree-reader.ts";
import { BUCKET_HEADER_BYTES } from "./tree-writer.ts";

/** The possible offsets of the second meta page: bbolt tries page sizes from 1 KiB to 16 MiB. */
const PAGE_SIZE_EXPONENTS = { min: 10, max: 24 };

/** A top-level bucket of an open image. */
export interface BucketReference {
  readonly name: string;
  readonly element: Pick<LeafElement, "key" | "value" | "offset" | "offsetOfValue">;
}

export class ImageReader {
  readonly #pages: PageReader;

  private constructor(pages: PageReader) {
    this.#pages = pages;
  }

  /**
   * Opens the image at the start of `source`. Trailing data (a digest, space preallocated by bbolt) is
   * ignored. Throws `CorruptionError` if there is no valid meta page or the image is truncated.
   */
  static async open(source: RandomAccessSource): Promise<ImageReader> {
    const meta = await readMeta(source);
    const needed = meta.highWater * meta.pageSize;
    const available = sizeWithoutDigest(source.size);
    if (needed > available) {
      const pages = `${meta.highWater} pages of ${meta.pageSize} bytes`;
      const reason = `truncated: ${pages} need ${needed} bytes, but the file has ${available}`;
      throw new CorruptionError(source.name, available, reason);
    }
    return new ImageReader(new PageReader(source, meta));
  }

  get meta(): Meta {
    return this.#pages.meta;
  }

  /** The size of the image, which bbolt calls the transaction size. */
  get bytes(): number {
    return this.meta.highWater * this.meta.pageSize;
  }

  /** The underlying page reader, for page-level checks. */
  get pages(): PageReader {
    return this.#pages;
  }

  /** Yields the top-level buckets in name order. */
  async *buckets(visitor?: PageVisitor): AsyncGenerator<BucketReference> {
    const root = { page: this.meta.root, offset: 0 };
    for await (const elements of readTree(this.#pages, root, visitor)) {
      // Copy the elements, because reading a bucket reuses their memory.
      yield* elements.map((element) => this.#toBucketReference(element));
    }
  }

  #toBucketReference(element: LeafElement): BucketReference {
    const { isBucket, offset, offsetOfValue } = element;
    const key = Buffer.from(element.key);
    if (!isBucket) {
      throw this.#corrupt(offset, `nil bucket: key ${key.toString("hex")} in the root`);
    }
    const value = Buffer.from(element.value);
    return { name: key.toString(), element: { key, value, offset, offsetOfValue } };
  }

  async bucket(name: string): Promise<BucketReference | undefined> {
    for await (const bucket of this.buckets()) {
      if (bucket.name === name) return bucket;
    }
    return undefined;
  }

  /**
   * Yields the entries of a bucket in key order, in batches of up to a few MiB. A batch is valid only until
   * the next one is requested, so copy any entries that must be retained.
   */
  async *entries(
    bucket: BucketReference,
    visitor?: PageVisitor,
  ): AsyncGenerator<readonly EntrySlice[]> {
    const { value, offset } = bucket.element;
    if (value.length < BUCKET_HEADER_BYTES) {
      throw this.#corrupt(offset, `bucket ${bucket.name} has no root`);
    }
    const root = readUint64(toBuffer(value), 0);
    if (root === 0) {
      yield this.#assertNotNested(bucket, this.#inlineElements(bucket));
      return;
    }
    for await (const elements of readTree(this.#pages, { page: root, offset }, visitor)) {
      yield this.#assertNotNested(bucket, elements);
    }
  }

  #inlineElements({ name, element }: BucketReference): readonly LeafElement[] {
    const bytes = toBuffer(element.value).subarray(BUCKET_HEADER_BYTES);
    if (bytes.length < PAGE_HEADER_BYTES) {
      throw this.#corrupt(element.offset, `bucket ${name} has no inline page`);
    }
    const offset = element.offsetOfValue + BUCKET_HEADER_BYTES;
    return decodeLeaf({ header: readPageHeader(bytes), bytes, file: this.#pages.file, offset });
  }

  #assertNotNested(
    bucket: BucketReference,
    elements: readonly LeafElement[],
  ): readonly LeafElement[] {
    const nested = elements.find((element) => element.isBucket);
    if (nested !== undefined) {
      throw this.#corrupt(nested.offset, `bucket ${bucket.name} contains a nested bucket`);
    }
    return elements;
  }

  #corrupt(offset: number, reason: string): CorruptionError {
    return new CorruptionError(this.#pages.file, offset, reason);
  }
}

/** Returns the valid meta page with the higher transaction id. */
async function readMeta(source: RandomAccessSource): Promise<Meta> {
  const first = await readMetaAt(source, 0);
  if (typeof first !== "string") {
    const second = await readMetaAt(source, first.pageSize);
    const isSecondNewer = typeof second !== "string" && second.txid > first.txid;
    return assertBounds(isSecondNewer ? second : first, source.name);
  }
  for (let exponent = PAGE_SIZE_EXPONENTS.min; exponent <= PAGE_SIZE_EXPONENTS.max; exponent++) {
    const second = await readMetaAt(source, 2 ** exponent);
    if (typeof second !== "string" && second.pageSize === 2 ** exponent) {
      return assertBounds(second, source.name);
    }
  }
  throw new CorruptionError(source.name, 0, `no valid meta page: ${first}`);
}

async function readMetaAt(source: RandomAccessSource, offset: number): Promise<Meta | string> {
  if (source.size - offset < META_BYTES) return "file too short for a meta page";
  return decodeMeta(toBuffer(await source.read(offset, META_BYTES)));
}

function assertBounds(meta: Meta, file: string): Meta {
  const { highWater, root, pageSize } = meta;
  if (!Number.isSafeInteger(highWater * pageSize) || highWater <= FIRST_DATA_PAGE) {
    throw new CorruptionError(file, 0, `invalid high water mark ${highWater}`);
  }
  if (root < FIRST_DATA_PAGE || root >= highWater) {
    throw new CorruptionError(file, 0, `root page ${root} out of bounds [2, ${highWater})`);
  }
  return meta;
}

/** Yields the entries of every bucket in batches, in order, and validates the file's structure. */
export async function* readImage(
  source: RandomAccessSource,
): AsyncGenerator<readonly [bucket: string, entries: readonly EntrySlice[]]> {
  const image = await ImageReader.open(source);
  const usage = new PageUsage(image.meta.highWater);
  for await (const bucket of image.buckets(usage)) {
    for await (const entries of image.entries(bucket, usage)) yield [bucket.name, entries];
  }
  await usage.finish(image.pages);
}
