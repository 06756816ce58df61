/**
 * The interface between the API layer and the transport. Handlers see requests, a `Call` and, for streaming
 * responses, a `ResponseSink`. They never see HTTP/2 or sockets.
 *
 * Requests are pushed to handlers by plain function calls, with no iterator or promise per message. A unary
 * handler that can respond synchronously returns the response directly.
 */
import type { LongMessage } from "../../base/lib/long-message.ts";
import type { ReadMemory } from "../../base/memory/read-memory.ts";
import type { AsyncResult } from "../../base/lib/reply.ts";
import type { ClientAccount } from "./memory/client-account.ts";
import { MethodCounts } from "./method-counts.ts";
import type { RpcError } from "./status.ts";

/** One RPC method. The generated method definitions have this shape. */
export interface RpcMethod<Request, Response, Encoded = Uint8Array> {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly requestType: { decode(bytes: Uint8Array): Request };
  readonly responseType: { encode(message: Response): Encoded };
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

/** A method with a single response, which may be a `LongMessage` that is encoded incrementally. */
export type UnaryMethod<Request, Response> = RpcMethod<Request, Response, Uint8Array | LongMessage>;

/** Request and response of a unary call, for logs. */
export interface Exchange {
  readonly request: unknown;
  /** Undefined if the call failed. */
  readonly response: unknown;
  readonly responseBytes: number;
}

/** The client of a call. All calls on a connection share the same object. */
export interface CallClient {
  /** Numbers the connection within the process. */
  readonly id?: number;
  /** `host:port`, or `unknown`. */
  readonly address: string;
  /** The common name in the client's certificate; undefined without a verified certificate. */
  readonly certificateName: string | undefined;
  /** The number of open streams while the connection can open no more; otherwise undefined. */
  readonly streamsAtLimit?: number | undefined;
  /** Undefined if the memory of the connection is not limited. */
  readonly account?: ClientAccount | undefined;
  /** Drops the connection, which cancels its calls. */
  close?(): void;
  /** Calls the listener once the connection has closed, or immediately if it already has. */
  onClose?(listener: () => void): void;
}

/** Counts the traffic of one call. */
export interface CallMeter {
  /** Empty if the client is not known as a user. */
  readonly user: string;
  /** Receives the size of each response message, and the object with its keys, before the message is sent. */
  sent(bytes: number, content?: unknown): void;
}

/**
 * The kinds of long-running calls, which hold their working memory until they end. A scan iterates over the
 * whole store or a history.
 */
export type LongCallKind = "snapshot" | "scan" | "upload";

/** A call as seen by its handler. */
export interface Call extends ReadMemory {
  readonly path: string;
  /** True if the call streams requests or responses. */
  readonly isStream: boolean;
  /** True for a stream, or for a unary call that waits for other clients, such as Lock. */
  readonly isOpenEnded: boolean;
  /** Address of the client, as `host:port`, or `unknown`. */
  readonly peer: string;
  /** The common name in the client's certificate, which may be empty; undefined without a verified certificate. */
  readonly certificateName: string | undefined;
  readonly client: CallClient;
  /** Returns the first value of a lowercase metadata key, or undefined if it is absent. */
  get(key: string): string | undefined;
  /**
   * True if the client disconnected, the deadline passed, the server is stopping, or a streamed request
   * failed. Nothing more can be sent.
   */
  readonly isCanceled: boolean;
  /**
   * Calls the listener once when the call is canceled, or immediately if it already is. The listener is never
   * called after the handler has ended the call.
   */
  onCancel(listener: () => void): void;
  /** Cancellation as an `AbortSignal`, created lazily. */
  readonly signal: AbortSignal;
  /** Adds to the response headers. Values of `-bin` keys are bytes. */
  setHeader(key: string, value: string | Uint8Array): void;
  /** Adds to the response trailers. */
  setTrailer(key: string, value: string | Uint8Array): void;
  /** Sends the headers now rather than with the first message. */
  sendInitialMetadata(): void;
  /** Ends the call from outside its handler, which sees it as canceled. */
  abort(status: RpcError): void;
  /** A handler sets this to write its last responses when the call is aborted. It must not wait for the client or the disk. */
  beforeAbort: (() => Promise<void>) | undefined;
  /** Waits until `bytes` of working memory are reserved for the rest of the call. Rejects if the call ends first. */
  reserveUntilEnd(kind: LongCallKind, bytes: number): Promise<void>;
  /** The request and response of a unary call. Undefined until the request arrives, and always for open-ended calls. */
  readonly exchange: Exchange | undefined;
  /** The size of the latest request message. */
  readonly requestBytes: number;
  /** Monotonic milliseconds; Infinity if the client set no deadline. */
  readonly deadlineMs: number;
  /** Set by an interceptor. */
  meter: CallMeter | undefined;
  /** An interceptor sets this to see each request before the handler does. */
  onRequest: ((request: unknown) => void) | undefined;
}

/** Receives the responses of a streaming handler. Writes are ignored once the call has ended or been canceled. */
export interface ResponseSink<Response> {
  /** Returns false when the sink is above its high-water mark (or has ended): wait for `onDrain` or `onCancel`. */
  write(message: Response): boolean;
  /** Like `write`, for an encoded message. The caller must not modify the message afterwards. `content` is for the meter. */
  writeEncoded(message: Uint8Array | LongMessage, content?: unknown): boolean;
  /** Sets the single drain listener, which is called each time the sink drops below half its high-water mark. */
  onDrain(listener: () => void): void;
  /** Ends the call with OK or the given status, after all previous writes. Idempotent. */
  end(status?: RpcError): void;
  /** Bytes written but not yet accepted by the socket. */
  readonly bufferedBytes: number;
  /** False while `write` would return false. */
  readonly isWritable: boolean;
}

/**
 * Receives the requests of one streaming call, in order. While `concurrency` results of `onMessage` are
 * pending, no further request is delivered, and flow control applies backpressure to the client.
 */
export interface RequestReceiver<Request> {
  /** Default 1. */
  readonly concurrency?: number;
  /**
   * Byte fields of the request are views of a larger buffer; copy any that you retain. `admitted` comes only with a new
   * watcher that a traffic limit delays, which must not be served before that resolves. It never rejects.
   */
  onMessage(request: Request, admitted?: Promise<void>): void | AsyncResult<void>;
  /**
   * Called once the client has half-closed and all its requests have been processed. The handler decides
   * whether to end the call.
   */
  onEnd(): void;
}

/** If a handler throws or rejects, the server maps the error to the status of the call. */
export type UnaryHandler<Request, Response> = (
  request: Request,
  call: Call,
) => Response | AsyncResult<Response>;

/** The handler ends the call with `sink.end()`; returning or resolving does not end it. */
export type ServerStreamHandler<Request, Response> = (
  request: Request,
  call: Call,
  sink: ResponseSink<Response>,
) => void | Promise<void>;

/** The handler ends the call with `sink.end()`. */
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
  /** True if calls of this method block on other clients, possibly for hours. */
  readonly isOpenEnded?: true;
}

export interface ServerStreamRegistration<Request = unknown, Response = unknown> {
  readonly counts: MethodCounts;
  readonly kind: "server-stream";
  readonly method: RpcMethod<Request, Response>;
  readonly handler: ServerStreamHandler<Request, Response>;
  /** True if only the client ends the stream. */
  readonly isOpenEnded?: true;
}

export interface BidiRegistration<Request = unknown, Response = unknown> {
  readonly counts: MethodCounts;
  readonly kind: "bidi";
  readonly method: RpcMethod<Request, Response>;
  readonly handler: BidiHandler<Request, Response>;
}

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

/** Reports whether the method's calls end without action by any client, so that a stopping server can wait for them. */
export function isFiniteMethod(registration: MethodRegistration): boolean {
  return registration.kind !== "bidi" && registration.isOpenEnded !== true;
}

/** Marks a unary method whose calls block on other clients, or a server stream that only its client ends. */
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

/** Observes every call of a server. Interceptors run in the order in which they are given. */
export interface Interceptor {
  /** Runs before the handler. Throws to reject the call. */
  begin?(call: Call): void;
  /**
   * Called exactly once for each call that `begin` accepted, however it ends. `message` is the status message
   * if the status is not OK.
   */
  end?(call: Call, code: number, message: string, durationMs: number): void;
}
