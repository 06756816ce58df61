/** History that is available through the etcd API: all changes since the last compaction, by revision only. */
import { EtcdErrors, Event, hasStatus, type KeyRange } from "@kvorum/proto";
import { WatchCompactedError } from "@kvorum/client";
import { badFeature } from "../ctl-error.ts";
import { Spool } from "../input/spool.ts";
import {
  type Page,
  type PageOptions,
  readHeader,
  readPages,
  type Store,
} from "../keyspace/pages.ts";
import {
  HistoryUnavailableError,
  type Change,
  eventToChange,
  type ChangeQuery,
  type HistoryPoint,
  type History,
} from "./history.ts";
import type { TimeSpec } from "@kvorum/proto/time";
import { FASTEST_POLL_MS } from "../io/pause.ts";
import { hasPrematureProgress, cancelWhenIdle } from "./premature-progress.ts";

const NO_TIMESTAMPS_MESSAGE =
  "this cluster does not record revision timestamps: specify a revision instead of a time; " +
  "lookup by time requires Kvorum";

export class EtcdHistory implements History {
  readonly survivesCompaction = false;
  readonly #store: Store;
  /** The revision of the last compaction, 0 if there was none; undefined until it is known. */
  #compactRevision: number | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  resolve({ revision }: TimeSpec): Promise<HistoryPoint> {
    if (revision !== undefined) return Promise.resolve({ revision });
    return Promise.reject(badFeature(NO_TIMESTAMPS_MESSAGE));
  }

  async oldest(range: KeyRange): Promise<HistoryPoint> {
    try {
      // Receiving the first event, or reaching the end without one, proves that there was no compaction.
      if (this.#compactRevision === undefined) await this.#eventsFrom(range, 1, 1).next();
      this.#compactRevision ??= 0;
    } catch (error) {
      if (!(error instanceof WatchCompactedError) || error.isRestored) throw error;
    }
    return { revision: this.#compactRevision ?? 0 };
  }

  async *changes(range: KeyRange, query: ChangeQuery = {}): AsyncGenerator<Change, void, void> {
    const { limit = Infinity } = query;
    const newest = (await readHeader(this.#store, range.key)).revision;
    const to = Math.min(query.to ?? newest, newest);
    // A watch delivers events oldest first, and there may be millions, so spool them and read them backward.
    await using spool = new Spool();
    await this.#collect(spool, range, { from: query.from, to });
    let remaining = limit;
    for await (const records of spool.readBackward()) {
      for (const record of records) {
        if (remaining-- === 0) return;
        yield eventToChange(Event.decode(record));
      }
    }
  }

  async #collect(
    spool: Spool,
    range: KeyRange,
    { from, to }: { readonly from: number | undefined; readonly to: number },
  ): Promise<void> {
    let hasAny = false;
    const addEvents = async (first: number): Promise<void> => {
      for await (const event of this.#eventsFrom(range, first, to)) {
        await spool.add(Event.encode(event));
        hasAny = true;
      }
    };
    try {
      await addEvents(from ?? 1);
      if (from === undefined) this.#compactRevision = 0;
    } catch (error) {
      // If the watch was compacted after it delivered events, resuming would leave a gap.
      if (!(error instanceof WatchCompactedError) || error.isRestored || hasAny) throw error;
      const [requested, revision] = [from ?? to, error.compactRevision];
      if (requested < revision) {
        throw new HistoryUnavailableError(`revision ${requested}`, { revision });
      }
      await addEvents(revision);
    }
  }

  async *pages(
    range: KeyRange,
    options: PageOptions & { readonly revision: number },
  ): AsyncGenerator<Page, void, void> {
    try {
      yield* readPages(this.#store, range, options);
    } catch (error) {
      if (!hasStatus(error, EtcdErrors.compacted)) throw error;
      throw new HistoryUnavailableError(`revision ${options.revision}`, await this.oldest(range));
    }
  }

  isComplete(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async *#eventsFrom(range: KeyRange, from: number, to: number): AsyncGenerator<Event, void, void> {
    try {
      yield* eventsBetween(this.#store, range, [from, to]);
    } catch (error) {
      if (error instanceof WatchCompactedError) this.#compactRevision = error.compactRevision;
      throw error;
    }
  }
}

/**
 * Streams the events of a key range between two revisions. A watch never ends, so progress requests detect completion.
 * Throws WatchCompactedError if `from` is compacted.
 */
async function* eventsBetween(
  store: Store,
  range: KeyRange,
  [from, to]: readonly [from: number, to: number],
): AsyncGenerator<Event, void, void> {
  if (from > to) return;
  using watcher = store.client.watch({ ...range, startRevision: from, prevKv: true });
  const progress = { revision: from - 1, isDone: false };
  const isProgressUnreliable = await hasPrematureProgress(store);
  const idleCancellation = isProgressUnreliable
    ? cancelWhenIdle({ store, range, to, watcher, progress })
    : undefined;
  idleCancellation?.catch(() => undefined); // It is awaited below, unless the watch fails first.
  const requestProgress = (): void => void (isProgressUnreliable || watcher.requestProgress());
  requestProgress();
  using _timer = setInterval(requestProgress, FASTEST_POLL_MS);
  try {
    for await (const { created, events, header } of watcher) {
      for (const event of events) {
        const revision = event.kv?.modRevision ?? 0;
        if (revision > to) return;
        yield event;
        progress.revision = revision;
      }
      const isProgress = !created && events.length === 0 && !isProgressUnreliable;
      if (isProgress && (header?.revision ?? 0) >= to) return;
    }
    await idleCancellation;
  } finally {
    progress.isDone = true;
  }
}
