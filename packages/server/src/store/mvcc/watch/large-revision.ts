/**
 * The events of a revision that may not fit in memory. A message starts with its length, so a first pass measures the
 * events and divides them into chunks. Each chunk is read again when a client is ready for it, unless it is cached.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { getShare, type Requester } from "../../../base/lib/client-share.ts";
import type { FairLimiter } from "../../../base/lib/fair-limiter.ts";
import { runSliced, type Slicer } from "../../../base/lib/steps.ts";
import { type Change, lengthDelimitedBytes } from "../change.ts";
import type { Scheduler } from "../../../base/scheduler/scheduler.ts";
import type { StoreState } from "../store-state.ts";
import { type ChangeRun, listRun, RUN_CHANGES_MAX, RUN_KEY_BYTES_MAX } from "./change-runs.ts";
import type { ChunkCache } from "./chunk-cache.ts";
import { type IndexedChange, readChanges } from "./read-changes.ts";
import { encodeEvents, RESPONSE_OVERHEAD_BYTES } from "./watch-response.ts";

/** A chunk that starts at a longer key is found from the start of its run, so that it need not retain the key. */
const RETAINED_KEY_BYTES_MAX = 1024;
const RUN_BYTES = 80;

export interface LargeRevisionOptions {
  readonly state: StoreState;
  readonly revision: number;
  readonly withPrevious: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly requester: Requester;
  readonly scheduler: Scheduler;
  readonly cache: ChunkCache;
  readonly loads: FairLimiter;
  readonly chunkBytes: number;
  readonly fragmentBytes: number;
}

export interface Chunk {
  readonly runs: readonly ChangeRun[];
  readonly bytes: number;
  readonly events: number;
  /** The readers that have yet to pass the chunk. */
  readers: number;
  loading: Promise<Uint8Array> | undefined;
}

interface ListedChange extends IndexedChange {
  readonly run: ChangeRun;
}

export class LargeRevision {
  readonly chunks: Chunk[] = [];
  /** The sizes into which the events are split for a watcher that allows fragments. */
  readonly fragments: number[] = [];
  bytes = 0;
  events = 0;
  /** A change that cannot be sent, in which case none is. */
  corrupt: Change | undefined = undefined;
  readonly #options: LargeRevisionOptions;
  #runBytes = 0;
  #readers = 1;

  /** The caller has pinned the revision. It counts as a reader until it calls `release(0)`. */
  constructor(options: LargeRevisionOptions) {
    this.#options = options;
  }

  /** The memory to charge to a new reader. The first one pays for the shared runs, and cached chunks have their own limit. */
  get retainedBytes(): number {
    return this.#readers > 2 ? 0 : this.#runBytes;
  }

  needsHistoryBelow(revision: number): boolean {
    return this.#isRetained && this.#pinnedRevision < revision;
  }

  async measure(runs: readonly ChangeRun[], slicer: Slicer): Promise<void> {
    const listed: ListedChange[] = [];
    for (let next = 0; next < runs.length || listed.length > 0;) {
      let keyBytes = listed.reduce((sum, { key }) => sum + key.length, 0);
      while (
        next < runs.length &&
        listed.length < RUN_CHANGES_MAX &&
        keyBytes < RUN_KEY_BYTES_MAX
      ) {
        const run = runs[next++]!;
        for (const { key, main, sub, version } of await this.#list(run, slicer)) {
          listed.push({ key, main, sub, version, run });
          keyBytes += key.length;
        }
      }
      const changes = await this.#read(listed, this.#options.chunkBytes, slicer);
      this.corrupt = changes.find((change) => change.corruptionFor(true) !== undefined);
      if (this.corrupt !== undefined) return;
      if (changes.length > 0) this.#addChunk(toRuns(listed.splice(0, changes.length)), changes);
      await slicer.pause();
    }
  }

  /** Estimates the size of the events under a prefix from the first key of each run. */
  bytesUnder(prefix: string): number {
    let total = 0;
    for (const { runs, bytes, events } of this.chunks) {
      for (const { key, count } of runs)
        if (key.startsWith(prefix)) total += (bytes * count) / events;
    }
    return total;
  }

  /** Adds a reader. Only the creator may do that. */
  retain(): void {
    this.#readers++;
    for (const chunk of this.chunks) chunk.readers++;
  }

  /** Removes a reader that has passed the chunks before `next`. */
  release(next: number): void {
    for (const chunk of this.chunks.slice(next)) this.pass(chunk);
    this.#readers--;
  }

  pass(chunk: Chunk): void {
    if (--chunk.readers === 0) this.#options.cache.delete(chunk);
  }

  /** Rejects if the chunk has been compacted or corrupted, or the store replaced, since it was measured. */
  get(chunk: Chunk): Uint8Array | Promise<Uint8Array> {
    const { cache, loads, requester } = this.#options;
    const cached = cache.get(chunk);
    if (cached !== undefined) return cached;
    chunk.loading ??= loads
      .run(getShare(requester), () => this.#load(chunk))
      .finally(() => (chunk.loading = undefined));
    return chunk.loading;
  }

  get #pinnedRevision(): number {
    return this.#options.revision - Number(this.#options.withPrevious);
  }

  get #isRetained(): boolean {
    return this.#pinnedRevision >= this.#options.state.retainedRevision;
  }

  #addChunk(runs: readonly ChangeRun[], changes: readonly Change[]): void {
    const { cache, fragmentBytes } = this.#options;
    const { fragments } = this;
    let bytes = 0;
    for (const change of changes) {
      const length = lengthDelimitedBytes(change.eventBytes(true));
      const grown = (fragments.at(-1) ?? Infinity) + length;
      if (grown + RESPONSE_OVERHEAD_BYTES >= fragmentBytes) fragments.push(length);
      else fragments[fragments.length - 1] = grown;
      bytes += length;
    }
    const sharedKey = this.chunks.at(-1)?.runs.at(-1)!.key;
    for (const { key } of runs) this.#runBytes += RUN_BYTES + (key === sharedKey ? 0 : key.length);
    const chunk = { runs, bytes, events: changes.length, readers: 1, loading: undefined };
    this.chunks.push(chunk);
    this.bytes += bytes;
    this.events += changes.length;
    if (cache.hasRoom(bytes)) cache.add(chunk, encodeEvents(changes));
  }

  async #load(chunk: Chunk): Promise<Uint8Array> {
    const { state, scheduler, requester, cache } = this.#options;
    if (!this.#isRetained) throw EtcdError.from(EtcdErrors.compacted);
    const slicer = scheduler.slicerFor(requester);
    const changes = await state.pins.hold(this.#pinnedRevision, async () => {
      const indexed: IndexedChange[] = [];
      for (const run of chunk.runs) indexed.push(...(await this.#list(run, slicer)));
      return this.#read(indexed, Infinity, slicer);
    });
    const encoded = encodeEvents(changes);
    if (encoded.length !== chunk.bytes) throw new Error("a record has become unreadable");
    if (chunk.readers > 0) cache.add(chunk, encoded);
    return encoded;
  }

  async #list(run: ChangeRun, meter: Slicer): Promise<IndexedChange[]> {
    const { state, revision, noPut, noDelete } = this.#options;
    const changes = await runSliced(listRun({ state, revision, meter }, run), meter);
    return changes.filter(({ version }) => !(version > 0 ? noPut : noDelete));
  }

  async #read(
    indexed: readonly IndexedChange[],
    bytesMax: number,
    slicer: Slicer,
  ): Promise<Change[]> {
    const previousAbove = this.#pinnedRevision;
    const changes = await readChanges(this.#options.state, indexed, { previousAbove, bytesMax });
    for (const change of changes) slicer.count(1, change.retainedBytes);
    return changes;
  }
}

function toRuns(listed: readonly ListedChange[]): ChangeRun[] {
  const runs: ChangeRun[] = [];
  for (const [i, { key, sub, run }] of listed.entries()) {
    const previous = listed[i - 1];
    if (previous?.run === run && previous.sub === sub - 1) runs.at(-1)!.count++;
    else runs.push({ key: key.length > RETAINED_KEY_BYTES_MAX ? run.key : key, sub, count: 1 });
  }
  return runs;
}
