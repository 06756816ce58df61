import type { ApiMethod } from "@kvorum/proto";
import {
  getRetainedBytes,
  isLazy,
  type LazyMessage,
  type LongMessage,
} from "../lib/long-message.ts";
import type { Slicer } from "../lib/steps.ts";
import { slicedText, waitForDrain } from "../lib/sliced-text.ts";
import { type ResponseWriter, sendResponse } from "../rpc/http1-response.ts";
import { Http1Delivery } from "../rpc/http1-delivery.ts";
import type { ResponseSink } from "../rpc/service.ts";
import type { RpcError } from "../rpc/status.ts";
import { errorBody, toHttpStatus } from "./http-status.ts";
import { READ_BYTES, wireToJson } from "./wire-to-json.ts";

export const JSON_TYPE = { "content-type": "application/json" };

/** A larger message is serialized in slices while it is sent. */
const INLINE_BYTES_MAX = 8 * 1024;
/** A larger unary response has no Content-Length, which would need all of its JSON in memory. */
const UNCHUNKED_BYTES_MAX = 1024 * 1024;

/** The high-water mark of a stream's queue. A watcher that is paused has to read its events again. */
const QUEUED_BYTES_MAX = 1024 * 1024;

export interface JsonSinkOptions {
  readonly getSlicer: () => Slicer;
  readonly onError: (error: unknown) => void;
  /** Called with the length of each encoded message before it is written. */
  readonly onMessage: (bytes: number, content: unknown) => void;
  /** Called before the response ends. */
  readonly onEnd: (status: RpcError | undefined) => void;
}

/** Writes the response to one request: a single message, or a stream with one message per line. */
export class JsonSink implements ResponseSink<unknown> {
  readonly delivery: Http1Delivery;
  readonly #response: ResponseWriter;
  readonly #method: ApiMethod;
  readonly #options: JsonSinkOptions;
  #drainListener: (() => void) | undefined = undefined;
  /** The messages of a stream that are not fully written yet, oldest first. */
  readonly #queue: (Uint8Array | LongMessage)[] = [];
  #queuedBytes = 0;
  /** Set once the call has ended: the text that follows the queued messages. */
  #lastLine: string | undefined = undefined;

  constructor(response: ResponseWriter, method: ApiMethod, options: JsonSinkOptions) {
    this.#response = response;
    this.delivery = new Http1Delivery(response);
    this.#method = method;
    this.#options = options;
    response.on("drain", () => this.#notifyIfWritable());
  }

  get bufferedBytes(): number {
    return this.#response.writableLength + this.#queuedBytes;
  }

  get isWritable(): boolean {
    if (this.#hasEnded) return false;
    if (this.#queue.length === 0) return !this.#response.writableNeedDrain;
    return this.#queuedBytes < QUEUED_BYTES_MAX;
  }

  write(message: unknown): boolean {
    return this.writeEncoded(this.#method.responseType.encode(message), message);
  }

  writeEncoded(message: Uint8Array | LongMessage, content?: unknown): boolean {
    if (this.#hasEnded) return false;
    this.#options.onMessage(message.length, content);
    if (!this.#response.headersSent) this.#response.writeHead(200, JSON_TYPE);
    if (this.#queue.length === 0 && message.length <= INLINE_BYTES_MAX && !isLazy(message)) {
      return this.delivery.write([...this.#line(message)].join(""));
    }
    this.#queuedBytes += message.length;
    this.delivery.queuedBytes += getRetainedBytes(message);
    if (this.#queue.push(message) === 1) this.#writeQueue().catch((error) => this.#fail(error));
    return this.isWritable;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(status?: RpcError): void {
    if (this.#hasEnded) return;
    this.#lastLine =
      status === undefined ? "" : `${JSON.stringify({ error: errorBody(status) })}\n`;
    this.#options.onEnd(status);
    if (status !== undefined && !this.#response.headersSent) {
      this.#response.writeHead(toHttpStatus(status), JSON_TYPE);
    }
    if (this.#queue.length === 0) this.#endStream();
  }

  /** Sends the response to a unary call. `message` is in wire format. */
  respond(message: Uint8Array | LongMessage, content?: unknown): void {
    if (this.#hasEnded) return;
    this.#options.onMessage(message.length, content);
    const chunks = wireToJson(this.#method.responseType, message);
    if (message.length <= INLINE_BYTES_MAX) return this.#send(200, [...chunks].join(""), undefined);
    this.#lastLine = "";
    this.#options.onEnd(undefined);
    this.#respondSliced(chunks, message.length).catch((error) => this.#fail(error));
  }

  reject(status: RpcError): void {
    this.#send(toHttpStatus(status), JSON.stringify(errorBody(status)), status);
  }

  get #hasEnded(): boolean {
    return this.#lastLine !== undefined;
  }

  #send(httpStatus: number, body: string, status: RpcError | undefined): void {
    if (this.#hasEnded) return;
    this.#lastLine = "";
    this.#options.onEnd(status);
    sendResponse(this.#response, httpStatus, JSON_TYPE, body);
  }

  async #respondSliced(chunks: Iterable<string>, wireBytes: number): Promise<void> {
    const slicer = this.#options.getSlicer();
    if (wireBytes > UNCHUNKED_BYTES_MAX) {
      this.#response.writeHead(200, JSON_TYPE);
      await this.#writeSliced(chunks, slicer);
      this.#response.end();
      return;
    }
    let body = "";
    for await (const text of slicedText(chunks, slicer)) body += text;
    sendResponse(this.#response, 200, JSON_TYPE, body);
  }

  async #writeQueue(): Promise<void> {
    const slicer = this.#options.getSlicer();
    for (let message = this.#queue[0]; message !== undefined; message = this.#queue[0]) {
      const retainedBytes = getRetainedBytes(message);
      if (isLazy(message)) await this.#writeLazy(message, slicer);
      else await this.#writeSliced(this.#line(message), slicer);
      if (this.#response.destroyed) return;
      this.#queue.shift();
      this.#queuedBytes -= message.length;
      this.delivery.queuedBytes -= retainedBytes;
    }
    if (this.#hasEnded) this.#endStream();
    else this.#notifyIfWritable();
  }

  async #writeLazy(message: LazyMessage, slicer: Slicer): Promise<void> {
    const line = this.#line(message);
    let loading: Promise<unknown> | undefined;
    const destroy = (): unknown => this.#response.destroy();
    function* whileLoaded(): Generator<string> {
      while ((loading = message.load(READ_BYTES)?.catch(destroy)) === undefined) {
        const piece = line.next();
        if (piece.done === true) return;
        yield piece.value;
      }
    }
    do {
      await this.#writeSliced(whileLoaded(), slicer);
      await loading;
    } while (loading !== undefined && !this.#response.destroyed);
  }

  async #writeSliced(chunks: Iterable<string>, slicer: Slicer): Promise<void> {
    for await (const text of slicedText(chunks, slicer)) {
      if (!this.delivery.write(text)) await waitForDrain(this.#response);
      if (this.#response.destroyed) return;
    }
  }

  *#line(message: Uint8Array | LongMessage): Generator<string> {
    yield '{"result":';
    yield* wireToJson(this.#method.responseType, message);
    yield "}\n";
  }

  #endStream(): void {
    if (this.#lastLine !== "") this.delivery.write(this.#lastLine!);
    this.#response.end();
  }

  #notifyIfWritable(): void {
    if (this.#queue.length === 0 && this.isWritable) this.#drainListener?.();
  }

  /** Part of the body may have been sent, so only closing the connection can tell the client. */
  #fail(error: unknown): void {
    this.#options.onError(error);
    this.#response.destroy();
  }
}
