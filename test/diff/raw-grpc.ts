/**
 * A minimal gRPC client over node:http2. It exposes frames, headers and trailers exactly as the server sent
 * them, and never retries.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import type { SecureContextOptions } from "node:tls";

const PREFIX_BYTES = 5;
/** Larger than any response, so that flow control does not affect when events arrive. */
const WINDOW_BYTES = 64 * 1024 * 1024;

/** The final status of a call, as reported by the server. */
export interface CallStatus {
  /** grpc-status, or a description if there was none. */
  readonly code: number | string;
  readonly text: string;
}

/** The fields around a call's messages, in their order, and how its stream ended. */
export type Envelope = {
  readonly headers: string;
  readonly trailers: string;
  readonly resetCode: number;
};

/** A status message is compared on its own, as text. */
function formatFields(raw: readonly string[]): string {
  return raw
    .flatMap((name, i) => {
      if (i % 2 === 1) return [];
      return name === "grpc-message" ? name : `${name}: ${raw[i + 1]}`;
    })
    .join(", ");
}

/** Adds the gRPC length prefix to a message. */
export function frame(message: Uint8Array): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

type Headers = Readonly<Record<string, string | string[] | number | undefined>>;

const firstValue = (value: string | string[] | number | undefined): string =>
  String(Array.isArray(value) ? value[0] : (value ?? ""));

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** An in-flight call. Messages are delivered in order, before the final status. */
export class RawCall {
  readonly #stream: ClientHttp2Stream;
  #buffered: Buffer = Buffer.alloc(0);
  #status = 0;
  #trailers: Headers = {};
  readonly #fields = { headers: "", trailers: "" };
  #onMessage: (message: Buffer) => void;
  readonly finished: Promise<CallStatus>;

  constructor(stream: ClientHttp2Stream, onMessage: (message: Buffer) => void) {
    this.#stream = stream;
    this.#onMessage = onMessage;
    stream.on("response", (headers, flags: number, raw: string[] = []) => {
      const isLast = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      this.#fields[isLast ? "trailers" : "headers"] = formatFields(raw);
      this.#status = headers[":status"] ?? 0;
      if (headers["grpc-status"] !== undefined) this.#trailers = headers;
    });
    stream.on("trailers", (headers: Headers, _flags: number, raw: string[] = []) => {
      this.#fields.trailers = formatFields(raw);
      this.#trailers = headers;
    });
    stream.on("data", (chunk: Buffer) => this.#onData(chunk));
    stream.on("error", () => undefined); // The "close" event follows and carries the code.
    this.finished = new Promise((resolve) =>
      stream.once("close", () => resolve(this.#finalStatus())),
    );
  }

  get envelope(): Envelope {
    return { ...this.#fields, resetCode: this.#stream.rstCode ?? 0 };
  }

  send(message: Uint8Array): void {
    this.write(frame(message));
  }

  /** Sends bytes unchanged, even if they are not valid frames. */
  write(bytes: Uint8Array): void {
    if (!this.#stream.destroyed) this.#stream.write(bytes);
  }

  /** Closes the request side. Responses may still arrive. */
  halfClose(): void {
    if (!this.#stream.destroyed) this.#stream.end();
  }

  cancel(): void {
    this.#stream.close(constants.NGHTTP2_CANCEL);
  }

  #onData(chunk: Buffer): void {
    this.#buffered = this.#buffered.length === 0 ? chunk : Buffer.concat([this.#buffered, chunk]);
    while (this.#buffered.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + this.#buffered.readUInt32BE(1);
      if (this.#buffered.length < end) return;
      this.#onMessage(this.#buffered.subarray(PREFIX_BYTES, end));
      this.#buffered = this.#buffered.subarray(end);
    }
  }

  #finalStatus(): CallStatus {
    const status = this.#trailers["grpc-status"];
    if (status !== undefined) {
      const text = percentDecode(firstValue(this.#trailers["grpc-message"]));
      return { code: Number(firstValue(status)), text };
    }
    const reset = `reset ${this.#stream.rstCode}`;
    if (this.#stream.session?.destroyed !== false && this.#status === 0) {
      return { code: "connection lost", text: "" };
    }
    return { code: this.#status === 0 ? reset : `HTTP ${this.#status}, ${reset}`, text: "" };
  }
}

export class RawChannel {
  readonly #authority: string;
  readonly #tls: SecureContextOptions | undefined;
  readonly #connections: ClientHttp2Session[] = [];

  constructor(authority: string, tls?: SecureContextOptions) {
    this.#tls = tls;
    this.#authority = authority;
  }

  open(
    path: string,
    metadata: Readonly<Record<string, string>>,
    onMessage: (message: Buffer) => void,
  ): RawCall {
    const stream = this.#connection().request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...metadata,
    });
    return new RawCall(stream, onMessage);
  }

  /** Returns the current connection, or a new one: some requests make the server close the connection. */
  #connection(): ClientHttp2Session {
    const last = this.#connections.at(-1);
    if (last !== undefined && !last.closed && !last.destroyed) return last;
    const settings = { initialWindowSize: WINDOW_BYTES };
    const scheme = this.#tls === undefined ? "http" : "https";
    const connection = connect(`${scheme}://${this.#authority}`, { settings, ...this.#tls });
    connection.on("connect", () => connection.setLocalWindowSize(WINDOW_BYTES));
    connection.on("error", () => undefined); // The connection's calls report the error.
    this.#connections.push(connection);
    return connection;
  }

  close(): void {
    for (const connection of this.#connections) connection.destroy();
  }
}
