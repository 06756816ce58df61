/**
 * The results of the latest writes that had an ID: every one after the floor, up to the applied index. See
 * `member/log/duplicate-filter.ts`.
 *
 * Records are appended to pages, and cost the garbage collector nothing. Each links to the previous record of its hash
 * bucket, so evicting the oldest page only cuts off the ends of the chains.
 *
 *   stored page := lastIndex:f64  record*
 *   record      := key:u96  link:u32  user:u32  revision:f64  length:u16  detail     (big-endian)
 */
import { EMPTY_BYTES } from "../../../consensus/raft/messages.ts";
import { formatPosition, mix32 } from "../../../base/lib/write-id.ts";
import { type Backend, readJson } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { type MarkPosition, readKeyWord, readMarkIndex } from "./write-mark.ts";

export interface WriteResult {
  readonly userHash: number;
  /** The store's revision after the write. */
  readonly revision: number;
  /** At most `DETAIL_BYTES_MAX`. */
  readonly detail: Uint8Array;
}

interface Page {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  length: number;
  /** A copy of the page's header. */
  lastIndex: number;
}

interface StoredTable {
  /** The applied index. An older release leaves the table as it is, so the two then differ. */
  readonly index: number;
  readonly epoch: string;
  readonly floor: number;
  readonly firstPage: number;
  readonly endPage: number;
}

export const TABLE_BYTES_MAX: number = 5 * 1024 * 1024;
export const DETAIL_BYTES_MAX = 4096;
const PAGE_BYTES = 8192;
/** A small table has shorter pages, so that an eviction removes at most this fraction of it. */
const PAGE_FRACTION_MAX = 1 / 8;
/** A position is recent until later entries could fill this fraction of the table. Sending a new one costs CPU time. */
const RECENT_FRACTION = 1 / 16;
const PAGE_HEADER_BYTES = 8;
const LINK_OFFSET = 12;
const USER_OFFSET = 16;
const REVISION_OFFSET = 20;
const LENGTH_OFFSET = 28;
export const RECORD_BYTES = 30;
const BUCKET_BITS = 15;
const TABLE_KEY = Buffer.from("writeResults");

function pageKey(number: number): Buffer {
  return Buffer.from(`writeResults/${number.toString(16).padStart(10, "0")}`);
}

export class ResultTable {
  /** Members may differ in this, because only the leader's table decides what enters the log. */
  bytesMax: number = TABLE_BYTES_MAX;
  readonly #seed: number;
  #epoch: bigint | undefined;
  #epochHigh = 0;
  #epochLow = 0;
  #floor = 0;
  #pages: Page[] = [];
  /** Numbers `#pages[0]`. A record's address is its page's number times `PAGE_BYTES`, plus its offset. */
  #firstPage = 1;
  #bytes = 0;
  /**
   * For each bucket, the address of its latest record and an upper bound on that record's index. The bound ends most
   * searches before they read a page. It is allocated on first use.
   */
  #heads: Float64Array | undefined;
  #stored: StoredTable | undefined;
  #firstUnsavedPage = Infinity;

  /** Clients must not know `seed`, or they could put all their records into one bucket. */
  constructor(seed: number) {
    this.#seed = seed | 0;
  }

  /** Undefined while the cluster does not deduplicate. */
  get epoch(): bigint | undefined {
    return this.#epoch;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get #endPage(): number {
    return this.#firstPage + this.#pages.length;
  }

  /** Discards all records. `index` is that of the entry that starts the epoch. */
  startEpoch(epoch: bigint, index: number): void {
    this.endEpoch();
    this.#epoch = epoch;
    this.#epochHigh = Number(BigInt.asIntN(32, epoch >> 32n));
    this.#epochLow = Number(BigInt.asIntN(32, epoch));
    this.#floor = index;
  }

  endEpoch(): void {
    this.#epoch = undefined;
    this.#firstPage = this.#endPage;
    this.#pages = [];
    this.#bytes = 0;
    this.#heads = undefined;
  }

  /** True if the table has the result of every write that was applied after this position. */
  covers({ epochHigh, epochLow, index }: MarkPosition): boolean {
    const isSameEpoch = epochHigh === this.#epochHigh && epochLow === this.#epochLow;
    return this.#epoch !== undefined && isSameEpoch && index >= this.#floor;
  }

  /** Returns the position for new IDs, unless there is no epoch or the client has `used` a recent one. */
  getPosition(appliedIndex: number, used?: MarkPosition): string | undefined {
    if (this.#epoch === undefined) return undefined;
    const isRecent =
      used !== undefined &&
      this.covers(used) &&
      (appliedIndex - used.index) * RECORD_BYTES < this.bytesMax * RECENT_FRACTION;
    return isRecent ? undefined : formatPosition(this.#epoch, appliedIndex);
  }

  /** `data` is an entry with a write mark. */
  find(data: Uint8Array): WriteResult | undefined {
    const key0 = readKeyWord(data, 0);
    const key1 = readKeyWord(data, 1);
    const key2 = readKeyWord(data, 2);
    const index = readMarkIndex(data);
    const heads = this.#heads;
    const bucket = this.#bucketOf(key0, key1, key2);
    if (heads === undefined || heads[2 * bucket + 1]! < index) return undefined;
    for (let offset = heads[2 * bucket]! - this.#firstPage * PAGE_BYTES; offset > 0;) {
      const { view, bytes, lastIndex } = this.#pages[Math.floor(offset / PAGE_BYTES)]!;
      // Every attempt follows its position, and each older record would cost a miss in the CPU's cache.
      if (lastIndex < index) break;
      const at = offset & (PAGE_BYTES - 1);
      if (
        view.getInt32(at) === key0 &&
        view.getInt32(at + 4) === key1 &&
        view.getInt32(at + 8) === key2
      ) {
        const start = at + RECORD_BYTES;
        return {
          userHash: view.getInt32(at + USER_OFFSET),
          revision: view.getFloat64(at + REVISION_OFFSET),
          detail: bytes.subarray(start, start + view.getUint16(at + LENGTH_OFFSET)),
        };
      }
      offset -= view.getUint32(at + LINK_OFFSET);
    }
    return undefined;
  }

  /** Records the result of the entry at `index`, and evicts the oldest records if the table is full. */
  add(data: Uint8Array, index: number, { userHash, revision, detail }: WriteResult): void {
    if (this.#epoch === undefined) return;
    const pageBytesMax = Math.min(PAGE_BYTES, this.bytesMax * PAGE_FRACTION_MAX);
    let page = this.#pages.at(-1);
    if (page === undefined || page.length + RECORD_BYTES + detail.length > pageBytesMax) {
      while (this.#pages.length > 0 && this.#bytes + pageBytesMax > this.bytesMax) this.#evict();
      page = this.#addPage(EMPTY_BYTES);
    }
    const { view, length: at } = page;
    view.setFloat64(0, index);
    page.lastIndex = index;
    view.setInt32(at, readKeyWord(data, 0));
    view.setInt32(at + 4, readKeyWord(data, 1));
    view.setInt32(at + 8, readKeyWord(data, 2));
    view.setInt32(at + USER_OFFSET, userHash);
    view.setFloat64(at + REVISION_OFFSET, revision);
    view.setUint16(at + LENGTH_OFFSET, detail.length);
    if (detail.length > 0) page.bytes.set(detail, at + RECORD_BYTES);
    this.#linkNext(page);
    this.#firstUnsavedPage = Math.min(this.#firstUnsavedPage, this.#endPage - 1);
  }

  /** Adopts the backend's table if it is complete up to `appliedIndex`. Otherwise there is no epoch. */
  load(backend: Pick<Backend, "get">, appliedIndex: number): void {
    const stored = readJson(backend, buckets.meta, TABLE_KEY) as StoredTable | undefined;
    this.endEpoch();
    this.#stored = stored;
    this.#firstUnsavedPage = Infinity;
    this.#firstPage = stored?.endPage ?? 1;
    if (stored?.index !== appliedIndex) return;
    const pages = Array.from({ length: stored.endPage - stored.firstPage }, (_none, position) =>
      backend.get(buckets.meta, pageKey(stored.firstPage + position)),
    );
    if (!pages.every((content) => content !== undefined)) return;
    this.#firstPage = stored.firstPage;
    this.startEpoch(BigInt(stored.epoch), stored.floor);
    for (const content of pages) {
      const page = this.#addPage(content);
      while (page.length < content.length) this.#linkNext(page);
    }
  }

  /** Call when a checkpoint starts. */
  save(backend: Pick<Backend, "put" | "delete">, index: number): void {
    const [firstPage, endPage] = [this.#firstPage, this.#endPage];
    const evictedEnd = Math.min(firstPage, this.#stored?.endPage ?? 0);
    for (let number = this.#stored?.firstPage ?? 0; number < evictedEnd; number++) {
      backend.delete(buckets.meta, pageKey(number));
    }
    for (let number = Math.max(firstPage, this.#firstUnsavedPage); number < endPage; number++) {
      const { bytes, length } = this.#pages[number - firstPage]!;
      // The backend keeps the value, and the last page still changes.
      const content = number === endPage - 1 ? bytes.slice(0, length) : bytes.subarray(0, length);
      backend.put(buckets.meta, pageKey(number), content);
    }
    this.#firstUnsavedPage = Infinity;
    if (this.#epoch !== undefined) {
      this.#stored = { index, epoch: String(this.#epoch), floor: this.#floor, firstPage, endPage };
      backend.put(buckets.meta, TABLE_KEY, Buffer.from(JSON.stringify(this.#stored)));
    } else if (this.#stored !== undefined) {
      this.#stored = undefined;
      backend.delete(buckets.meta, TABLE_KEY);
    }
  }

  #addPage(content: Uint8Array): Page {
    const bytes = new Uint8Array(PAGE_BYTES);
    bytes.set(content);
    const view = new DataView(bytes.buffer);
    const page = { bytes, view, length: PAGE_HEADER_BYTES, lastIndex: view.getFloat64(0) };
    this.#pages.push(page);
    this.#bytes += page.length;
    return page;
  }

  /** Extends the last page by the record that follows its end. */
  #linkNext(page: Page): void {
    const { view, length: at } = page;
    const heads = (this.#heads ??= new Float64Array(2 * 2 ** BUCKET_BITS));
    const bucket = this.#bucketOf(view.getInt32(at), view.getInt32(at + 4), view.getInt32(at + 8));
    const address = (this.#endPage - 1) * PAGE_BYTES + at;
    view.setUint32(at + LINK_OFFSET, Math.min(address - heads[2 * bucket]!, 2 ** 30));
    heads[2 * bucket] = address;
    heads[2 * bucket + 1] = page.lastIndex;
    const size = RECORD_BYTES + view.getUint16(at + LENGTH_OFFSET);
    page.length += size;
    this.#bytes += size;
  }

  #evict(): void {
    const { view, length } = this.#pages.shift()!;
    this.#floor = view.getFloat64(0);
    this.#firstPage += 1;
    this.#bytes -= length;
  }

  #bucketOf(key0: number, key1: number, key2: number): number {
    return mix32(mix32(mix32(this.#seed, key0), key1), key2) >>> (32 - BUCKET_BITS);
  }
}
