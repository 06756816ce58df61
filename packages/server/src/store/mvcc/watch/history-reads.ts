/** Schedules the reads of the history. Watchers of the same user and range share a read if it has not started yet. */
import { getShare, type Requester } from "../../../base/lib/client-share.ts";
import { FairLimiter } from "../../../base/lib/fair-limiter.ts";
import { Mutex } from "../../../base/lib/mutex.ts";
import { StoreReplacedError } from "../replaceable-backend.ts";
import { HISTORY_READS_MAX } from "./watch-limits.ts";
import type { Watcher, WatcherStream } from "./watcher.ts";

const READERS_MAX = 256;

export interface HistoryReadsOptions {
  readonly read: (readers: readonly Watcher[], requester: Requester) => Promise<void>;
  /** Receives a watcher that has left its read and is still unsynced. */
  readonly requeue: (watcher: Watcher) => void;
  readonly onError: (error: unknown) => void;
}

interface SharedRead {
  readonly readers: Watcher[];
  /** Only the first call starts the read, so that it waits for the least busy of the streams. */
  readonly run: () => Promise<void>;
}

export class HistoryReads {
  /** The number of reads that wait or run. */
  pending = 0;
  readonly #options: HistoryReadsOptions;
  /** By user and range. */
  readonly #waiting = new Map<string, SharedRead>();
  readonly #limiter = new FairLimiter(HISTORY_READS_MAX, Infinity);
  /** The ranges of a stream are read one at a time, because one batch can fill it, and the others would be discarded. */
  readonly #rangeReads = new WeakMap<WatcherStream, Mutex>();

  constructor(options: HistoryReadsOptions) {
    this.#options = options;
  }

  add(watcher: Watcher): void {
    const { requester } = watcher.stream;
    const key = JSON.stringify([
      getShare(requester).user,
      watcher.start,
      watcher.isPoint,
      watcher.end,
    ]);
    const waiting = this.#waiting.get(key);
    const hasRoom = waiting !== undefined && waiting.readers.length < READERS_MAX;
    const shared = hasRoom ? waiting : this.#createRead(key, requester);
    this.#waiting.set(key, shared);
    shared.readers.push(watcher);
    watcher.readers = shared.readers;
    this.#runInTurn(watcher, shared.run);
  }

  /** Removes a watcher from its read. If its stream is full, it follows the stream's watchers that have waited meanwhile. */
  leave(watcher: Watcher): void {
    const { requeue } = this.#options;
    if (!watcher.stream.isPaused) return requeue(watcher);
    const alone = [watcher];
    watcher.readers = alone;
    this.#runInTurn(watcher, () => {
      if (isReading(watcher, alone)) requeue(watcher);
      return Promise.resolve();
    });
  }

  #runInTurn({ isPoint, stream }: Watcher, task: () => Promise<void>): void {
    if (isPoint) return void task();
    void this.#rangeReads.getOrInsertComputed(stream, () => new Mutex()).run(task);
  }

  #createRead(key: string, requester: Requester): SharedRead {
    const readers: Watcher[] = [];
    const read = async (): Promise<void> => {
      // The rest of the round may add watchers.
      await Promise.resolve();
      if (this.#waiting.get(key)?.readers === readers) this.#waiting.delete(key);
      try {
        await this.#options.read(readers, requester);
      } catch (error) {
        // The watchers have kept their positions, from which the next round reads the new store.
        if (!(error instanceof StoreReplacedError)) throw error;
      } finally {
        this.pending--;
      }
      for (const reader of readers) if (isReading(reader, readers)) this.leave(reader);
    };
    this.pending++;
    let reading: Promise<void> | undefined;
    const start = (): Promise<void> =>
      this.#limiter.run(getShare(requester), read).catch(this.#options.onError);
    return { readers, run: () => (reading ??= start()) };
  }
}

/** False once the watcher has changed state, after which another read may be serving it. */
export function isReading(watcher: Watcher, readers: readonly Watcher[]): boolean {
  return watcher.readers === readers && watcher.isUnsynced;
}
