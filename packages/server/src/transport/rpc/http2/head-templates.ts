/** Caches the heads of header blocks that differ only in their write ID. Valid while the dynamic table is unchanged. */
import { equalsRange } from "./hpack/decode-cache.ts";
import type { Literal } from "./hpack/header-list.ts";
import { decodeHuffman } from "./hpack/huffman.ts";
import type { RequestHead } from "./request-head.ts";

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

export class HeadTemplates {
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
    const before = Buffer.from(bytes.subarray(start, id.start));
    const after = Buffer.from(bytes.subarray(id.end, end));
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
