/** Removes from the index the revisions that readers at a compaction's revision, or above it, cannot see. */
import { reportFreedIndexBytes } from "../../../base/env/index-buffers.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { JobContext } from "../job-context.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import type { PageSummaries, PageSummary } from "../records/page-summaries.ts";
import { listPages, readPages } from "../records/read-pages.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";

const KEYS_PER_SLICE = 256;
const DROPPED_PER_SLICE = 8192;
/** Looking up the key of one change takes about as long as scanning this many keys. */
const KEYS_PER_LOOKUP = 2;
const FILTER_BITS = 2 ** 23;
/** Spreads the sub revisions of neighboring transactions over the filter. */
const SUB_STRIDE = 0x9e37_79b1;

/** The versions that the index has dropped, in bounded memory. It can report one that was kept, but never misses one. */
export class DroppedRevisions {
  readonly #revision: number;
  readonly #summaries: PageSummaries;
  readonly #bits = new Uint8Array(FILTER_BITS / 8);

  constructor(summaries: PageSummaries, revision: number) {
    this.#revision = revision;
    this.#summaries = summaries;
  }

  add(main: number, sub: number): void {
    const bit = bitOf(main, sub);
    this.#bits[bit >>> 3]! |= 1 << (bit & 7);
    const page = this.#summaries.all[this.#summaries.positionOf(main, sub)];
    if (page !== undefined) page.droppedAt = this.#revision;
  }

  affects(page: PageSummary): boolean {
    return page.droppedAt === this.#revision;
  }

  mayHave(main: number, sub: number): boolean {
    const bit = bitOf(main, sub);
    return (this.#bits[bit >>> 3]! & (1 << (bit & 7))) !== 0;
  }
}

function bitOf(main: number, sub: number): number {
  return ((main | 0) + Math.imul(sub, SUB_STRIDE)) & (FILTER_BITS - 1);
}

export interface IndexCompaction {
  readonly removed: number;
  /** Undefined if any stored version may be missing from the index. */
  readonly dropped: DroppedRevisions | undefined;
  /** The highest revision of any key that was removed entirely. */
  readonly maxRemovedKeyRevision: number;
}

export async function compactIndex(
  state: StoreState,
  revision: number,
  ctx: JobContext,
): Promise<IndexCompaction> {
  const slicer = new TimeSlicer(ctx.clock, ctx.scheduler);
  const heldBefore = heldBytes(state);
  const compactor = new KeyCompactor(state, revision);
  const compactAll = async (batches: AsyncIterable<string[]> | Iterable<string[]>) => {
    for await (const keys of batches) {
      do {
        if (ctx.isCanceled()) return;
        compactor.compactSlice(keys);
        await slicer.pause();
      } while (keys.length > 0);
    }
  };
  try {
    const pages =
      state.lastRemoval > 0 ? await listPages(state, state.lastRemoval, revision, ctx) : undefined;
    const changes = pages?.reduce((sum, { entries }) => sum + entries, 0) ?? Infinity;
    const areFew = changes * KEYS_PER_LOOKUP < state.index.size;
    await compactAll(
      areFew ? changedKeys(state, pages!, revision, ctx) : scanKeys(state, revision),
    );
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    // The next phase then reads every page, and so repairs this one.
    compactor.dropped = undefined;
    await compactAll(scanKeys(state, revision));
  }
  await state.index.repack(slicer, ctx.isCanceled);
  reportFreedIndexBytes(heldBefore - heldBytes(state));
  return compactor;
}

/** Yields the keys that were overwritten or deleted since the last compaction, which has kept its own tombstones. */
async function* changedKeys(
  state: StoreState,
  pages: readonly PageSummary[],
  revision: number,
  ctx: JobContext,
): AsyncGenerator<string[]> {
  for await (const [, page] of readPages(state, pages, ctx)) {
    yield changedKeysOf(page, state.lastRemoval, revision);
  }
}

function changedKeysOf(page: Uint8Array, first: number, last: number): string[] {
  const keys: string[] = [];
  const meta = new KeyMetaReader();
  for (meta.open(page); meta.next() && meta.main <= last;) {
    if (meta.main >= first && meta.version !== 1) keys.push(meta.key);
  }
  return keys;
}

/** Yields the keys that have revisions to drop, from one slice of the index at a time. */
function* scanKeys({ index, lastRemoval }: StoreState, revision: number): Generator<string[]> {
  const isUnchanged = ({ maxRevision }: KeyGroup): boolean => maxRevision < lastRemoval;
  for (let next: string | undefined = ""; next !== undefined;) {
    const keys: string[] = [];
    const visit = (key: string, keyIndex: KeyIndex): void => {
      if (keyIndex.countCompactable(revision) > 0) keys.push(key);
    };
    next = index.visitSlice(next, undefined, KEYS_PER_SLICE, visit, isUnchanged);
    yield keys;
  }
}

class KeyCompactor implements IndexCompaction {
  removed = 0;
  dropped: DroppedRevisions | undefined;
  maxRemovedKeyRevision = 0;
  readonly #state: StoreState;
  readonly #revision: number;

  constructor(state: StoreState, revision: number) {
    this.#state = state;
    this.#revision = revision;
    this.dropped = state.lastRemoval > 0 ? new DroppedRevisions(state.pages, revision) : undefined;
  }

  /** Removes from `keys` the keys that it has finished. */
  compactSlice(keys: string[]): void {
    const { index } = this.#state;
    const removedMax = this.removed + DROPPED_PER_SLICE;
    let isEmpty = false;
    const onDrop = (main: number, sub: number): void => {
      this.removed++;
      this.dropped?.add(main, sub);
    };
    const compact = (_key: string, keyIndex: KeyIndex): void => {
      isEmpty = !keyIndex.compact(this.#revision, onDrop, removedMax - this.removed);
      if (isEmpty) this.maxRemovedKeyRevision = Math.max(this.maxRemovedKeyRevision, keyIndex.main);
    };
    let finished = 0;
    for (; finished < Math.min(keys.length, KEYS_PER_SLICE); finished++) {
      isEmpty = false;
      index.update(keys[finished]!, compact);
      if (isEmpty) index.delete(keys[finished]!);
      // This key may have more revisions to drop.
      if (this.removed >= removedMax) break;
    }
    keys.splice(0, finished);
  }
}

function heldBytes({ index }: StoreState): number {
  const { allocatedBytes, heapBytes, cacheBytes } = index.memory;
  return allocatedBytes + heapBytes + cacheBytes;
}
