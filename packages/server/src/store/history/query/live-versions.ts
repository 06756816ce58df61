import type { KeyIndex } from "../../mvcc/index/key-index.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import { intersection, type KeyInterval } from "../segments/key-ranges.ts";
import type { VersionStream } from "../segments/merge-versions.ts";
import { type Purge, findPurge, purgesForKey } from "../segments/purges.ts";
import type { HistoryVersion } from "../segments/segment-reader.ts";

const SLICE_KEYS = 512;
const SLICE_VERSIONS = 2048;

interface Cut {
  readonly key: string;
  readonly main: number;
}

/** The store as seen by history readers. */
export interface LiveSource {
  readonly state: StoreState;
  readonly purges: readonly Purge[];
  readonly slicer: Slicer;
}

/**
 * Returns the revision that overwrote or deleted a version. For a tombstone this is its own revision, and for the
 * current value it is Infinity.
 */
export function getEndRevision(keyIndex: KeyIndex, position: number): number {
  const main = keyIndex.mainAt(position);
  if (keyIndex.versionAt(position) === 0) return main;
  return position + 1 < keyIndex.length ? keyIndex.mainAt(position + 1) : Infinity;
}

/**
 * Yields each key's uncompacted, unpurged versions from the one at revision `from` up to `to`, ordered by key and revision. A
 * purge always hides a key's oldest versions, so skipping a hidden version never exposes an older one.
 */
export async function* liveVersions(
  { state, purges, slicer }: LiveSource,
  keys: KeyInterval,
  from: number,
  to: number,
): VersionStream {
  const overlapping = purges.filter((purge) => intersection(purge, keys) !== undefined);
  let next: string | undefined = keys.start;
  /** Set if the previous slice ended inside the versions of a key, after this revision. */
  let cut: Cut | undefined;
  while (next !== undefined) {
    const versions: HistoryVersion[] = [];
    const resumed: Cut | undefined = cut;
    let visited = 0;
    cut = undefined;
    next = state.index.visitSlice(next, keys.end, SLICE_KEYS, (key, keyIndex) => {
      if (cut !== undefined) return;
      const keyPurges = purgesForKey(overlapping, key);
      const last = keyIndex.positionAt(to);
      const first =
        key === resumed?.key
          ? keyIndex.positionAt(resumed.main) + 1
          : Math.max(0, keyIndex.positionAt(from));
      for (let position = first; position <= last; position++) {
        if (++visited > SLICE_VERSIONS && position > first) {
          const main = keyIndex.mainAt(position - 1);
          if (main !== keyIndex.mainAt(position)) {
            cut = { key, main };
            return;
          }
        }
        if (keyPurges.length > 0 && findPurge(keyPurges, getEndRevision(keyIndex, position))) {
          continue;
        }
        versions.push({
          key,
          main: keyIndex.mainAt(position),
          sub: keyIndex.subAt(position),
          version: keyIndex.versionAt(position),
          created: keyIndex.createdAt(position),
          recordStart: 0,
          recordBytes: 0,
          segment: undefined,
        });
      }
    });
    next = (cut as Cut | undefined)?.key ?? next;
    slicer.count(visited);
    if (versions.length > 0) yield versions;
    await slicer.pause();
  }
}
