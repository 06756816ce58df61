/**
 * Traverses a B+ tree in key order, one leaf page at a time, holding one page per level in memory.
 *
 * The keys of a child lie in [its key in the branch, the next key in the branch). Checking this on every page
 * ensures that the whole tree is ordered. It also terminates the traversal if page references form a cycle,
 * because a page that is reached twice cannot satisfy both ranges.
 */
import { asBuffer, compareBytes } from "../../lib/bytes.ts";
import {
  type BranchElement,
  corruptPageError,
  decodeBranch,
  decodeLeaf,
  isLeaf,
  type LeafElement,
  type Page,
} from "./page-decoder.ts";
import type { PageReader, PageVisitor } from "./page-reader.ts";

/** No valid tree is deeper, because a branch has at least two children and a file has fewer than 2^53 pages. */
const DEPTH_MAX = 54;

export interface TreeReference {
  readonly page: number;
  /** The file offset at which the page id is stored. */
  readonly offset: number;
}

interface SubtreeBounds {
  readonly from: Buffer | undefined;
  readonly to: Buffer | undefined;
}

/** The traversal position in a branch page. */
interface Position {
  readonly children: readonly BranchElement[];
  readonly to: Buffer | undefined;
  next: number;
}

/**
 * Yields all elements. A batch spans all leaf pages that are currently buffered, because awaiting each page
 * would take as long as decoding it. A batch is valid only until the next one is requested.
 */
export async function* readTree(
  pages: PageReader,
  root: TreeReference,
  visitor?: PageVisitor,
): AsyncGenerator<readonly LeafElement[]> {
  const path: Position[] = [];
  let reference: TreeReference | undefined = root;
  let range: SubtreeBounds = { from: undefined, to: undefined };
  let batch: LeafElement[] = [];
  while (reference !== undefined) {
    let page = pages.readBuffered(reference.page, reference.offset, visitor);
    if (page === undefined) {
      if (batch.length > 0) yield batch;
      batch = [];
      page = await pages.read(reference.page, reference.offset, visitor);
    }
    if (isLeaf(page)) {
      const elements = decodeLeaf(page);
      assertInRange(page, elements, range);
      for (const element of elements) batch.push(element);
    } else {
      descend(path, page, range);
    }
    [reference, range] = nextChild(path);
  }
  if (batch.length > 0) yield batch;
}

function descend(path: Position[], page: Page, range: SubtreeBounds): void {
  // Copy the page, because its buffer is reused before its last child is read.
  const children = decodeBranch({ ...page, bytes: Buffer.from(page.bytes) });
  assertInRange(page, children, range);
  path.push({ children, to: range.to, next: 0 });
  if (path.length > DEPTH_MAX) {
    throw corruptPageError(page, 0, `tree deeper than ${DEPTH_MAX} pages`);
  }
}

/** Advances to the next unvisited child. */
function nextChild(path: Position[]): [TreeReference | undefined, SubtreeBounds] {
  for (let top = path.at(-1); top !== undefined; path.pop(), top = path.at(-1)) {
    const child = top.children[top.next++];
    if (child !== undefined) {
      const range = { from: child.key, to: top.children[top.next]?.key ?? top.to };
      return [{ page: child.child, offset: child.offset }, range];
    }
  }
  return [undefined, { from: undefined, to: undefined }];
}

/** The keys of a page are sorted, so checking the first and the last is enough. */
function assertInRange(
  page: Page,
  elements: readonly { key: Uint8Array }[],
  range: SubtreeBounds,
): void {
  const first = elements[0]?.key;
  const last = elements.at(-1)?.key;
  if (first !== undefined && range.from !== undefined && compareBytes(first, range.from) < 0) {
    const keys = `${asBuffer(first).toString("hex")} < ${range.from.toString("hex")}`;
    throw corruptPageError(page, 0, `first key is less than its branch key: ${keys}`);
  }
  if (last !== undefined && range.to !== undefined && compareBytes(last, range.to) >= 0) {
    const keys = `${asBuffer(last).toString("hex")} >= ${range.to.toString("hex")}`;
    throw corruptPageError(page, 0, `last key overlaps the range of the next page: ${keys}`);
  }
}
