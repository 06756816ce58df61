/**
 * A watch that resumes where a previous run stopped. The position is saved only after the consumer requests
 * the next response, so delivery is at least once: a crash may repeat an event but never loses one.
 */
import { WatchCompactedError, type WatchOptions } from "@kvorum/client";
import {
  Event,
  Event_EventType,
  type KeyRange,
  KeyValue,
  ResponseHeader,
  WatchResponse,
} from "@kvorum/proto";
import type { CtlError } from "../../ctl-error.ts";
import type { KeyGlob } from "../../input/key-glob.ts";
import { Spool } from "../../input/spool.ts";
import { readHeader, type Store } from "../../keyspace/pages.ts";
import type { Change } from "../../history/history.ts";
import { openHistory } from "../../history/open-history.ts";
import { PositionFile } from "./position-file.ts";

export interface ResumedWatchOptions {
  readonly store: Store;
  readonly watch: WatchOptions & KeyRange;
  /** The caller must still filter the responses. */
  readonly glob?: KeyGlob | undefined;
  readonly path: string;
}

type Responses = AsyncGenerator<WatchResponse, void, void>;
/** Yields the missed changes, and returns the revision that it caught up to. */
type CatchUp = AsyncGenerator<WatchResponse, number, void>;

function toEvent({ key, revision, before, after }: Change): Event {
  return Event.create({
    type: after === undefined ? Event_EventType.DELETE : Event_EventType.PUT,
    kv: after ?? KeyValue.create({ key, modRevision: revision }),
    prevKv: before,
  });
}

class ResumedWatch {
  readonly #options: ResumedWatchOptions;
  readonly #file: PositionFile;
  #position: number | undefined;

  constructor(options: ResumedWatchOptions, file: PositionFile, position: number | undefined) {
    this.#options = options;
    this.#file = file;
    this.#position = position;
  }

  async *run(header: ResponseHeader): Responses {
    try {
      if (this.#file.precedesRestore(header)) throw this.#restoredError();
      this.#file.setCluster(header);
      yield* this.#watchAcrossCompactions();
    } finally {
      this.#file.close();
    }
  }

  async *#watchAcrossCompactions(): Responses {
    for (;;) {
      try {
        yield* this.#watch();
        return;
      } catch (error) {
        const position = this.#position;
        if (!(error instanceof WatchCompactedError) || position === undefined) throw error;
        if (error.isRestored) throw this.#restoredError();
        this.#advanceTo(yield* this.#catchUp(position, error.compactRevision));
      }
    }
  }

  /** No event describes the changes that a restore has undone. */
  #restoredError(): CtlError {
    return this.#file.gapError(`the cluster was restored after revision ${this.#position}`);
  }

  #advanceTo(revision: number): void {
    if (revision <= (this.#position ?? 0)) return;
    this.#position = revision;
    this.#file.write(revision);
  }

  async *#watch(): Responses {
    const { store, watch } = this.#options;
    const first = this.#position === undefined ? watch.startRevision : this.#position + 1;
    // Request progress notifications, so that the position of an idle watch does not fall behind compaction.
    const options = { ...watch, startRevision: first ?? 0, progressNotify: true };
    using watcher = store.client.watch(options);
    for await (const response of watcher) {
      const { created, events, header } = response;
      if (created || events.length > 0 || watch.progressNotify === true) yield response;
      const isCurrent = !created || options.startRevision === 0;
      const reachedRevision =
        events.at(-1)?.kv?.modRevision ?? (isCurrent ? header?.revision : undefined);
      this.#advanceTo(reachedRevision ?? 0);
    }
  }

  async *#catchUp(position: number, compactRevision: number): CatchUp {
    const { store, watch } = this.#options;
    const history = await openHistory(store, watch);
    if (history.survivesCompaction && (await history.oldest(watch)).revision <= position) {
      return yield* this.#replay(history.changes(watch, { from: position + 1 }), compactRevision);
    }
    throw this.#file.gapError(`the changes after revision ${position} are compacted`);
  }

  /** The history yields the newest change first, so a spool reverses the changes. */
  async *#replay(changes: AsyncIterable<Change>, compactRevision: number): CatchUp {
    await using spool = new Spool();
    let revision = compactRevision;
    for await (const change of changes) {
      revision = Math.max(revision, change.revision);
      if (this.#options.glob?.matches(change.key) === false) continue;
      await spool.add(Event.encode(toEvent(change)));
    }
    const header = ResponseHeader.create({ revision });
    for await (const records of spool.readBackward()) {
      const events = records.map((record) => Event.decode(record));
      if (events.length > 0) yield WatchResponse.create({ header, events });
    }
    return revision;
  }
}

/** Reads the position file before the watch starts, so that an invalid file fails the command. */
export async function resumeWatch(options: ResumedWatchOptions): Promise<Responses> {
  const { watch, path } = options;
  const header = await readHeader(options.store, watch.key);
  const file = new PositionFile(path, {
    range: watch,
    glob: options.glob?.pattern,
    clusterId: header.clusterId,
  });
  return new ResumedWatch(options, file, await file.read()).run(header);
}
