import type { ServerResponse } from "node:http";
import type { Clock } from "../env/env.ts";
import { toBytes, type LongMessage } from "../lib/long-message.ts";
import { sendResponse } from "../rpc/http1-response.ts";
import { Http1Delivery } from "../rpc/http1-delivery.ts";
import type { ResponseSink } from "../rpc/service.ts";
import type { RpcError } from "../rpc/status.ts";
import { errorBody, toHttpStatus } from "./http-status.ts";
import { jsonChunks, toJson } from "./json-message.ts";
import type { AnyMethod } from "./routes.ts";

export const JSON_TYPE = { "content-type": "application/json" };

/**
 * Larger messages are serialized incrementally while they are sent. Serializing one at once would block the
 * event loop and fill the heap.
 */
const UNCHUNKED_BYTES_MAX = 1024 * 1024;

export interface JsonSinkOptions {
  readonly clock: Pick<Clock, "defer">;
  /** Called with the length of each encoded message before it is written. */
  readonly onMessage: (bytes: number) => void;
  /** Called before the response ends. */
  readonly onEnd: (status: RpcError | undefined) => void;
}

/** Writes the response to one request: a single message, or a stream with one message per line. */
export class JsonSink implements ResponseSink<unknown> {
  readonly delivery: Http1Delivery;
  readonly #response: ServerResponse;
  readonly #method: AnyMethod;
  readonly #options: JsonSinkOptions;
  #drainListener: (() => void) | undefined = undefined;

  constructor(response: ServerResponse, method: AnyMethod, options: JsonSinkOptions) {
    this.#response = response;
    this.delivery = new Http1Delivery(response, options.clock);
    this.#method = method;
    this.#options = options;
    response.on("drain", () => this.#drainListener?.());
  }

  get bufferedBytes(): number {
    return this.#response.writableLength;
  }

  get isWritable(): boolean {
    return !this.#response.writableEnded && !this.#response.writableNeedDrain;
  }

  write(message: unknown): boolean {
    return this.#writeLine({ result: toJson(this.#method.responseType, message) });
  }

  writeEncoded(message: Uint8Array | LongMessage): boolean {
    this.#options.onMessage(message.length);
    return this.write(this.#method.responseType.decode(toBytes(message)));
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(status?: RpcError): void {
    if (this.#response.writableEnded) return;
    this.#options.onEnd(status);
    if (status !== undefined) {
      if (!this.#response.headersSent) this.#response.writeHead(toHttpStatus(status), JSON_TYPE);
      this.#writeLine({ error: errorBody(status) });
    }
    this.#response.end();
  }

  /** Sends the response to a unary call. `message` is in wire format. */
  respond(message: Uint8Array | LongMessage): void {
    const { responseType } = this.#method;
    const decoded = responseType.decode(toBytes(message));
    this.#options.onMessage(message.length);
    if (message.length <= UNCHUNKED_BYTES_MAX) {
      this.#send(200, toJson(responseType, decoded), undefined);
      return;
    }
    this.#options.onEnd(undefined);
    this.#response.writeHead(200, JSON_TYPE);
    this.delivery.endWith(jsonChunks(responseType, decoded));
  }

  reject(status: RpcError): void {
    this.#send(toHttpStatus(status), errorBody(status), status);
  }

  #send(httpStatus: number, body: object, status: RpcError | undefined): void {
    if (this.#response.writableEnded) return;
    this.#options.onEnd(status);
    sendResponse(this.#response, httpStatus, JSON_TYPE, JSON.stringify(body));
  }

  #writeLine(line: object): boolean {
    if (this.#response.writableEnded) return false;
    if (!this.#response.headersSent) this.#response.writeHead(200, JSON_TYPE);
    return this.delivery.write(`${JSON.stringify(line)}\n`);
  }
}
