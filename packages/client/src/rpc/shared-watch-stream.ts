/**
 * A resuming Watch stream that serves all watches of a client with the same stream options, because proxies limit the
 * streams of a connection. It closes when its last watch leaves.
 *
 * A stream that cannot take new watches, as after the expiry of its token, is retired. It serves the ones that it has,
 * and passes them to its successor when they can resume there without loss.
 */
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  isTransient,
  MEMORY_REFUSAL,
  Watch,
  WATCHER_REFUSAL,
  type WatchRequest,
  type WatchResponse,
} from "@kvorum/proto";
import { isStaleToken } from "../failover/classify-failure.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { OpenStream } from "../failover/resuming-stream.ts";
import { ACTIVE_TICK_MS, activeNow } from "../transport/active-time.ts";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { parseCancelReason, toEtcdError } from "../transport/to-etcd-error.ts";
import { type Subscriber, WatchMultiplexer } from "./watch-multiplexer.ts";

/** How often a stream asks for its progress, so that idle watches can resume on another member after a compaction. */
const PROGRESS_INTERVAL_MS = 5000;
/** For how long a member that has served the stream may be silent before it is suspected. */
const SILENCE_MS = 1000;
/** The least time between two moves away from members that are short of memory. */
const MOVE_INTERVAL_MS = 60_000;
/** A progress response is checked against every watcher, so the requests of a large stream are sent in batches. */
const PROGRESS_DELAY_MS_PER_WATCH = 0.02;

export interface StreamOptions
  extends Pick<CallOptions, "endpoint" | "hasLeader" | "withoutToken"> {
  readonly isBackground: boolean;
  /** Watches in different partitions share no stream. */
  readonly partition: string;
}

export interface StreamMember extends Subscriber {
  /** True if its consumer is far behind. */
  readonly isFull: boolean;
  /** True from `start` until `stop`. */
  readonly isStarted: boolean;
  /** True once any stream has created its watcher. */
  readonly wasCreated: boolean;
  /** Reports that the stream has dropped the member, which may join another. */
  release(partitionSuffix?: string): void;
  fail(error: EtcdError, isTemporary: boolean): void;
}

/** A member that is short of memory cancels watchers as compacted, with the first revision that they may lack. */
export function isEviction({ compactRevision, cancelReason }: WatchResponse): boolean {
  return compactRevision > 0 && cancelReason.startsWith(MEMORY_REFUSAL);
}

/** The streams that take new watches, by their options. */
const currentStreams = new WeakMap<Invoker, Map<string, SharedWatchStream>>();

export class SharedWatchStream {
  readonly #invoker: Invoker;
  readonly #options: StreamOptions;
  readonly #current: Map<string, SharedWatchStream>;
  readonly #key: string;
  readonly #members = new Set<StreamMember>();
  readonly #closed = new Canceler();
  /** Undefined while the stream is being opened. */
  #multiplexer: WatchMultiplexer | undefined;
  #wasOpen = false;
  /** Set while the stream is not being read. */
  #resumeReading: (() => void) | undefined;
  #progressTimer: NodeJS.Timeout | undefined;
  /** The times are in active time, because the responses to a stalled process are waiting in its socket. */
  #progressAt = 0;
  /** Since when a request has been followed by no response of any kind. */
  #silentSince = Infinity;
  /** How long a create response may take before it counts as outstanding. */
  #toleranceMs = 0;
  /** How often the stream was opened since it last had all its watchers. */
  #incompleteOpens = 0;
  #movedAt = -Infinity;

  private constructor(
    invoker: Invoker,
    options: StreamOptions,
    current: Map<string, SharedWatchStream>,
  ) {
    this.#invoker = invoker;
    this.#options = options;
    this.#current = current;
    this.#key = JSON.stringify(options);
  }

  static join(invoker: Invoker, options: StreamOptions, member: StreamMember): SharedWatchStream {
    const current = currentStreams.get(invoker) ?? new Map<string, SharedWatchStream>();
    currentStreams.set(invoker, current);
    let stream = current.get(JSON.stringify(options));
    // A stream that was open waits through any outage, whereas a new watch reports an unreachable cluster.
    if (stream === undefined || (stream.#isInterrupted && !member.wasCreated)) {
      stream = new SharedWatchStream(invoker, options, current);
      current.set(stream.#key, stream);
      void stream.#run();
    }
    stream.#members.add(member);
    stream.resumeReading();
    return stream;
  }

  get isRetired(): boolean {
    return this.#current.get(this.#key) !== this;
  }

  get #isInterrupted(): boolean {
    return this.#wasOpen && this.#multiplexer === undefined;
  }

  isWatching(member: StreamMember): boolean {
    return this.#multiplexer?.isWatching(member) === true;
  }

  /** Creates the member's watcher, as soon as the stream is open. */
  start(member: StreamMember): void {
    if (this.#multiplexer?.isCreating === false) this.#silentSince = activeNow();
    this.#multiplexer?.add(member);
  }

  wantProgress(member: StreamMember): void {
    this.#multiplexer?.wantProgress(member);
  }

  leave(member: StreamMember): void {
    this.#members.delete(member);
    if (this.#members.size === 0) this.#close();
    else this.#multiplexer?.remove(member);
    this.resumeReading();
  }

  resumeReading(): void {
    this.#resumeReading?.();
  }

  async #run(): Promise<void> {
    const { isBackground, endpoint, hasLeader, withoutToken } = this.#options;
    const scope = this.#invoker.scope({}).fork(this.#closed);
    if (isBackground) scope.unref();
    const resuming = this.#invoker.bidiStream(
      Watch.watch,
      { endpoint, hasLeader, withoutToken },
      {
        onOpen: (stream) => this.#onOpen(stream),
        onClose: () => this.#onClose(),
        errorOf: (response) => this.#errorOf(response),
        waitingSince: () => this.#waitingSince(),
      },
    );
    const timer = setInterval(() => this.#tick(), ACTIVE_TICK_MS).unref();
    scope.onEnd(() => clearInterval(timer));
    try {
      for await (const response of resuming.responses(scope)) {
        this.#onResponse(response);
        if (this.#isOnlyMemberFull) await this.#pauseReading(scope);
      }
    } catch (error) {
      this.#fail(toEtcdError(error));
    }
  }

  get #isOnlyMemberFull(): boolean {
    return this.#members.size === 1 && this.#members.values().next().value!.isFull;
  }

  /** Flow control stalls nobody else here, and it lets the member keep the history that the watch needs. */
  async #pauseReading(scope: CallScope): Promise<void> {
    while (this.#isOnlyMemberFull && !scope.isAborted) {
      await new Promise<void>((resolve) => (this.#resumeReading = resolve));
    }
    this.#resumeReading = undefined;
    this.#silentSince = activeNow();
  }

  #onOpen({ write }: OpenStream<WatchRequest>): void {
    if (this.#closed.aborted) return;
    if (!this.#current.has(this.#key)) this.#current.set(this.#key, this);
    if (this.isRetired) return this.#releaseAll();
    this.#multiplexer = new WatchMultiplexer(write, () => this.#scheduleProgress());
    this.#progressAt = this.#silentSince = activeNow();
    this.#toleranceMs = 0;
    this.#incompleteOpens++;
    for (const member of this.#members) if (member.isStarted) this.#multiplexer.add(member);
  }

  #onClose(): void {
    for (const member of this.#members) if (this.isWatching(member)) member.stop();
    this.#multiplexer = undefined;
  }

  /** Returns the errors that the failover policy may act on without harm to another watch. */
  #errorOf(response: WatchResponse): EtcdError | undefined {
    const multiplexer = this.#multiplexer;
    const subscriber = response.canceled ? multiplexer?.findSubscriber(response) : undefined;
    if (subscriber === undefined || isEviction(response)) return undefined;
    const isCompacted = response.compactRevision > 0;
    const error = isCompacted
      ? EtcdError.from(EtcdErrors.compacted)
      : parseCancelReason(response.cancelReason);
    if (this.#members.size > 1) {
      if (error.message === WATCHER_REFUSAL) return this.#takeMove() ? error : undefined;
      return isStaleToken(error) && multiplexer?.hasWatchers === false ? error : undefined;
    }
    this.#retire();
    if (isCompacted) subscriber.push(response);
    return error;
  }

  /** A member that has no memory for one more watcher loses the whole stream, unless the last member had none either. */
  #takeMove(): boolean {
    const hasChoice = this.#options.endpoint === undefined && this.#invoker.endpoints.length > 1;
    if (!hasChoice || performance.now() - this.#movedAt < MOVE_INTERVAL_MS) return false;
    this.#movedAt = performance.now();
    return true;
  }

  #onResponse(response: WatchResponse): void {
    const multiplexer = this.#multiplexer;
    if (multiplexer === undefined) return;
    this.#wasOpen = true;
    if (response.canceled && isStaleToken(parseCancelReason(response.cancelReason))) {
      // The token of a stream cannot be replaced, but its existing watchers need none.
      this.#retire();
      const subscriber = multiplexer.findSubscriber(response);
      for (const member of this.#members) if (member === subscriber) this.#release(member);
    }
    const hasToldAll = multiplexer.accept(response);
    this.#silentSince = multiplexer.isCreating ? activeNow() : Infinity;
    if (!multiplexer.isCreating) this.#incompleteOpens = 0;
    // A member delays create responses to enforce a limit, and a stream that moves has to repeat all its requests.
    this.#toleranceMs = SILENCE_MS * 2 ** Math.max(0, this.#incompleteOpens - 1);
    const successor = hasToldAll && this.isRetired ? this.#current.get(this.#key) : undefined;
    if (successor !== undefined && successor.#multiplexer?.hasWatchers === true) this.#releaseAll();
  }

  #waitingSince(): number {
    const isWaiting = this.#multiplexer?.isCreating === true && this.#resumeReading === undefined;
    if (!isWaiting) return Infinity;
    return performance.now() - (activeNow() - this.#silentSince) + this.#toleranceMs;
  }

  /** Behind a proxy that balances requests, only the stream itself can show that its member is alive. */
  #tick(): void {
    const multiplexer = this.#multiplexer;
    if (multiplexer?.hasWatchers !== true || this.#resumeReading !== undefined) return;
    const now = activeNow();
    const { mayMove } = this.#invoker;
    if (now - this.#silentSince >= SILENCE_MS) {
      if (mayMove) multiplexer.probe();
      if (multiplexer.isCreating) return;
    }
    if (now - this.#progressAt >= PROGRESS_INTERVAL_MS && (mayMove || this.isRetired)) {
      this.#progressAt = now;
      this.#requestProgress(true);
    } else if (multiplexer.needsProgressRetry) {
      this.#requestProgress(false);
    }
  }

  #scheduleProgress(): void {
    this.#progressTimer ??= setTimeout(() => {
      this.#progressTimer = undefined;
      this.#requestProgress(false);
    }, this.#members.size * PROGRESS_DELAY_MS_PER_WATCH).unref();
  }

  #requestProgress(isForAll: boolean): void {
    this.#silentSince = Math.min(this.#silentSince, activeNow());
    this.#multiplexer?.requestProgress(isForAll);
  }

  #fail(error: EtcdError): void {
    const members = [...this.#members];
    this.#members.clear();
    this.#close();
    const isTooLarge =
      error.code === GrpcCode.ResourceExhausted && error.message.includes("larger than max");
    const isFinal = this.#options.hasLeader === true && error.is(EtcdErrors.noLeader);
    const isTemporary = !this.#wasOpen && !isFinal && isTransient(error, "overloaded");
    for (const [i, member] of members.entries()) {
      // The error does not say whose message it was, so the watches are bisected until that one is alone.
      if (isTooLarge && members.length > 1) member.release(String(i % 2));
      else member.fail(error, isTemporary);
    }
  }

  #release(member: StreamMember): void {
    this.leave(member);
    member.release();
  }

  #releaseAll(): void {
    this.#close();
    for (const member of this.#members) this.#release(member);
  }

  #retire(): void {
    if (!this.isRetired) this.#current.delete(this.#key);
  }

  #close(): void {
    this.#retire();
    this.#multiplexer = undefined;
    clearTimeout(this.#progressTimer);
    this.#closed.abort();
  }
}
