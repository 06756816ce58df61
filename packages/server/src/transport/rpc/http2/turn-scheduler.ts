/**
 * Bounds the transport's work in one turn of the event loop, so that Raft's sockets and timers, which have no such
 * bound, never wait long for clients. Input that does not fit in a turn waits in a fair queue.
 */
import type { Clock } from "../../../base/env/env.ts";
import { FairQueue, type Share } from "../../../base/lib/fair-queue.ts";
import { TurnBudget } from "../../../base/lib/turn-budget.ts";

/** The input of one turn. Counts matter besides time, because most of a request's work follows its dispatch. */
export const TURN_REQUESTS = 256;
const TURN_INPUT_BYTES = 1024 * 1024;
const TURN_INPUT_MS = 2;
/** The fraction of a turn's input after which a connection yields to those that are waiting. */
const SLICE = 1 / 4;
/** Weights are in units of one small request. */
const CREDIT = TURN_REQUESTS * SLICE;

/** The queued response data of one turn, which the connections that have any share equally. */
const TURN_OUTPUT_BYTES = 2 * 1024 * 1024;
const OUTPUT_BYTES_MIN = 16 * 1024;

/** Compressing this much takes a few milliseconds. */
const TURN_COMPRESSED_BYTES = 256 * 1024;
/** Setting up zlib costs as much as compressing this many bytes. */
const COMPRESSION_OVERHEAD_BYTES = 4 * 1024;

/** A connection's unprocessed input. */
export interface InputSource {
  readonly share: Share;
  /** Processes input while the scheduler `hasRoom`. Returns true if some is left. */
  process(): boolean;
}

const SCHEDULERS = new WeakMap<Clock, TurnScheduler>();

export class TurnScheduler {
  readonly #clock: Clock;
  readonly #input: TurnBudget;
  readonly #waiting = new FairQueue<InputSource>(CREDIT);
  readonly #compression: TurnBudget;
  readonly #output: TurnBudget;
  /** The number of connections that have sent queued data in this turn, and in the last turn in which any did. */
  #senders = 0;
  #lastSenders = 0;
  /** The running slice. `#limit` and `#used` are fractions of a turn's input. */
  #isRunning = false;
  #limit = 0;
  #used = 0;
  #startMs = 0;

  /** All servers of a member share its event loop, which its clock stands for. */
  static of(clock: Clock): TurnScheduler {
    if (!SCHEDULERS.has(clock)) SCHEDULERS.set(clock, new TurnScheduler(clock));
    return SCHEDULERS.get(clock)!;
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.#input = new TurnBudget({ clock, onRefill: () => this.#runWaiting() });
    this.#compression = new TurnBudget({ clock });
    this.#output = new TurnBudget({
      clock,
      onRefill: () => {
        this.#lastSenders = this.#senders;
        this.#senders = 0;
      },
    });
  }

  /** False once the running slice, or outside a slice the turn, has no room for more input. */
  get hasRoom(): boolean {
    return this.#isRunning ? this.#used < this.#limit : this.#input.left > 0;
  }

  /** Accounts for input that has been processed. */
  count(requests: number, bytes: number): void {
    const fraction = requests / TURN_REQUESTS + bytes / TURN_INPUT_BYTES;
    if (!this.#isRunning) return this.#input.spend(fraction);
    const elapsedMs = this.#clock.monotonicMs() - this.#startMs;
    this.#used = Math.max(this.#used + fraction, elapsedMs / TURN_INPUT_MS);
  }

  /** Processes the source's input, at once as far as the turn allows. Do not call again until none is left. */
  run(source: InputSource): void {
    const { left } = this.#input;
    if (this.#isRunning || left <= 0 || this.#waiting.size > 0) return this.runLater(source);
    this.#input.spend(this.#runSlice(source, left));
  }

  /** Like `run`, but never processes input before it returns. */
  runLater(source: InputSource): void {
    this.#waiting.push(source.share, source, 1);
    this.#input.spend(0);
  }

  /** Returns false if a message has to be sent uncompressed, because the turn has compressed enough. */
  tryCompress(bytes: number): boolean {
    if (this.#compression.left <= 0) return false;
    this.#compression.spend((bytes + COMPRESSION_OVERHEAD_BYTES) / TURN_COMPRESSED_BYTES);
    return true;
  }

  /** Returns how much queued data a connection may send in this turn. Call once per connection and turn. */
  takeOutputShare(): number {
    this.#senders += 1;
    this.#output.spend(0);
    const senders = Math.max(this.#senders, this.#lastSenders);
    return Math.max(OUTPUT_BYTES_MIN, TURN_OUTPUT_BYTES / senders);
  }

  #runWaiting(): void {
    if (this.#waiting.size === 0) return;
    let spent = 0;
    while (spent < 1 && this.#waiting.size > 0) {
      const source = this.#waiting.shift()!;
      const used = this.#runSlice(source, Math.min(SLICE, 1 - spent));
      // Input that only closes a connection is not counted, and must not make this loop unbounded.
      spent += Math.max(used, 1 / TURN_REQUESTS / 4);
    }
    this.#input.spend(spent);
  }

  /** Returns the fraction of a turn's input that the slice took. */
  #runSlice(source: InputSource, limit: number): number {
    this.#isRunning = true;
    this.#limit = limit;
    this.#used = 0;
    this.#startMs = this.#clock.monotonicMs();
    let hasMore: boolean;
    try {
      hasMore = source.process();
    } finally {
      this.#isRunning = false;
    }
    // The cost of input is known only afterward.
    if (hasMore || this.#waiting.size > 0) {
      this.#waiting.charge(source.share, Math.ceil(this.#used * TURN_REQUESTS));
    }
    if (hasMore) this.#waiting.push(source.share, source, 1);
    return this.#used;
  }
}
