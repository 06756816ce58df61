/**
 * The layout of an image. It is computed before the first byte is written, because the leading meta pages record the
 * root page and the high water mark, and a sender reports the total size first. Planning reads the lengths of every
 * entry once, and buffers one page's worth per tree level.
 */
import type { BucketSource } from "./bucket-source.ts";
import { PageAllocator } from "./page-allocator.ts";
import { DEFAULT_PAGE_SIZE } from "./page.ts";
import { TreeLayout } from "./tree-layout.ts";
import { BUCKET_HEADER_BYTES } from "./tree-writer.ts";

export interface ImagePlan {
  readonly pageSize: number;
  /** Page id of the root bucket's tree. */
  readonly root: number;
  readonly highWater: number;
  /** The size of the image: the high water mark times the page size. */
  readonly bytes: number;
}

/** `buckets` must be sorted by name. Rejects if a source fails. */
export async function planImage(
  buckets: readonly BucketSource[],
  pageSize: number = DEFAULT_PAGE_SIZE,
): Promise<ImagePlan> {
  const pages = new PageAllocator();
  const rootBucket = new TreeLayout({ pageSize, pages, inline: false });
  for (const bucket of buckets) {
    const tree = new TreeLayout({ pageSize, pages, inline: true });
    for await (const batch of bucket.lengths()) {
      addLengths(tree, batch);
    }
    const root = tree.finish();
    const inlineBytes = root.kind === "inline" ? root.contentBytes : 0;
    rootBucket.add(Buffer.byteLength(bucket.name), BUCKET_HEADER_BYTES + inlineBytes);
  }
  const root = rootBucket.finish();
  return {
    pageSize,
    root: root.kind === "page" ? root.id : 0,
    highWater: pages.highWater,
    bytes: pages.highWater * pageSize,
  };
}

function addLengths(tree: TreeLayout, pairs: ArrayLike<number>): void {
  for (let index = 0; index + 1 < pairs.length; index += 2) {
    tree.add(pairs[index] ?? 0, pairs[index + 1] ?? 0);
  }
}
