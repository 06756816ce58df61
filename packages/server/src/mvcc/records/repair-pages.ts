/**
 * Rebuilds corrupt pages of the key-meta bucket. A running member rebuilds them from its index and the records. At
 * startup only the records are available. Tombstones have no record, so this works only below the last compaction,
 * which has removed them.
 */
import { KeyValue } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../lib/bytes.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import type { Backend, FrozenView } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import { finishedCompactKey, readCompactRevision } from "../compaction/compact-marks.ts";
import type { CompactionContext } from "../compaction/compaction.ts";
import type { KeyIndex } from "../index/key-index.ts";
import { encodePutMeta, encodeTombstoneMeta } from "./key-meta.ts";
import { encodeRevision, revisionMain, revisionSub } from "../revision.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../time-slicer.ts";

const SLICE_KEYS = 256;
const READ_RECORDS = 256;
const PAGE_BYTES = 8 * 1024;

/** A corrupt page. It held all revisions from its key up to the next page. */
interface CorruptPage {
  readonly key: Uint8Array;
  readonly below: Uint8Array | undefined;
}

interface Version {
  readonly main: number;
  readonly sub: number;
  readonly key: string;
  /** Both are 0 for a tombstone. */
  readonly createRevision: number;
  readonly version: number;
  /** Known only for a key's newest version. */
  readonly lease: bigint;
}

interface Entry {
  readonly revision: Uint8Array;
  readonly meta: Uint8Array;
}

/**
 * Runs `work`, which reads pages. If it fails on corrupt pages, repairs them and retries once. No compaction
 * may modify pages concurrently.
 */
export async function withPageRepair<T>(
  state: StoreState,
  ctx: CompactionContext,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof CorruptionError) || !(await repairPages(state, ctx))) throw error;
    return work();
  }
}

export async function needsRepair(ctx: CompactionContext): Promise<boolean> {
  const view = await ctx.freeze();
  try {
    return (await findCorruptPages(view, new TimeSlicer(ctx.clock, ctx.foreground))).length > 0;
  } finally {
    await view.close();
  }
}

/**
 * Repairs corrupt pages. Resolves to false if nothing was repaired. No compaction may modify pages
 * concurrently.
 */
export async function repairPages(state: StoreState, ctx: CompactionContext): Promise<boolean> {
  const slicer = new TimeSlicer(ctx.clock, ctx.foreground);
  for (;;) {
    const { currentRevision } = state;
    const view = await ctx.freeze();
    try {
      // A concurrently written version is either in the last page or in a page outside the view.
      const isExact = currentRevision === state.currentRevision;
      const gaps = await findCorruptPages(view, slicer);
      if (gaps.length === 0 || ctx.isCanceled()) return false;
      if (!isExact && gaps.at(-1)!.below === undefined) continue;
      const end = encodeRevision(currentRevision + 1, 0);
      for (const { key, below = end } of gaps) {
        const gap = { key, below };
        const versions = await versionsIn(state, gap, slicer);
        const entries = await entriesOf(state, versions);
        const known = new Set(entries.map(({ revision }) => bytesToKey(revision)));
        const { records } = await recordsIn(view, gap);
        writePages(state.backend, gap, entries);
        // Delete the remaining records, which a compaction has already removed from the index.
        for (const [revision] of records) {
          if (!known.has(bytesToKey(revision))) state.backend.delete(buckets.keyValue, revision);
        }
      }
      return true;
    } finally {
      await view.close();
    }
  }
}

/**
 * Repairs pages before the index is loaded. Resolves to false if the records are insufficient to rebuild
 * them.
 */
export async function repairPagesFromRecords(backend: Backend): Promise<boolean> {
  const applied = backend.loadApplied();
  const compacted = readCompactRevision(backend, finishedCompactKey);
  if (applied === undefined || compacted === undefined) return false;
  const view = await backend.frozenView(() => applied);
  try {
    const end = encodeRevision(compacted, 0);
    for (const { key, below } of await findCorruptPages(view)) {
      if (below === undefined || Buffer.compare(below, end) > 0) return false;
      const { records, hasCorrupt } = await recordsIn(view, { key, below });
      if (hasCorrupt) return false;
      writePages(backend, { key, below }, records.map(entryOfRecord));
    }
  } finally {
    await view.close();
  }
  await backend.checkpoint(() => applied);
  return true;
}

async function findCorruptPages(view: FrozenView, slicer?: TimeSlicer): Promise<CorruptPage[]> {
  const gaps: CorruptPage[] = [];
  let corruptKey: Uint8Array | undefined;
  for await (const pages of entryBatches(view.iterate(buckets.keyMeta, { corruptAsEmpty: true }))) {
    for (const [key, page] of pages) {
      if (corruptKey !== undefined) gaps.push({ key: corruptKey, below: key });
      corruptKey = page.length === 0 ? key : undefined;
    }
    await slicer?.pause();
  }
  return corruptKey === undefined ? gaps : [...gaps, { key: corruptKey, below: undefined }];
}

function isIn({ key, below }: CorruptPage, revision: Uint8Array): boolean {
  return (
    Buffer.compare(revision, key) >= 0 &&
    (below === undefined || Buffer.compare(revision, below) < 0)
  );
}

async function versionsIn(
  state: StoreState,
  gap: CorruptPage,
  slicer: TimeSlicer,
): Promise<Version[]> {
  const found: Version[] = [];
  const first = revisionMain(gap.key);
  const visit = (key: string, keyIndex: KeyIndex): void => {
    for (let at = keyIndex.length - 1; at >= 0 && keyIndex.mainAt(at) >= first; at--) {
      const [main, sub] = [keyIndex.mainAt(at), keyIndex.subAt(at)];
      if (!isIn(gap, encodeRevision(main, sub))) continue;
      const [createRevision, version] = [keyIndex.createdAt(at), keyIndex.versionAt(at)];
      const lease = at === keyIndex.length - 1 ? keyIndex.lease : 0n;
      found.push({ main, sub, key, createRevision, version, lease });
    }
  };
  for (let next: string | undefined = ""; next !== undefined; await slicer.pause()) {
    next = state.index.visitSlice(next, undefined, SLICE_KEYS, visit);
  }
  return found.sort((a, b) => a.main - b.main || a.sub - b.sub);
}

async function entriesOf(state: StoreState, versions: readonly Version[]): Promise<Entry[]> {
  const entries: Entry[] = [];
  for (let start = 0; start < versions.length; start += READ_RECORDS) {
    const batch = versions.slice(start, start + READ_RECORDS);
    const [mains, subs] = [batch.map(({ main }) => main), batch.map(({ sub }) => sub)];
    const records = await state.readRecords(mains, subs);
    entries.push(...batch.map((version, at) => entryOf(version, records[at])));
  }
  return entries;
}

/**
 * The length of a corrupt record is unknown, which is harmless because it is never served. The newest version
 * must keep its lease, because all members delete the key when the lease expires.
 */
function entryOf(put: Version, record: Uint8Array | undefined): Entry {
  const { main, sub } = put;
  const key = keyToBytes(put.key);
  const lease = record === undefined ? put.lease : KeyValue.decode(record).lease;
  const meta =
    put.version === 0
      ? encodeTombstoneMeta(main, sub, key)
      : encodePutMeta(put, { ...put, lease }, record?.length ?? 0, key);
  return { revision: encodeRevision(main, sub), meta: Buffer.from(meta) };
}

function entryOfRecord([revision, record]: readonly [Uint8Array, Uint8Array]): Entry {
  const { key, createRevision, version, lease } = KeyValue.decode(record);
  const [main, sub] = [revisionMain(revision), revisionSub(revision)];
  return entryOf({ main, sub, key: bytesToKey(key), createRevision, version, lease }, record);
}

interface FoundRecords {
  readonly records: readonly (readonly [revision: Uint8Array, record: Uint8Array])[];
  /** True if any records may be missing. */
  readonly hasCorrupt: boolean;
}

async function recordsIn(view: FrozenView, gap: CorruptPage): Promise<FoundRecords> {
  const records: [Uint8Array, Uint8Array][] = [];
  const scan = view.records(gap.below);
  try {
    while (await scan.read()) {
      for (let record = scan.take(); record !== undefined; record = scan.take()) {
        const { key, value } = record;
        if (isIn(gap, key)) records.push([Buffer.from(key), Buffer.from(value)]);
      }
    }
    return { records, hasCorrupt: scan.hasCorrupt };
  } finally {
    await scan.close();
  }
}

function writePages(backend: Backend, gap: CorruptPage, entries: readonly Entry[]): void {
  backend.delete(buckets.keyMeta, gap.key);
  let page: Entry[] = [];
  let bytes = 0;
  const end = (): void => {
    const content = Buffer.concat(page.map(({ meta }) => meta));
    if (page[0] !== undefined) backend.put(buckets.keyMeta, page[0].revision, content);
    page = [];
    bytes = 0;
  };
  for (const entry of entries) {
    if (bytes + entry.meta.length > PAGE_BYTES) end();
    page.push(entry);
    bytes += entry.meta.length;
  }
  end();
}
