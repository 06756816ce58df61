/**
 * Holds back a new stream of a client that cancels many calls. If the client cancels this one as quickly, no handler
 * has run. The connection is still read, so its open streams and its pings are not delayed.
 */
import { unpooled } from "@kvorum/proto";
import type { Clock, Timer } from "../../../base/env/env.ts";
import type { ConnectionInput, Deliverer } from "./connection-input.ts";
import { QUEUED_MESSAGE_OVERHEAD_BYTES, RAPID_RESET_MS } from "./limits.ts";
import type { ReceiveFlow } from "./receive-flow.ts";
import type { Http2Stream, StreamOwner } from "./stream.ts";
import { TurnScheduler } from "./turn-scheduler.ts";

export interface DelayedStreamOptions {
  readonly clock: Clock;
  readonly flow: ReceiveFlow;
  readonly input: ConnectionInput;
  readonly load: { readonly hasTooManyAbandoned: boolean };
  readonly stream: Http2Stream;
  /** Creates the owner that serves the stream. */
  readonly open: () => StreamOwner;
}

export class DelayedStream implements StreamOwner, Deliverer {
  readonly #options: DelayedStreamOptions;
  #timer: Timer;
  /** At most one stream window, because nothing replenishes it yet. */
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;

  constructor(options: DelayedStreamOptions) {
    this.#options = options;
    this.#timer = this.#wait();
  }

  #wait(): Timer {
    const { clock, input } = this.#options;
    return clock.setTimer(RAPID_RESET_MS, () => input.deliverLater(this));
  }

  onData(bytes: Buffer, start: number, end: number): void {
    this.#chunks.push(unpooled(bytes.subarray(start, end)));
    const charge = end - start + QUEUED_MESSAGE_OVERHEAD_BYTES;
    this.#bufferedBytes += charge;
    this.#options.flow.addBuffered(charge);
  }

  /** The stream records the half-close. */
  onEnd(): void {
    return undefined;
  }

  onSent(): void {
    return undefined;
  }

  onCanceled(): void {
    this.#timer.cancel();
    this.#release();
  }

  resumeDelivery(): void {
    const { clock, flow, load, stream, open } = this.#options;
    if (stream.isClosed) return;
    if (load.hasTooManyAbandoned) {
      this.#timer = this.#wait();
      return;
    }
    const body = Buffer.concat(this.#chunks);
    this.#release();
    stream.delayMs = clock.monotonicMs() - stream.openedMs;
    stream.owner = open();
    this.#replay(stream.owner, body);
    // A message that is replayed whole requests no window, but it may have left none for the half-close.
    if (!stream.isClosed && stream.expectedBytes === 0) flow.expect(stream, 0);
    TurnScheduler.of(clock).count(1, body.length);
  }

  #replay(owner: StreamOwner, body: Buffer): void {
    const { isClosed, isRemoteClosed } = this.#options.stream;
    if (isClosed) return;
    if (body.length > 0) owner.onData(body, 0, body.length, isRemoteClosed);
    else if (isRemoteClosed) owner.onEnd();
  }

  #release(): void {
    this.#options.flow.addBuffered(-this.#bufferedBytes);
    this.#bufferedBytes = 0;
    this.#chunks = [];
  }
}
