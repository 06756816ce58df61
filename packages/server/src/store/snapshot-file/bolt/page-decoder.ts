/**
 * Decodes and validates a page. Throws `CorruptionError` for an element array longer than the page, a key or value
 * outside the page, an empty key, out-of-order keys or unknown flags. Keys and values are views into the page.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { EntrySlice } from "../../../base/lib/entry-slice.ts";
import {
  BUCKET_ELEMENT_FLAG,
  ELEMENT_BYTES,
  PAGE_FLAG,
  PAGE_HEADER_BYTES,
  type PageHeader,
  pageTypeName,
  readUint32,
  readUint64,
} from "./page.ts";

/** A page in memory, including its overflow pages, and its location in the file. */
export interface Page {
  readonly header: PageHeader;
  readonly bytes: Buffer;
  readonly file: string;
  /** Offset of `bytes` in the file. */
  readonly offset: number;
}

interface ElementExtent {
  readonly index: number;
  readonly pos: number;
  readonly keyStart: number;
  readonly valueStart: number;
  readonly end: number;
}

/** An element of a leaf page. `bytes` is the page's buffer. */
export class LeafElement extends EntrySlice {
  declare readonly isBucket: boolean;
  /** The file offset of the 16-byte element header. */
  declare readonly offset: number;
  declare readonly offsetOfValue: number;

  constructor(page: Page, { pos, keyStart, valueStart, end }: ElementExtent, isBucket: boolean) {
    super(page.bytes, keyStart, valueStart, end);
    this.isBucket = isBucket;
    this.offset = page.offset + pos;
    this.offsetOfValue = page.offset + valueStart;
  }
}

export interface BranchElement {
  /** The lowest key that the child may hold, without a value. */
  readonly from: EntrySlice;
  readonly child: number;
  readonly offset: number;
}

export function isLeaf(page: Page): boolean {
  return page.header.flags === PAGE_FLAG.leaf;
}

/** Appends the page's elements to `elements`, and returns that array. */
export function decodeLeaf(page: Page, elements: LeafElement[] = []): LeafElement[] {
  assertFlags(page, PAGE_FLAG.leaf);
  assertCount(page);
  const { bytes, header } = page;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let last: LeafElement | undefined = undefined;
  for (let index = 0; index < header.count; index++) {
    const pos = PAGE_HEADER_BYTES + ELEMENT_BYTES * index;
    const flags = view.getUint32(pos, true);
    if (flags > BUCKET_ELEMENT_FLAG) {
      throw corruptPageError(page, pos, `leaf element ${index} has unknown flags ${flags}`);
    }
    const keyStart = pos + view.getUint32(pos + 4, true);
    const valueStart = keyStart + view.getUint32(pos + 8, true);
    const end = valueStart + view.getUint32(pos + 12, true);
    const extent = { index, pos, keyStart, valueStart, end };
    assertInside(page, extent);
    const element = new LeafElement(page, extent, flags !== 0);
    if (last !== undefined && compareKeys(view, last, element) >= 0) {
      throw keyOrderError(page, pos, last.key, element.key);
    }
    elements.push(element);
    last = element;
  }
  return elements;
}

/** Skips the common prefix four bytes at a time, because adjacent revisions differ only in their last bytes. */
function compareKeys(page: DataView, a: EntrySlice, b: EntrySlice): number {
  const common = Math.min(a.keyLength, b.keyLength);
  let offset = 0;
  while (
    offset + 4 <= common &&
    page.getInt32(a.start + offset) === page.getInt32(b.start + offset)
  ) {
    offset += 4;
  }
  for (; offset < common; offset++) {
    const difference = page.getUint8(a.start + offset) - page.getUint8(b.start + offset);
    if (difference !== 0) return difference;
  }
  return a.keyLength - b.keyLength;
}

export function decodeBranch(page: Page): BranchElement[] {
  assertFlags(page, PAGE_FLAG.branch);
  assertCount(page);
  const { bytes, header } = page;
  if (header.count === 0) throw corruptPageError(page, 0, "branch without children");
  const elements: BranchElement[] = [];
  for (let index = 0; index < header.count; index++) {
    const pos = PAGE_HEADER_BYTES + ELEMENT_BYTES * index;
    const keyStart = pos + readUint32(bytes, pos);
    const end = keyStart + readUint32(bytes, pos + 4);
    assertInside(page, { index, pos, keyStart, valueStart: end, end });
    const from = new EntrySlice(bytes, keyStart, end, end);
    const last = elements.at(-1)?.from;
    if (last !== undefined && last.compare(from) >= 0) {
      throw keyOrderError(page, pos, last.key, from.key);
    }
    elements.push({ from, child: readUint64(bytes, pos + 8), offset: page.offset + pos });
  }
  return elements;
}

export function assertFlags(page: Page, flags: number): void {
  if (page.header.flags !== flags) {
    const actual = pageTypeName(page.header.flags);
    throw corruptPageError(page, 8, `type is ${actual}, expected ${pageTypeName(flags)}`);
  }
}

export function corruptPageError(page: Page, pos: number, problem: string): CorruptionError {
  return new CorruptionError(page.file, page.offset + pos, `page ${page.header.id}: ${problem}`);
}

function assertCount(page: Page): void {
  if (PAGE_HEADER_BYTES + ELEMENT_BYTES * page.header.count > page.bytes.length) {
    throw corruptPageError(page, 10, `${page.header.count} elements do not fit`);
  }
}

function assertInside(page: Page, { index, pos, keyStart, valueStart, end }: ElementExtent): void {
  const dataStart = PAGE_HEADER_BYTES + ELEMENT_BYTES * page.header.count;
  if (keyStart < dataStart || end > page.bytes.length) {
    const range = `[${keyStart}, ${end})`;
    throw corruptPageError(page, pos, `element ${index} points outside of the page: ${range}`);
  }
  if (valueStart === keyStart) {
    throw corruptPageError(page, pos, `element ${index} has an empty key`);
  }
}

function keyOrderError(
  page: Page,
  pos: number,
  last: Uint8Array,
  key: Uint8Array,
): CorruptionError {
  const [before, after] = [last, key].map((bytes) => toBuffer(bytes).toString("hex"));
  return corruptPageError(page, pos, `key ${after} after ${before}`);
}
