/**
 * The interface between the API and the transport. Handlers see requests, a `Call` and, if they answer
 * more than once, a `ResponseSink`. They see nothing of HTTP/2 or of sockets.
 *
 * Requests are pushed to handlers by function calls, without an iterator or a promise for each message.
 * A unary handler that can answer at once returns the response itself.
 */
import type { LongMessage } from "../lib/long-message.ts";
import type { ReadMemory } from "../lib/read-memory.ts";
import type { Later } from "../lib/reply.ts";
import { MethodCounts } from "./method-counts.ts";
import type { RpcError } from "./status.ts";

/** One RPC method; the generated method definitions have this structure. */
export interface RpcMethod<Request, Response, Encoded = Uint8Array> {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly requestType: { decode(bytes: Uint8Array): Request };
  readonly responseType: { encode(message: Response): Encoded };
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

/** A method with a single response, which may be long. */
export type UnaryMethod<Request, Response> = RpcMethod<Request, Response, Uint8Array | LongMessage>;

/** Request and response of a unary call, for logs. */
export interface Exchange {
  readonly request: unknown;
  /** Undefined when the call has failed. */
  readonly response: unknown;
  readonly responseBytes: number;
}

/** The client of a call. All calls of a connection have the same object. */
export interface CallClient {
  /** `host:port`, or `unknown`. */
  readonly address: string;
  /** The common name in the client's certificate; undefined without a verified certificate. */
  readonly certificateName: string | undefined;
}

/** Calls that keep their working memory until they end. A scan walks the whole store or a history. */
export type LongCall = "backup" | "scan" | "upload";

/** The call, as its handler sees it. */
export interface Call extends ReadMemory {
  readonly path: string;
  /** True if requests or responses of this call are streams. */
  readonly isStream: boolean;
  /** A stream, or a unary call that waits for other clients: it ends early when the server stops. */
  readonly isOpenEnded: boolean;
  /** Address of the client, as `host:port`, or `unknown`. */
  readonly peer: string;
  /** The common name in the client's certificate; undefined without a verified certificate. */
  readonly certificateName: string | undefined;
  readonly client: CallClient;
  /** The first value of a metadata key (lower case), undefined when absent. */
  get(key: string): string | undefined;
  /** Time until the client's deadline, negative when it has passed; Infinity if the client set none. */
  timeLeftMs(): number;
  /**
   * True when the client has left, its deadline has passed, the server is stopping, or a request of a
   * stream has failed. Nothing can be sent any more.
   */
  readonly isCanceled: boolean;
  /**
   * The listener is called once when the call is canceled, or at once if it already is. It is never
   * called after the handler has ended the call.
   */
  onCancel(listener: () => void): void;
  /** The same as an `AbortSignal`, created at first use. */
  readonly signal: AbortSignal;
  /** Adds to the metadata in front of the first response. Values of `-bin` keys are bytes. */
  setHeader(key: string, value: string | Uint8Array): void;
  /** Adds to the metadata behind the last response. */
  setTrailer(key: string, value: string | Uint8Array): void;
  /** Sends the headers now rather than with the first message. */
  sendInitialMetadata(): void;
  /** Ends the call from outside its handler, which sees it as canceled. */
  abort(status: RpcError): void;
  /** Waits until `bytes` of working memory are reserved for the rest of the call. Rejects if the call ends first. */
  hold(kind: LongCall, bytes: number): Promise<void>;
  /** Set for a unary call whose request has arrived, unless the call waits for other clients. */
  readonly exchange: Exchange | undefined;
  /** An interceptor sets this to see each request before the handler does. */
  onRequest: ((request: unknown) => void) | undefined;
}

/** Takes the responses of a streaming handler. After the end or a cancellation it ignores them. */
export interface ResponseSink<Response> {
  /**
   * Returns false when the sink is above its high-water mark (or has ended): wait for `onDrain` or
   * `onCancel`.
   */
  write(message: Response): boolean;
  /** Like `write`, for an encoded message, which must not change afterwards. */
  writeEncoded(message: Uint8Array | LongMessage): boolean;
  /** Sets the only listener. It is called each time the sink has fallen below half its mark. */
  onDrain(listener: () => void): void;
  /** Ends the call, after what has been written, with OK or the given status. Idempotent. */
  end(status?: RpcError): void;
  /** Bytes written that the socket has not taken. */
  readonly bufferedBytes: number;
  /** False while `write` would ask to wait. */
  readonly isWritable: boolean;
}

/**
 * Takes the requests of one streaming call, in order. While `concurrency` results of `onMessage` are
 * pending, no further request is delivered, and flow control holds the client back.
 */
export interface RequestReceiver<Request> {
  /** Default 1. */
  readonly concurrency?: number;
  /** Byte fields of the request are views of a larger buffer: copy what you keep. */
  onMessage(request: Request): void | Later<void>;
  /**
   * The client has sent its last request, and all have been processed. The handler decides whether the
   * call ends.
   */
  onEnd(): void;
}

/** If a handler throws or rejects, the server maps the error to the status of the call. */
export type UnaryHandler<Request, Response> = (
  request: Request,
  call: Call,
) => Response | Later<Response>;

/** The call ends by `sink.end()`; returning or resolving does not end it. */
export type ServerStreamHandler<Request, Response> = (
  request: Request,
  call: Call,
  sink: ResponseSink<Response>,
) => void | Promise<void>;

/** The call ends by `sink.end()`. */
export type BidiHandler<Request, Response> = (
  call: Call,
  sink: ResponseSink<Response>,
) => RequestReceiver<Request>;

export interface UnaryRegistration<Request = unknown, Response = unknown> {
  readonly counts: MethodCounts;
  readonly kind: "unary";
  readonly method: UnaryMethod<Request, Response>;
  readonly handler: UnaryHandler<Request, Response>;
  /** Applied to every response before it is encoded. */
  readonly complete: ((response: Response) => Response) | undefined;
  /** Calls of this method wait for other clients, possibly for hours. */
  readonly isOpenEnded?: true;
}

export interface ServerStreamRegistration<Request = unknown, Response = unknown> {
  readonly counts: MethodCounts;
  readonly kind: "server-stream";
  readonly method: RpcMethod<Request, Response>;
  readonly handler: ServerStreamHandler<Request, Response>;
}

export interface BidiRegistration<Request = unknown, Response = unknown> {
  readonly counts: MethodCounts;
  readonly kind: "bidi";
  readonly method: RpcMethod<Request, Response>;
  readonly handler: BidiHandler<Request, Response>;
}

/** One method with its handler; a server takes a list of them. */
export type MethodRegistration = UnaryRegistration | ServerStreamRegistration | BidiRegistration;

export function unary<Request, Response>(
  method: UnaryMethod<Request, Response>,
  handler: UnaryHandler<Request, Response>,
  complete?: (response: Response) => Response,
): MethodRegistration {
  const registration: UnaryRegistration<Request, Response> = {
    counts: new MethodCounts(),
    kind: "unary",
    method,
    handler,
    complete,
  };
  return registration as UnaryRegistration;
}

/** For a unary method whose calls wait for other clients. */
export function openEnded(registration: MethodRegistration): MethodRegistration {
  return { ...registration, isOpenEnded: true } as MethodRegistration;
}

export function serverStream<Request, Response>(
  method: RpcMethod<Request, Response>,
  handler: ServerStreamHandler<Request, Response>,
): MethodRegistration {
  const registration: ServerStreamRegistration<Request, Response> = {
    counts: new MethodCounts(),
    kind: "server-stream",
    method,
    handler,
  };
  return registration as ServerStreamRegistration;
}

export function bidi<Request, Response>(
  method: RpcMethod<Request, Response>,
  handler: BidiHandler<Request, Response>,
): MethodRegistration {
  const registration: BidiRegistration<Request, Response> = {
    counts: new MethodCounts(),
    kind: "bidi",
    method,
    handler,
  };
  return registration as BidiRegistration;
}
