import { ChunkedNumberList } from "../../lib/chunked-list.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import { sortedRevisions } from "../../mvcc/compaction/sorted-revisions.ts";
import type { TimeSlicer } from "../../mvcc/time-slicer.ts";
import type { RevisionMetaStore } from "./revision-meta-store.ts";

const SLICE_KEYS = 512;

/**
 * Prunes the metadata of revisions that have no version left in the store, once they make up about half of
 * the total. The compaction to `revision` must already have updated the index.
 */
export async function pruneRevisionMeta(
  revisionMeta: RevisionMetaStore,
  state: StoreState,
  revision: number,
  slicer: TimeSlicer,
): Promise<void> {
  if (!revisionMeta.shouldPrune(state.keysTotal)) return;
  const mains = new ChunkedNumberList();
  let next: string | undefined = "";
  while (next !== undefined) {
    next = state.index.visitSlice(next, undefined, SLICE_KEYS, (_key, keyIndex) => {
      for (let at = keyIndex.positionAt(revision); at >= 0; at--) mains.push(keyIndex.mainAt(at));
    });
    await slicer.pause();
  }
  const pause = (): Promise<void> => slicer.pause();
  await revisionMeta.prune(await sortedRevisions(mains, pause), revision, pause);
}
