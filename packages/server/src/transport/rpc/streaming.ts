import { GrpcCode, unpooled } from "@kvorum/proto";
import { FifoQueue, type QueueItem } from "../../base/lib/fifo-queue.ts";
import type { LongMessage } from "../../base/lib/long-message.ts";
import {
  isAsyncResult,
  type AsyncResult,
  listenTo,
  type ReplyListener,
} from "../../base/lib/reply.ts";
import { type ServerCallOptions, ServerCall } from "./call.ts";
import { CONGESTED_SINK_BYTES_MAX, QUEUED_MESSAGE_OVERHEAD_BYTES } from "./http2/limits.ts";
import type { Deliverer } from "./http2/connection-input.ts";
import type { StreamOwner } from "./http2/stream.ts";
import { MessageReader, type MessageSink } from "./message-reader.ts";
import type {
  BidiRegistration,
  RequestReceiver,
  ResponseSink,
  ServerStreamRegistration,
} from "./service.ts";
import { RpcError } from "./status.ts";

interface QueuedMessage extends QueueItem {
  readonly bytes: Buffer;
  readonly wireBytes: number;
}

/** A message on an open stream costs about half as much as a call. */
const REQUESTS_PER_MESSAGE = 1 / 2;
/** A handler retains this much memory for a pending request, besides the request. */
const PENDING_REQUEST_BYTES = 512;

const UNMARSHAL_FAILURE = "failed to unmarshal the received message";
const CARDINALITY = "cardinality violation: received";
const NO_REQUEST = `${CARDINALITY} no request message from non-client-streaming RPC`;
const MULTIPLE_REQUESTS = `${CARDINALITY} multiple request messages for non-client-streaming RPC`;

/** Copies `bytes` if it is a view of a much larger buffer, because the decoded message may live as long as the call. */
function detach(bytes: Buffer): Buffer {
  return bytes.buffer.byteLength > 2 * bytes.length ? unpooled(bytes) : bytes;
}

/**
 * A call that streams requests, responses or both, and acts as its own sink. Requests are delivered in order. Delivery
 * pauses while the receiver is busy or the client is not reading responses; the stream's window then fills and blocks
 * the client. The single request of a server stream is delivered once the client half-closes.
 */
export class StreamingCall
  extends ServerCall
  implements StreamOwner, MessageSink, Deliverer, ResponseSink<unknown>
{
  readonly isStream = true;
  readonly isOpenEnded = true;
  readonly exchange = undefined;
  readonly #registration: BidiRegistration | ServerStreamRegistration;
  readonly #reader: MessageReader;
  #receiver: RequestReceiver<unknown> | undefined = undefined;
  readonly #queue = new FifoQueue<QueuedMessage>();
  /** The number of requests that the receiver is still processing. */
  #pending = 0;
  #isDelivering = false;
  /** True while the connection is due to call `resumeDelivery`. */
  #isDeferred = false;
  #isHalfClosed = false;
  /** For a server stream: true once its single request has been received. */
  #isStarted = false;
  #needsDrain = false;
  #drainListener: (() => void) | undefined = undefined;

  constructor(registration: BidiRegistration | ServerStreamRegistration, parts: ServerCallOptions) {
    super(registration.counts, parts);
    this.#registration = registration;
    this.#reader = new MessageReader(parts, this);
    parts.stream.isTracked = true;
    if (this.begin()) this.#open();
  }

  get bufferedBytes(): number {
    return this.isOpen ? this.stream.queuedBytes + this.stream.unflushedBytes : 0;
  }

  get isWritable(): boolean {
    return this.isOpen && !this.#needsDrain;
  }

  write(message: unknown): boolean {
    return (
      this.isOpen &&
      this.writeEncoded(this.#registration.method.responseType.encode(message), message)
    );
  }

  writeEncoded(message: Uint8Array | LongMessage, content?: unknown): boolean {
    if (!this.isOpen) return false;
    this.send(message, content);
    if (this.bufferedBytes >= this.#highWaterMark) this.#needsDrain = true;
    return !this.#needsDrain;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(error?: RpcError): void {
    this.finish(error);
  }

  onSent(): void {
    if (!this.#needsDrain || this.bufferedBytes > this.#highWaterMark / 2) return;
    this.#needsDrain = false;
    this.#drainListener?.();
    this.#deliver();
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (!this.isOpen) return;
    try {
      this.#reader.push(bytes, start, end);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.abortNow(error);
    }
    if (isLast) this.onEnd();
  }

  onMessage(bytes: Buffer, wireBytes: number): void {
    if (!this.isOpen) return;
    const isNext = this.#queue.size === 0 && this.#registration.kind === "bidi";
    if (isNext && this.#isReady && this.connection.scheduler.hasRoom) {
      this.#deliverOne(bytes, wireBytes);
      return;
    }
    const detached = detach(bytes);
    this.#queue.push({ bytes: detached, wireBytes, queueIndex: 0 });
    this.connection.addBuffered(detached.length + QUEUED_MESSAGE_OVERHEAD_BYTES);
    this.#deliver();
  }

  onEnd(): void {
    if (!this.isOpen) return;
    if (this.#reader.isPartial) {
      this.abortNow(new RpcError(GrpcCode.Internal, "unexpected EOF"));
      return;
    }
    this.#isHalfClosed = true;
    // Go clients may reset a stream right after ending it, in the same chunk, which would make a response wasted work.
    this.#deliverLater();
  }

  #deliverLater(): void {
    if (this.#isDeferred) return;
    this.#isDeferred = true;
    this.connection.input.deliverLater(this);
  }

  resumeDelivery(): void {
    this.#isDeferred = false;
    if (this.isOpen) this.#deliver();
  }

  protected releaseRequest(): void {
    this.#reader.stop();
    while (this.#queue.size > 0) this.#release(this.#queue.shift()!);
  }

  #release(next: QueuedMessage): void {
    this.connection.addBuffered(-next.bytes.length - QUEUED_MESSAGE_OVERHEAD_BYTES);
  }

  /** The sink's high-water mark. It is lowered while the connection has a lot of unsent output. */
  get #highWaterMark(): number {
    const { sinkBytesMax } = this.context;
    if (!this.connection.load.isCongested) return sinkBytesMax;
    return Math.min(sinkBytesMax, CONGESTED_SINK_BYTES_MAX);
  }

  /** A bidi handler starts with the call; a server-stream handler starts when its request arrives. */
  #open(): void {
    const registration = this.#registration;
    try {
      this.#receiver =
        registration.kind === "bidi"
          ? registration.handler(this, this)
          : {
              onMessage: (request) => registration.handler(request, this, this),
              onEnd: () => undefined,
            };
    } catch (error) {
      this.#fail(error);
    }
  }

  #deliver(): void {
    if (this.#registration.kind === "server-stream" && !this.#checkSingleRequest()) return;
    // Prevent reentrancy: an immediate reply would otherwise deliver the next request from inside this one.
    if (this.#isDelivering) return;
    while (this.#queue.size > 0 && this.#isReady) {
      if (!this.connection.scheduler.hasRoom) return this.#deliverLater();
      const next = this.#queue.shift()!;
      this.#release(next);
      this.#deliverOne(next.bytes, next.wireBytes);
    }
    if (!this.#isHalfClosed || this.#pending > 0 || this.#queue.size > 0 || !this.isOpen) return;
    this.#isHalfClosed = false;
    try {
      this.#receiver?.onEnd();
    } catch (error) {
      this.#fail(error);
    }
  }

  get #isReady(): boolean {
    const concurrency = this.#receiver?.concurrency ?? 1;
    return this.isOpen && this.#pending < concurrency && !this.#needsDrain;
  }

  #deliverOne(bytes: Buffer, wireBytes: number): void {
    this.stream.host.consume(this.stream, wireBytes);
    this.#isDelivering = true;
    this.#handle(bytes);
    this.#isDelivering = false;
    this.connection.scheduler.count(REQUESTS_PER_MESSAGE, 0);
  }

  /**
   * Reports whether the single request of a server stream is ready. Ends the call if the client sent none or
   * more than one.
   */
  #checkSingleRequest(): boolean {
    if (this.#isStarted) return true;
    if (!this.#isHalfClosed) return false;
    const length = this.#queue.size;
    this.#isStarted = length === 1;
    if (this.#isStarted) return true;
    this.finish(new RpcError(GrpcCode.Internal, length === 0 ? NO_REQUEST : MULTIPLE_REQUESTS));
    return false;
  }

  #handle(bytes: Buffer): void {
    try {
      const request = this.decode(this.#registration, bytes, UNMARSHAL_FAILURE);
      this.onRequest?.(request);
      const result = this.#receiver?.onMessage(request);
      if (isAsyncResult(result)) this.#awaitResult(result, bytes.length);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Aborts the call, which notifies the handler so that it can release its resources. */
  #fail(error: unknown): void {
    if (!this.isOpen) return;
    const status = this.context.errorToStatus(error, this);
    // A client does not resume after a malformed request, so it needs no last responses.
    if (status.code === GrpcCode.Internal) this.abortNow(status);
    else this.abort(status);
  }

  #awaitResult(result: AsyncResult<void>, requestBytes: number): void {
    // The stream's own charge covers one request.
    const bytes = requestBytes + (this.#pending > 0 ? PENDING_REQUEST_BYTES : 0);
    this.handlerStarted(bytes);
    this.#pending += 1;
    listenTo(result, new PendingRequest(this, bytes));
  }

  onRequestDone(bytes: number): void {
    this.handlerSettled(bytes);
    this.#pending -= 1;
    this.#deliver();
  }

  onRequestFailed(bytes: number, error: unknown): void {
    this.handlerSettled(bytes);
    this.#fail(error);
  }
}

class PendingRequest implements ReplyListener<void> {
  readonly #call: StreamingCall;
  readonly #bytes: number;

  constructor(call: StreamingCall, bytes: number) {
    this.#call = call;
    this.#bytes = bytes;
  }

  onReply(): void {
    this.#call.onRequestDone(this.#bytes);
  }

  onFailure(error: unknown): void {
    this.#call.onRequestFailed(this.#bytes, error);
  }
}
