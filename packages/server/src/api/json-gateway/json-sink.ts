import type { ApiMethod } from "@kvorum/proto";
import {
  getPreview,
  getRetainedBytes,
  isLazy,
  type LongMessage,
} from "../../base/lib/long-message.ts";
import type { Slicer } from "../../base/lib/steps.ts";
import { slicedText, waitForDrain } from "../../base/lib/sliced-text.ts";
import { type ResponseWriter, sendJson } from "../../transport/rpc/http1-response.ts";
import { Http1Delivery } from "../../transport/rpc/http1-delivery.ts";
import type { ResponseSink } from "../../transport/rpc/service.ts";
import type { RpcError } from "../../transport/rpc/status.ts";
import { errorBody, toHttpStatus } from "./http-status.ts";
import { READ_BYTES, wireToJson } from "./wire-to-json.ts";

export const JSON_TYPE = { "content-type": "application/json" };

/** A larger message is serialized in slices while it is sent. */
const INLINE_BYTES_MAX = 8 * 1024;
/** The JSON of a larger message is never buffered whole. A stream's limit is lower, because one write can reach every watcher. */
const BUFFERED_UNARY_BYTES_MAX = 1024 * 1024;
const BUFFERED_STREAM_BYTES_MAX = 24 * 1024;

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
  /** The delimiter that follows each message of a stream. A WebSocket frame needs none. */
  readonly #newline: string;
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
    this.#newline = response.startFrame === undefined ? "\n" : "";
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
    this.#queue.push(message);
    if (this.#queue.length === 1) this.#writeQueue().catch((error) => this.#fail(error));
    return this.isWritable;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(status?: RpcError): void {
    if (this.#hasEnded) return;
    this.#lastLine =
      status === undefined ? "" : JSON.stringify({ error: errorBody(status) }) + this.#newline;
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
    if (message.length <= INLINE_BYTES_MAX) {
      return this.#send(200, [...this.#json(message)].join(""), undefined);
    }
    this.#lastLine = "";
    this.#options.onEnd(undefined);
    this.#respondSliced(message).catch((error) => this.#fail(error));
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
    sendJson(this.#response, httpStatus, JSON_TYPE, body);
  }

  async #respondSliced(message: Uint8Array | LongMessage): Promise<void> {
    const slicer = this.#options.getSlicer();
    if (message.length <= BUFFERED_UNARY_BYTES_MAX) {
      return sendJson(this.#response, 200, JSON_TYPE, await join(this.#json(message), slicer));
    }
    this.#response.writeHead(200, JSON_TYPE);
    await this.delivery.writeLong(
      slicedText(this.#json(getPreview(message)), slicer),
      slicedText(this.#json(message), slicer),
    );
    this.delivery.end();
  }

  async #writeQueue(): Promise<void> {
    const slicer = this.#options.getSlicer();
    for (let message = this.#queue[0]; message !== undefined; message = this.#queue[0]) {
      const retainedBytes = getRetainedBytes(message);
      await this.#writeLine(message, slicer);
      if (this.#response.destroyed) return;
      this.#queue.shift();
      this.#queuedBytes -= message.length;
      this.delivery.queuedBytes -= retainedBytes;
    }
    if (this.#hasEnded) this.#endStream();
    else this.#notifyIfWritable();
  }

  async #writeLine(message: Uint8Array | LongMessage, slicer: Slicer): Promise<void> {
    if (message.length > BUFFERED_STREAM_BYTES_MAX || isLazy(message)) {
      const preview = this.#slicedLine(getPreview(message), slicer);
      return this.delivery.writeLong(preview, this.#slicedLine(message, slicer));
    }
    const text = await join(this.#line(message), slicer);
    if (!this.delivery.write(text)) await waitForDrain(this.#response);
  }

  async *#slicedLine(message: Uint8Array | LongMessage, slicer: Slicer): AsyncGenerator<string> {
    const line = this.#line(message);
    const load = isLazy(message) ? message.load : undefined;
    let loading: Promise<unknown> | undefined;
    const destroy = (): unknown => this.#response.destroy();
    function* whileLoaded(): Generator<string> {
      for (;;) {
        loading = load?.(READ_BYTES)?.catch(destroy);
        if (loading !== undefined) return;
        const piece = line.next();
        if (piece.done === true) return;
        yield piece.value;
      }
    }
    while (!this.#response.destroyed) {
      yield* slicedText(whileLoaded(), slicer);
      if (loading === undefined) return;
      await loading;
    }
  }

  *#line(message: Uint8Array | LongMessage): Generator<string> {
    yield '{"result":';
    yield* this.#json(message);
    yield `}${this.#newline}`;
  }

  #json(message: Uint8Array | LongMessage): Generator<string> {
    return wireToJson(this.#method.responseType, message);
  }

  #endStream(): void {
    if (this.#lastLine !== "") this.delivery.write(this.#lastLine!);
    this.delivery.end();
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

async function join(chunks: Iterable<string>, slicer: Slicer): Promise<string> {
  let joined = "";
  for await (const text of slicedText(chunks, slicer)) joined += text;
  return joined;
}
