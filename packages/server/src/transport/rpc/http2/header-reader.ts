/**
 * Reads header blocks: assembles HEADERS and CONTINUATION frames, decodes the block, and builds the `RequestHead`.
 *
 * Clients usually send the same headers repeatedly. While the dynamic table is unchanged, the same bytes decode to the
 * same head, so a few blocks are cached with their heads.
 */
import { unpooled } from "@kvorum/proto";
import { decodeHuffman } from "./hpack/huffman.ts";
import { enhanceYourCalm } from "./error-codes.ts";
import { DecodeCache, equalsRange } from "./hpack/decode-cache.ts";
import { HeaderList, type Literal } from "./hpack/header-list.ts";
import { HpackDecoder } from "./hpack/decoder.ts";
import { CONTINUATIONS_MAX, HEADER_BLOCK_BYTES_MAX, HEADER_TABLE_BYTES_MAX } from "./limits.ts";
import { areTrailersValid, parseRequestHead, type RequestHead } from "./request-head.ts";

const CACHED_BLOCK_BYTES_MAX = 512;

export class HeaderReader {
  readonly #decoder = new HpackDecoder(HEADER_TABLE_BYTES_MAX);
  readonly #cache = new DecodeCache<RequestHead>(CACHED_BLOCK_BYTES_MAX);
  readonly #templates = new HeadTemplates();
  #tableVersion = 0;
  #fragments: Buffer[] = [];
  #fragmentBytes = 0;

  /** Buffers a fragment of an incomplete block. Throws `ConnectionError` if the block grows too large. */
  addFragment(bytes: Buffer, start: number, end: number): void {
    this.#fragments.push(unpooled(bytes.subarray(start, end)));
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
    if (head !== undefined) this.#addToCache(bytes, start, end, head, list.writeId);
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
    return this.#cache.get(bytes, start, end) ?? this.#templates.get(bytes, start, end);
  }

  #addToCache(
    bytes: Buffer,
    start: number,
    end: number,
    head: RequestHead,
    writeId?: Literal,
  ): void {
    const { version } = this.#decoder;
    if (version !== this.#tableVersion) {
      // The table has changed, so clear the cache. Do not cache this block either: it may have made the change itself,
      // and then the same bytes may decode differently next time.
      this.#tableVersion = version;
      this.#cache.clear();
      this.#templates.clear();
      return;
    }
    if (writeId === undefined) this.#cache.add(bytes, start, end, head);
    else if (end - start <= CACHED_BLOCK_BYTES_MAX && !head.isTruncated) {
      this.#templates.add(bytes, start, end, writeId, head);
    }
  }
}

const TEMPLATES_MAX = 8;
const HUFFMAN_FLAG = 0x80;
/** A string of this length or more has further length bytes (RFC 7541, section 5.2). No valid ID is that long. */
const LENGTH_MASK = 0x7f;

interface Template {
  /** The parts of the block around the ID's string literal. */
  readonly before: Buffer;
  readonly after: Buffer;
  readonly head: RequestHead;
}

/** Caches the heads of header blocks that differ only in their write ID. Valid while the dynamic table is unchanged. */
class HeadTemplates {
  #templates: Template[] = [];

  /** Returns `undefined` if the block has to be decoded, which also finds any error in it. */
  get(bytes: Buffer, start: number, end: number): RequestHead | undefined {
    for (const { before, after, head } of this.#templates) {
      const idStart = start + before.length;
      const idEnd = end - after.length;
      if (idStart >= idEnd || !equalsRange(after, bytes, idEnd, end)) continue;
      if (!equalsRange(before, bytes, start, idStart)) continue;
      const id = decodeShortString(bytes, idStart, idEnd);
      if (id !== undefined) return head.withWriteId(id);
    }
    return undefined;
  }

  add(bytes: Buffer, start: number, end: number, id: Literal, head: RequestHead): void {
    const before = unpooled(bytes.subarray(start, id.start));
    const after = unpooled(bytes.subarray(id.end, end));
    this.#templates.unshift({ before, after, head });
    if (this.#templates.length > TEMPLATES_MAX) this.#templates.pop();
  }

  clear(): void {
    if (this.#templates.length > 0) this.#templates = [];
  }
}

/** Returns `undefined` unless the range holds exactly one valid string literal. */
function decodeShortString(bytes: Buffer, start: number, end: number): string | undefined {
  const length = bytes[start]! & LENGTH_MASK;
  if (length === LENGTH_MASK || start + 1 + length !== end) return undefined;
  return (bytes[start]! & HUFFMAN_FLAG) === 0
    ? bytes.toString("latin1", start + 1, end)
    : decodeHuffman(bytes, start + 1, end);
}
