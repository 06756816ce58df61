/** History that is available through the etcd API: all changes since the last compaction, by revision only. */
import { EtcdError, EtcdErrors, Event } from "@kvorum/proto";
import { WatchCompactedError } from "@kvorum/client";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { KeyRange } from "../input/key-range.ts";
import { Spool } from "../input/spool.ts";
import { type Page, type PageOptions, pagesOf, type Store } from "../keyspace/pages.ts";
import { ForgottenError } from "./errors.ts";
import { eventsBetween } from "./events-between.ts";
import { type Change, changeOf, type ChangeQuery, type Moment, type Past } from "./history.ts";
import type { When } from "./time-spec.ts";

const NO_TIMES =
  "this cluster does not record revision timestamps: specify a revision instead of a time; " +
  "lookup by time requires Kvorum";

export class EtcdPast implements Past {
  readonly isKept = false;
  readonly #store: Store;
  /** The revision of the last compaction, 0 if there was none; undefined until it is known. */
  #compacted: number | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  moment({ revision }: When): Promise<Moment> {
    if (revision !== undefined) return Promise.resolve({ revision });
    return Promise.reject(new CtlError(ExitCode.badFeature, NO_TIMES));
  }

  async beginning(range: KeyRange): Promise<Moment> {
    try {
      // Receiving the first event, or reaching the end without one, proves that there was no compaction.
      if (this.#compacted === undefined) await this.#eventsFrom(range, 1, 1).next();
      this.#compacted ??= 0;
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
    }
    return { revision: this.#compacted ?? 0 };
  }

  async *changes(range: KeyRange, query: ChangeQuery = {}): AsyncGenerator<Change, void, void> {
    const { limit = Infinity } = query;
    const newest = await this.#newestRevision(range);
    const to = Math.min(query.to ?? newest, newest);
    // A watch delivers events oldest first, and there may be millions, so spool them and read them backward.
    const spool = new Spool();
    try {
      await this.#collect(spool, range, { from: query.from, to });
      let left = limit;
      for await (const records of spool.readBackward()) {
        for (const record of records) {
          if (left-- === 0) return;
          yield changeOf(Event.decode(record));
        }
      }
    } finally {
      await spool.close();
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
      if (from === undefined) this.#compacted = 0;
    } catch (error) {
      // Resuming after a compaction that overtook the watch would leave a gap.
      if (!(error instanceof WatchCompactedError) || hasAny) throw error;
      const [wanted, revision] = [from ?? to, error.compactRevision];
      if (wanted < revision) throw new ForgottenError(`revision ${wanted}`, { revision });
      await addEvents(revision);
    }
  }

  async *pages(
    range: KeyRange,
    options: PageOptions & { readonly revision: number },
  ): AsyncGenerator<Page, void, void> {
    try {
      yield* pagesOf(this.#store, range, options);
    } catch (error) {
      const isCompacted = error instanceof EtcdError && error.is(EtcdErrors.compacted);
      if (!isCompacted) throw error;
      throw new ForgottenError(`revision ${options.revision}`, await this.beginning(range));
    }
  }

  isComplete(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async #newestRevision({ key }: KeyRange): Promise<number> {
    const { client, call } = this.#store;
    const { header } = await call((limits) => client.kv.range({ key, keysOnly: true }, limits));
    return header?.revision ?? 0;
  }

  async *#eventsFrom(range: KeyRange, from: number, to: number): AsyncGenerator<Event, void, void> {
    try {
      yield* eventsBetween(this.#store, range, [from, to]);
    } catch (error) {
      if (error instanceof WatchCompactedError) this.#compacted = error.compactRevision;
      throw error;
    }
  }
}
