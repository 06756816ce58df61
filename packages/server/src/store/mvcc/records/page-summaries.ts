/**
 * Summarizes each page of the key-meta bucket in memory. A compaction can then find the pages that it changes, hash the
 * store and measure the live data without reading the other pages or their records.
 */
import { crc32c } from "../../../base/lib/crc32c.ts";
import { combineCrc32c } from "../../../base/lib/crc32c-ranges.ts";
import { searchLast } from "../../../base/lib/partition-point.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import type { FrozenView } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import { lengthDelimitedBytes } from "../change.ts";
import {
  encodeRevision,
  REVISION_BYTES,
  revisionMain,
  revisionSub,
  TOMBSTONE_KEY_BYTES,
} from "../revision.ts";
import { KeyMetaReader } from "./key-meta.ts";

/** Returns the length of a version's key and value in etcd's format, which its checksum covers. */
export function hashedBytesOf({ isTombstone, keyLength, recordBytes }: KeyMetaReader): number {
  return isTombstone
    ? TOMBSTONE_KEY_BYTES + lengthDelimitedBytes(keyLength)
    : REVISION_BYTES + recordBytes;
}

export class PageSummary {
  /** The revision under which the page is stored. */
  readonly main: number;
  readonly sub: number;
  lastMain: number;
  lastSub: number;
  bytes = 0;
  /** Tells the page from its earlier versions, which have the same key. */
  pageCrc = 0;
  entries = 0;
  records = 0;
  recordBytes = 0;
  /** The CRC-32C of each version in etcd's format, once a compaction has read the records. */
  checksums: Int32Array | undefined = undefined;
  /** The CRC-32C of all versions, which is valid only with `checksums`, and the length that it covers. */
  crc = 0;
  hashedBytes = 0;
  /** The last compaction that has dropped one of the versions from the index. */
  droppedAt = 0;

  constructor(main: number, sub: number) {
    this.main = main;
    this.sub = sub;
    this.lastMain = main;
    this.lastSub = sub;
  }

  static of(key: Uint8Array, page: Uint8Array): PageSummary {
    const summary = new PageSummary(revisionMain(key), revisionSub(key));
    const meta = new KeyMetaReader();
    for (meta.open(page); meta.next();) summary.add(meta, undefined);
    summary.pageCrc = crc32c(page) | 0;
    return summary;
  }

  /** Summarizes the concatenation of one or more parts, which is `page`. */
  static concat(parts: readonly PageSummary[], page: Uint8Array): PageSummary {
    const first = parts[0]!;
    const summary = parts.length === 1 ? first : new PageSummary(first.main, first.sub);
    summary.pageCrc = crc32c(page) | 0;
    if (summary === first) return summary;
    if (parts.every(({ checksums }) => checksums !== undefined)) {
      summary.checksums = new Int32Array(parts.reduce((sum, { entries }) => sum + entries, 0));
    }
    for (const part of parts) {
      summary.checksums?.set(part.checksums!, summary.entries);
      summary.crc = combineCrc32c(summary.crc, part.crc, part.hashedBytes) | 0;
      summary.hashedBytes += part.hashedBytes;
      summary.lastMain = part.lastMain;
      summary.lastSub = part.lastSub;
      summary.bytes += part.bytes;
      summary.entries += part.entries;
      summary.records += part.records;
      summary.recordBytes += part.recordBytes;
    }
    return summary;
  }

  get key(): Uint8Array {
    return encodeRevision(this.main, this.sub);
  }

  describes(page: Uint8Array | undefined): page is Uint8Array {
    return page?.length === this.bytes && (crc32c(page) | 0) === this.pageCrc;
  }

  setChecksums(page: Uint8Array, checksums: Int32Array): void {
    const meta = new KeyMetaReader();
    this.checksums = checksums;
    this.crc = 0;
    this.hashedBytes = 0;
    meta.open(page);
    for (let i = 0; meta.next(); i++) this.#addChecksum(meta, checksums[i]!);
  }

  /** Counts the next entry. The caller sets `checksums`. */
  add(meta: KeyMetaReader, checksum: number | undefined): void {
    this.lastMain = meta.main;
    this.lastSub = meta.sub;
    this.bytes += meta.end - meta.start;
    this.entries++;
    if (!meta.isTombstone) this.records++;
    this.recordBytes += meta.recordBytes;
    if (checksum !== undefined) this.#addChecksum(meta, checksum);
  }

  #addChecksum(meta: KeyMetaReader, checksum: number): void {
    const bytes = hashedBytesOf(meta);
    this.crc = combineCrc32c(this.crc, checksum, bytes) | 0;
    this.hashedBytes += bytes;
  }
}

export class PageSummaries {
  /** All versions up to this revision are in the summarized pages. */
  revision = 0;
  /** Set if a page was left out. Even its key may be wrong, so only a repair makes the summaries complete. */
  hasCorrupt = false;
  /** A page that the engine has lost, or has replaced with an earlier version. A repair rebuilds it. */
  lost: PageSummary | undefined = undefined;
  #pages: PageSummary[] = [];
  /** Pages from this key on have not been summarized, so no compaction has changed them. */
  #end: Uint8Array = encodeRevision(0, 0);

  /** In revision order. */
  get all(): readonly PageSummary[] {
    return this.#pages;
  }

  /** Adds the pages that are new in `view`, which must contain `revision`. Calls may overlap. */
  async extend(view: FrozenView, revision: number, slicer: Slicer): Promise<void> {
    const iterator = view.iterate(buckets.keyMeta, { gte: this.#end, corruptAsEmpty: true });
    for await (const pages of entryBatches(iterator)) {
      for (const [key, page] of pages) this.#append(key, page);
      await slicer.pause();
    }
    this.revision = Math.max(this.revision, revision);
  }

  /** Returns the position of the only page that can hold a version, or −1. */
  positionOf(main: number, sub: number): number {
    return searchLast(
      this.#pages,
      (page) => page.main < main || (page.main === main && page.sub <= sub),
    );
  }

  /** Returns the pages that can hold the main revisions from `first` up to and including `last`. */
  between(first: number, last: number): PageSummary[] {
    const start = Math.max(0, this.positionOf(first, 0));
    return this.#pages.slice(start, this.positionOf(last, Infinity) + 1);
  }

  /** Replaces the first `count` pages with those that a compaction has left of them. */
  replaceFirst(count: number, pages: readonly PageSummary[]): void {
    this.#pages = pages.concat(this.#pages.slice(count));
  }

  #append(key: Uint8Array, page: Uint8Array): void {
    this.hasCorrupt ||= page.length === 0;
    if (page.length === 0 || Buffer.compare(key, this.#end) < 0) return;
    const summary = PageSummary.of(key, page);
    this.#pages.push(summary);
    this.#end = encodeRevision(summary.lastMain, summary.lastSub + 1);
  }
}
