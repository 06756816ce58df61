import type { Pause } from "../../lib/key-order.ts";
import { RevisionMetaPage } from "../revision-meta/revision-meta-page.ts";
import type { RevisionMetaStore } from "../revision-meta/revision-meta-store.ts";

const PAGE_REVISIONS = 8192;

/**
 * Yields the revision metadata to store in a segment, because the store discards it. This covers all
 * revisions between the segment's two compactions (inclusive) and the earlier revisions at which its versions
 * were written (`mains`, sorted).
 */
export async function* segmentRevisionMeta(
  revisionMeta: RevisionMetaStore,
  mains: Float64Array,
  { previous, revision }: { readonly previous: number; readonly revision: number },
  pause: Pause,
): AsyncGenerator<RevisionMetaPage> {
  let page = new RevisionMetaPage();
  let next = 0;
  for (const source of revisionMeta.pagesUpTo(revision)) {
    for (let at = 0; at < source.length && source.mainAt(at) <= revision; at++) {
      const main = source.mainAt(at);
      while (mains[next]! < main) next++;
      if (main < previous && mains[next] !== main) continue;
      if (page.length === PAGE_REVISIONS) {
        yield page;
        page = new RevisionMetaPage();
      }
      page.copy(source, at);
    }
    await pause();
  }
  if (page.length > 0) yield page;
}
