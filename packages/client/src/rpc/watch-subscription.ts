/**
 * One watch's part of a shared stream: a bounded queue of its responses.
 *
 * When the queue overflows or the stream breaks, the watch loses its watcher on the server. It gets a new one only after the
 * consumer has read the whole queue, so the new watcher starts exactly where the consumer is.
 */
import {
  type EtcdError,
  isTransient,
  type KeyValue,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchResponse,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { parseCancelReason } from "../transport/to-etcd-error.ts";
import {
  isEviction,
  SharedWatchStream,
  type StreamMember,
  type StreamOptions,
} from "./shared-watch-stream.ts";

/** A watch that is alone on its stream stops reading at this size, and flow control holds the rest. */
const FULL_BYTES = 4 * 1024 * 1024;
/** On a shared stream, the queue takes the place of the transport's and the member's buffers, which survive a compaction. */
const OVERFLOW_BYTES = 16 * 1024 * 1024;
/** The approximate memory of a response or a key-value pair, without the keys and values. */
const OBJECT_BYTES = 200;
const RESTART_DELAY_MS = 1000;

/** Reports that the watch has no further events up to a revision. The consumer has not asked for it. */
interface IdleUpdate {
  readonly idleRevision: number;
  readonly header?: ResponseHeader | undefined;
}

export type WatchUpdate = WatchResponse | IdleUpdate;

export class WatchSubscription implements StreamMember {
  request: WatchCreateRequest;
  isStarted = false;
  wasCreated = false;
  readonly #invoker: Invoker;
  readonly #scope: CallScope;
  readonly #queue: WatchUpdate[] = [];
  #options: StreamOptions;
  #stream: SharedWatchStream | undefined;
  #queuedBytes = 0;
  #isWithinRevision = false;
  #failure: { readonly error: EtcdError; readonly isTemporary: boolean } | undefined;
  #wake: (() => void) | undefined;
  /** The consumer's progress requests that have had no response. */
  #progressRequests = 0;
  #awaitedRevision = 0;

  constructor(
    invoker: Invoker,
    request: WatchCreateRequest,
    { endpoint, hasLeader, withoutToken }: CallOptions,
    scope: CallScope,
  ) {
    this.#invoker = invoker;
    this.request = request;
    this.#scope = scope;
    this.#options = {
      endpoint,
      hasLeader: hasLeader === true,
      withoutToken: withoutToken === true,
      isBackground: scope.isBackground,
      partition: "",
    };
  }

  /** True while a member serves the watch. */
  get isOpen(): boolean {
    return this.#stream?.isWatching(this) === true;
  }

  /** The fragments of a revision are taken in any case, because a new watcher would start at the first one again. */
  get isFull(): boolean {
    return this.#queuedBytes >= FULL_BYTES && !this.#isWithinRevision;
  }

  get overflows(): boolean {
    return this.isFull && this.#queuedBytes >= OVERFLOW_BYTES;
  }

  get wantsProgress(): boolean {
    return this.#progressRequests > 0 || this.#awaitedRevision > 0;
  }

  requestProgress(): void {
    this.#progressRequests++;
    this.#stream?.wantProgress(this);
  }

  /** Asks the member for its progress until it reports `revision`. 0 stops that. */
  awaitRevision(revision: number): void {
    this.#awaitedRevision = revision;
    if (revision > 0) this.#stream?.wantProgress(this);
  }

  /** Yields until the scope is aborted. `resume` returns the start revision of each new watcher. */
  async *updates(resume: () => number): AsyncGenerator<WatchUpdate, void, void> {
    // A consumer that has stopped reading never gets to the `finally` block.
    const end = (): void => {
      unsubscribe();
      this.#leave();
      this.#queue.length = this.#queuedBytes = 0;
      this.#failure = undefined;
    };
    const unsubscribe = this.#scope.onAbort(end);
    try {
      while (!this.#scope.isAborted) {
        const update = this.#shift();
        if (update === undefined) {
          await this.#waitForUpdate(resume);
        } else if ("idleRevision" in update || !this.#isTemporaryCancellation(update)) {
          yield update;
        } else {
          if (update.compactRevision > 0) yield { idleRevision: update.compactRevision - 1 };
          await this.#scope.sleep(RESTART_DELAY_MS);
        }
      }
    } finally {
      end();
    }
  }

  push(response: WatchResponse): void {
    const { created, canceled, events } = response;
    // A watcher that has replaced one with a future start revision gets notifications too early.
    if (!created && !canceled && events.length === 0 && this.#isBeforeStart(response)) return;
    if (created && !canceled) {
      this.wasCreated = true;
      this.#progressRequests = Math.min(1, this.#progressRequests);
    }
    this.#isWithinRevision = response.fragment;
    // The ID on the shared stream means nothing to the consumer, and changes with each watcher.
    response.watchId = this.request.watchId;
    this.#enqueue(response);
  }

  pushProgress(response: WatchResponse): boolean {
    const { header } = response;
    const revision = header?.revision ?? 0;
    if (revision >= this.#awaitedRevision) this.#awaitedRevision = 0;
    const isAnswer = this.#progressRequests > 0 && !this.#isBeforeStart(response);
    if (isAnswer) this.#progressRequests--;
    else if ("idleRevision" in (this.#queue.at(-1) ?? {})) this.#queue.pop();
    this.#enqueue(isAnswer ? { ...response, events: [] } : { idleRevision: revision, header });
    return isAnswer;
  }

  stop(): void {
    this.isStarted = false;
    this.#wake?.();
  }

  release(partitionSuffix = ""): void {
    this.#options = { ...this.#options, partition: this.#options.partition + partitionSuffix };
    this.#stream = undefined;
    this.stop();
  }

  fail(error: EtcdError, isTemporary: boolean): void {
    this.#failure = { error, isTemporary };
    this.release();
  }

  #isBeforeStart({ header }: WatchResponse): boolean {
    return (header?.revision ?? 0) < this.request.startRevision - 1;
  }

  #isTemporaryCancellation(response: WatchResponse): boolean {
    if (!response.canceled || !this.wasCreated) return false;
    return (
      isEviction(response) || isTransient(parseCancelReason(response.cancelReason), "overloaded")
    );
  }

  #enqueue(update: WatchUpdate): void {
    this.#queue.push(update);
    this.#queuedBytes += estimateBytes(update);
    this.#wake?.();
  }

  #shift(): WatchUpdate | undefined {
    const update = this.#queue.shift();
    if (update === undefined) return undefined;
    this.#queuedBytes -= estimateBytes(update);
    if (!this.isFull) this.#stream?.resumeReading();
    return update;
  }

  #waitForUpdate(resume: () => number): Promise<void> {
    const failure = this.#failure;
    if (failure !== undefined) {
      this.#failure = undefined;
      if (!failure.isTemporary || !this.wasCreated) throw failure.error;
      return this.#scope.sleep(RESTART_DELAY_MS);
    }
    if (!this.isStarted) this.#start(resume());
    return new Promise((resolve) => (this.#wake = resolve));
  }

  #start(startRevision: number): void {
    if (this.#stream?.isRetired === true) this.#leave();
    this.request = { ...this.request, startRevision };
    this.isStarted = true;
    this.#stream ??= SharedWatchStream.join(this.#invoker, this.#options, this);
    this.#stream.start(this);
  }

  #leave(): void {
    this.#stream?.leave(this);
    this.release();
  }
}

function estimateBytes(update: WatchUpdate): number {
  if ("idleRevision" in update) return 0;
  const bytesOf = (kv: KeyValue | undefined): number =>
    kv === undefined ? 0 : OBJECT_BYTES + kv.key.length + kv.value.length;
  return update.events.reduce(
    (sum, { kv, prevKv }) => sum + bytesOf(kv) + bytesOf(prevKv),
    OBJECT_BYTES,
  );
}
