/** Visits the stored versions in revision order. It reads only the key-meta bucket and the index, and no values. */
import type { Slicer } from "../../../base/lib/steps.ts";
import type { FrozenView } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { TreeIndex } from "../index/tree-index.ts";
import { KeyMetaReader } from "./key-meta.ts";

export interface VersionScan {
  readonly index: TreeIndex;
  /** The view must contain `revision`. */
  readonly freeze: () => Promise<FrozenView>;
  /** The scan leaves out later versions. */
  readonly revision: number;
  readonly prefix: string;
  readonly slicer: Slicer;
}

/**
 * `replacedAt` is the revision of the key's next version, or Infinity. `meta` and `keyIndex` are valid only during the
 * call.
 */
export type VisitVersion = (
  key: string,
  meta: KeyMetaReader,
  replacedAt: number,
  keyIndex: KeyIndex,
) => void;

/** Yields after each page, so that the caller can report progress or stop. */
export async function* scanVersions(scan: VersionScan, visit: VisitVersion): AsyncGenerator<void> {
  const meta = new KeyMetaReader();
  const view = await scan.freeze();
  try {
    for await (const pages of entryBatches(view.iterate(buckets.keyMeta))) {
      for (const [, page] of pages) {
        for (meta.open(page); meta.next() && meta.main <= scan.revision;)
          visitEntry(scan, meta, visit);
        if (scan.slicer.shouldYield) await scan.slicer.pause();
        yield;
      }
    }
  } finally {
    await view.close();
  }
}

function visitEntry(
  { index, prefix, slicer }: VersionScan,
  meta: KeyMetaReader,
  visit: VisitVersion,
): void {
  const { key, main, sub } = meta;
  slicer.count(1, key.length);
  const keyIndex = key.startsWith(prefix) ? index.peek(key) : undefined;
  if (keyIndex === undefined) return;
  const position = keyIndex.positionAt(main);
  // A compaction removes a version from the index before it removes it from the pages.
  if (position < 0) return;
  const next = position + 1 < keyIndex.length ? keyIndex.mainAt(position + 1) : Infinity;
  // A transaction can change a key twice.
  visit(key, meta, keyIndex.subAt(position) === sub ? next : main, keyIndex);
}
