/**
 * Forwards an HTTP/2 request that is not gRPC to the HTTP/1 server, through an in-process connection. An
 * example is `/health` from a client that prefers HTTP/2 whenever TLS offers it.
 */
import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock, Timer } from "../../base/env/env.ts";
import { OutgoingField } from "./http2/hpack/encoder.ts";
import { Http2Code } from "./http2/error-codes.ts";
import type { RequestHead } from "./http2/request-head.ts";
import type { Http2Stream, StreamOwner } from "./http2/stream.ts";

/** Reading from the HTTP/1 server pauses while a response has more unsent bytes than this. */
const QUEUED_BYTES_MAX = 64 * 1024;
/**
 * How long the end of a response waits for the end of its request. Ending first resets the stream (RFC 9113,
 * section 8.1), and some clients, such as curl 7.88, then discard the response.
 */
const LINGER_MS = 1000;
/** Connection-specific HTTP/1 headers, which HTTP/2 forbids (RFC 9113, section 8.2.2). */
const CONNECTION_HEADERS: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
]);

const CONTINUE = [new OutgoingField(":status", "100")];

function requestHeaders(head: RequestHead): string[] {
  const fields = head.fields.filter(({ name }) => name !== "host" && name !== "te");
  return ["host", head.authority, ...fields.flatMap(({ name, value }) => [name, value])];
}

function responseFields({ statusCode, rawHeaders }: IncomingMessage): OutgoingField[] {
  const fields = [new OutgoingField(":status", String(statusCode))];
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index]!.toLowerCase();
    if (!CONNECTION_HEADERS.has(name)) fields.push(new OutgoingField(name, rawHeaders[index + 1]!));
  }
  return fields;
}

export interface ForwardOptions {
  readonly clock: Clock;
  /** Opens a connection to the HTTP/1 server. */
  readonly connect: () => Duplex;
}

export class ForwardedRequest implements StreamOwner {
  readonly #stream: Http2Stream;
  readonly #clock: Clock;
  readonly #request: ClientRequest;
  #response: IncomingMessage | undefined;
  /** Set once the whole response is relayed, if the client is still sending. The rest of the request is discarded. */
  #linger: Timer | undefined;
  /** Bytes of the request body that the HTTP/1 server has not read yet. */
  #bufferedBytes = 0;
  readonly #fail = (): void => {
    this.#release(this.#bufferedBytes);
    if (this.#linger === undefined) this.#stream.host.reset(this.#stream, Http2Code.INTERNAL_ERROR);
  };

  /** Throws `TypeError` if HTTP/1 cannot express the request. */
  constructor(stream: Http2Stream, head: RequestHead, { clock, connect }: ForwardOptions) {
    this.#stream = stream;
    this.#clock = clock;
    stream.isTracked = true;
    const { method, path } = head;
    const headers = requestHeaders(head);
    this.#request = httpRequest({ method, path, headers, createConnection: connect });
    this.#request.once("continue", () => stream.host.sendHeaders(stream, CONTINUE));
    this.#request.once("response", (response) => this.#relayResponse(response));
    this.#request.on("error", this.#fail);
    // Send the headers immediately: a client may wait for `100 Continue` before it sends the body.
    if (!stream.isRemoteClosed) this.#request.flushHeaders();
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const consume = (): void => this.#stream.host.consume(this.#stream, end - start);
    if (this.#linger !== undefined) consume();
    else {
      this.#bufferedBytes += end - start;
      this.#stream.host.addBuffered(end - start);
      this.#request.write(Buffer.from(bytes.subarray(start, end)), () => {
        this.#release(Math.min(end - start, this.#bufferedBytes));
        consume();
      });
    }
    if (isLast) this.onEnd();
  }

  onEnd(): void {
    if (this.#linger === undefined) this.#request.end();
    else this.#endResponse();
  }

  onCanceled(): void {
    this.#release(this.#bufferedBytes);
    this.#linger?.cancel();
    this.#request.destroy();
  }

  onSent(): void {
    if (this.#stream.queuedBytes <= QUEUED_BYTES_MAX) this.#response?.resume();
  }

  #relayResponse(response: IncomingMessage): void {
    const stream = this.#stream;
    const { host } = stream;
    this.#response = response;
    response.on("error", this.#fail);
    host.sendHeaders(stream, responseFields(response));
    response.on("data", (bytes: Buffer) => {
      host.sendBody(stream, bytes);
      if (stream.queuedBytes > QUEUED_BYTES_MAX) response.pause();
    });
    response.once("end", () => {
      // The client of a streaming RPC may never end its request, and must learn at once that the stream has ended.
      const isStreaming = response.statusCode === 200 && !("content-length" in response.headers);
      if (isStreaming || stream.isRemoteClosed || stream.isClosed) return this.#endResponse();
      this.#linger = this.#clock.setTimer(LINGER_MS, () => this.#endResponse());
    });
  }

  #release(bytes: number): void {
    this.#bufferedBytes -= bytes;
    if (bytes > 0) this.#stream.host.addBuffered(-bytes);
  }

  #endResponse(): void {
    this.#release(this.#bufferedBytes);
    this.#linger?.cancel();
    this.#stream.host.sendTrailers(this.#stream, []);
    if (this.#linger !== undefined) this.#request.destroy();
  }
}
