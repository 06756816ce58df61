import type { Pause } from "../../lib/key-order.ts";
import { OriginPage } from "../origins/origin-page.ts";
import type { Origins } from "../origins/origins.ts";

const PAGE_REVISIONS = 8192;

/**
 * Yields the revision metadata to store in a segment, because the store discards it. This covers all
 * revisions between the segment's two compactions (inclusive) and the earlier revisions at which its versions
 * were written (`mains`, sorted).
 */
export async function* originsFor(
  origins: Origins,
  mains: Float64Array,
  { previous, revision }: { readonly previous: number; readonly revision: number },
  pause: Pause,
): AsyncGenerator<OriginPage> {
  let page = new OriginPage();
  let next = 0;
  for (const source of origins.pagesUpTo(revision)) {
    for (let at = 0; at < source.length && source.mainAt(at) <= revision; at++) {
      const main = source.mainAt(at);
      while (mains[next]! < main) next++;
      if (main < previous && mains[next] !== main) continue;
      if (page.length === PAGE_REVISIONS) {
        yield page;
        page = new OriginPage();
      }
      page.copy(source, at);
    }
    await pause();
  }
  if (page.length > 0) yield page;
}
