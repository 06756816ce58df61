/**
 * Reads header blocks: assembles HEADERS and CONTINUATION frames, decodes the block, and builds the `RequestHead`.
 *
 * Clients usually send the same headers repeatedly. While the dynamic table is unchanged, the same bytes decode to the
 * same head, so a few blocks are cached with their heads.
 */
import { enhanceYourCalm } from "./error-codes.ts";
import { HeaderList } from "./hpack/header-list.ts";
import { HpackDecoder } from "./hpack/decoder.ts";
import { CONTINUATIONS_MAX, HEADER_BLOCK_BYTES_MAX, HEADER_TABLE_BYTES_MAX } from "./limits.ts";
import { areTrailersValid, parseRequestHead, type RequestHead } from "./request-head.ts";

const CACHE_ENTRIES_MAX = 8;
const CACHED_BLOCK_BYTES_MAX = 512;

interface CacheEntry {
  readonly block: Buffer;
  readonly head: RequestHead;
}

function equalsRange(block: Buffer, bytes: Buffer, start: number, end: number): boolean {
  if (block.length !== end - start) return false;
  for (let index = 0; index < block.length; index++) {
    if (block[index] !== bytes[start + index]) return false;
  }
  return true;
}

export class HeaderReader {
  readonly #decoder = new HpackDecoder(HEADER_TABLE_BYTES_MAX);
  #cache: CacheEntry[] = [];
  #tableVersion = 0;
  #nextCacheSlot = 0;
  #fragments: Buffer[] = [];
  #fragmentBytes = 0;

  /** Buffers a fragment of an incomplete block. Throws `ConnectionError` if the block grows too large. */
  addFragment(bytes: Buffer, start: number, end: number): void {
    this.#fragments.push(Buffer.from(bytes.subarray(start, end)));
    this.#fragmentBytes += end - start;
    // The first fragment came with HEADERS.
    if (this.#fragments.length > 1 + CONTINUATIONS_MAX) {
      throw enhanceYourCalm("too many CONTINUATION frames");
    }
    if (this.#fragmentBytes > HEADER_BLOCK_BYTES_MAX) {
      throw enhanceYourCalm("header block too large");
    }
  }

  /** Returns the fragments as one block and clears them. */
  takeFragments(): Buffer {
    const block = Buffer.concat(this.#fragments, this.#fragmentBytes);
    this.#fragments = [];
    this.#fragmentBytes = 0;
    return block;
  }

  get retainedBytes(): number {
    return this.#fragmentBytes;
  }

  /** Returns the request head, or `undefined` if the request is malformed. Throws `ConnectionError`. */
  readRequest(bytes: Buffer, start: number, end: number): RequestHead | undefined {
    const cached = this.#lookUp(bytes, start, end);
    if (cached !== undefined) return cached;
    const list = new HeaderList();
    this.#decoder.decode(bytes, start, end, list);
    const head = parseRequestHead(list);
    if (head !== undefined) this.#addToCache(bytes, start, end, head);
    return head;
  }

  /** Returns true if the trailers are well formed. Throws `ConnectionError`. */
  readTrailers(bytes: Buffer, start: number, end: number): boolean {
    const list = new HeaderList();
    this.#decoder.decode(bytes, start, end, list);
    return !list.isOverLimit && areTrailersValid(list.fields);
  }

  #lookUp(bytes: Buffer, start: number, end: number): RequestHead | undefined {
    if (this.#tableVersion !== this.#decoder.version) return undefined;
    for (let index = 0; index < this.#cache.length; index++) {
      const { block, head } = this.#cache[index]!;
      if (equalsRange(block, bytes, start, end)) return head;
    }
    return undefined;
  }

  #addToCache(bytes: Buffer, start: number, end: number, head: RequestHead): void {
    const { version } = this.#decoder;
    if (version !== this.#tableVersion) {
      // The table has changed, so clear the cache. Do not cache this block either: it may have made the change itself,
      // and then the same bytes may decode differently next time.
      this.#tableVersion = version;
      if (this.#cache.length > 0) this.#cache = [];
      this.#nextCacheSlot = 0;
      return;
    }
    if (end - start > CACHED_BLOCK_BYTES_MAX) return;
    this.#cache[this.#nextCacheSlot] = { block: Buffer.from(bytes.subarray(start, end)), head };
    this.#nextCacheSlot = (this.#nextCacheSlot + 1) % CACHE_ENTRIES_MAX;
  }
}
