import { GrpcCode, unpooled } from "@kvorum/proto";
import type { LongMessage } from "../../base/lib/long-message.ts";
import {
  isAsyncResult,
  type AsyncResult,
  listenTo,
  type ReplyListener,
} from "../../base/lib/reply.ts";
import { type ServerCallOptions, ServerCall } from "./call.ts";
import type { StreamOwner } from "./http2/stream.ts";
import { checkPrefix, MessageReader, type MessageSink, PREFIX_BYTES } from "./message-reader.ts";
import type { Exchange, UnaryRegistration } from "./service.ts";
import { RpcError } from "./status.ts";

/**
 * A call with one request and one response. The request is usually a single DATA frame, which is decoded in
 * place and handled synchronously.
 */
export class UnaryCall
  extends ServerCall
  implements StreamOwner, MessageSink, ReplyListener<unknown>
{
  readonly isStream = false;
  readonly #registration: UnaryRegistration;
  #reader: MessageReader | undefined = undefined;
  #message: Buffer | undefined = undefined;
  /** Size of the request being handled. */
  #requestBytes = 0;
  /** Retained for `exchange`. */
  #decoded: unknown = undefined;
  #response: unknown = undefined;
  #responseBytes = 0;

  constructor(registration: UnaryRegistration, parts: ServerCallOptions) {
    super(registration.counts, parts);
    this.#registration = registration;
    this.begin();
  }

  get isOpenEnded(): boolean {
    return this.#registration.isOpenEnded === true;
  }

  get exchange(): Exchange | undefined {
    if (this.#decoded === undefined) return undefined;
    const [response, responseBytes] = [this.#response, this.#responseBytes];
    return { request: this.#decoded, response, responseBytes };
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (!this.isOpen) return;
    try {
      if (isLast && this.#reader === undefined && this.#isSingleMessage(bytes, start, end)) {
        this.#invokeHandler(bytes.subarray(start + PREFIX_BYTES, end));
        return;
      }
      if (this.#message === undefined) {
        this.#reader ??= this.#createReader();
        this.#reader.push(bytes, start, end);
      } else {
        this.stream.host.consume(this.stream, end - start);
      }
      if (isLast) this.onEnd();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.finish(error);
    }
  }

  onEnd(): void {
    if (!this.isOpen) return;
    if (this.#message !== undefined) {
      this.#invokeHandler(this.#message);
    } else {
      const isPartial = this.#reader?.isPartial === true;
      this.finish(new RpcError(GrpcCode.Unknown, isPartial ? "unexpected EOF" : "EOF"));
    }
  }

  onMessage(bytes: Buffer): void {
    // As in grpc-go, data after the request is ignored.
    this.#reader?.stop();
    // The client may not have half-closed yet, so do not retain a larger buffer.
    this.#message = bytes.buffer.byteLength > bytes.length ? unpooled(bytes) : bytes;
    this.connection.addBuffered(bytes.length);
  }

  onSent(): void {
    return undefined;
  }

  protected releaseRequest(): void {
    this.#reader?.stop();
    if (this.#message !== undefined) this.#releaseMessage();
  }

  #releaseMessage(): void {
    this.connection.addBuffered(-this.#message!.length);
    this.#message = undefined;
  }

  #createReader(): MessageReader {
    const { connection, context, request, stream } = this;
    return new MessageReader({ connection, context, request, stream }, this);
  }

  #isSingleMessage(bytes: Buffer, start: number, end: number): boolean {
    if (end - start < PREFIX_BYTES || bytes[start] !== 0) return false;
    const length = bytes.readUInt32BE(start + 1);
    if (length !== end - start - PREFIX_BYTES) return false;
    checkPrefix(0, length, this.context.messageBytesMax, "");
    return true;
  }

  #invokeHandler(bytes: Buffer): void {
    if (this.#message !== undefined) this.#releaseMessage();
    try {
      const request = this.decode(this.#registration, bytes, "error unmarshalling request");
      this.onRequest?.(request);
      // Open-ended calls can last for hours: don't retain their request.
      if (!this.isOpenEnded) this.#decoded = request;
      const result = this.#registration.handler(request, this);
      if (isAsyncResult(result)) this.#awaitResult(result, bytes.length);
      else this.#respond(result);
    } catch (error) {
      this.finishWithError(error);
    }
  }

  #awaitResult(result: AsyncResult<unknown>, bytes: number): void {
    this.#requestBytes = bytes;
    this.handlerStarted(bytes);
    listenTo(result, this);
  }

  onReply(response: unknown): void {
    this.handlerSettled(this.#requestBytes);
    this.#respond(response);
  }

  onFailure(error: unknown): void {
    this.handlerSettled(this.#requestBytes);
    this.finishWithError(error);
  }

  #respond(response: unknown): void {
    if (!this.isOpen) return;
    let message: Uint8Array | LongMessage;
    try {
      const { complete, method } = this.#registration;
      message = method.responseType.encode(complete === undefined ? response : complete(response));
    } catch (error) {
      this.finishWithError(error);
      return;
    }
    this.#response = response;
    this.#responseBytes = message.length;
    this.send(message, response);
    this.finish();
    // The stream references this call until everything is sent, so drop the messages now.
    this.#decoded = undefined;
    this.#response = undefined;
  }
}
