/**
 * Forwards an HTTP/2 request that is not gRPC to the HTTP/1 server, through an in-process connection. An
 * example is `/health` from a client that prefers HTTP/2 whenever TLS offers it.
 */
import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import type { Duplex } from "node:stream";
import { OutgoingField } from "./http2/hpack/encoder.ts";
import { Http2Code } from "./http2/error-codes.ts";
import type { RequestHead } from "./http2/request-head.ts";
import type { Http2Stream, StreamOwner } from "./http2/stream.ts";

/** Reading from the HTTP/1 server pauses while a response has more unsent bytes than this. */
const QUEUED_BYTES_MAX = 64 * 1024;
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

export class ForwardedRequest implements StreamOwner {
  readonly #stream: Http2Stream;
  readonly #request: ClientRequest;
  #response: IncomingMessage | undefined;
  readonly #fail = (): void => this.#stream.host.reset(this.#stream, Http2Code.INTERNAL_ERROR);

  /** `connect` opens a connection to the HTTP/1 server. Throws `TypeError` if HTTP/1 cannot express the request. */
  constructor(stream: Http2Stream, head: RequestHead, connect: () => Duplex) {
    this.#stream = stream;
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
    const { host } = this.#stream;
    this.#request.write(Buffer.from(bytes.subarray(start, end)), () =>
      host.consume(this.#stream, end - start),
    );
    if (isLast) this.onEnd();
  }

  onEnd(): void {
    this.#request.end();
  }

  onCanceled(): void {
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
    response.once("end", () => host.sendTrailers(stream, []));
  }
}
