/** A gRPC call over HTTP/2: the parts that unary and streaming calls share. */
import { GrpcCode } from "@kvorum/proto";
import { toError } from "../../base/lib/error-code.ts";
import { isLazy, toBytes, type LongMessage } from "../../base/lib/long-message.ts";
import { BaseCall, type BaseCallContext } from "./base-call.ts";
import { gzipMessage, shouldGzip } from "./compression.ts";
import type { Deadlines, Expiring } from "./deadlines.ts";
import type { Http2Connection } from "./http2/connection.ts";
import { Http2Code } from "./http2/error-codes.ts";
import { RAPID_RESET_MS } from "./http2/limits.ts";
import type { RequestHead } from "./http2/request-head.ts";
import type { Http2Stream } from "./http2/stream.ts";
import {
  decodeBinary,
  errorTrailers,
  type Fields,
  isBinary,
  metadataField,
  OK_TRAILERS,
  trailersOnly,
} from "./metadata.ts";
import type { MethodCounts } from "./method-counts.ts";
import type { ReadAdmission, Reservation } from "./memory/read-admission.ts";
import type { GrpcRequest } from "./request.ts";
import { type Call, type CallClient, isFiniteMethod, type MethodRegistration } from "./service.ts";
import { DelayedRejection, Redirection, RpcError } from "./status.ts";

/** State shared by all calls of a server. */
export interface CallContext extends BaseCallContext {
  readonly deadlines: Deadlines;
  /** Maps an error thrown by a handler or an interceptor to a gRPC status. */
  readonly errorToStatus: (error: unknown, call: Call) => RpcError;
  readonly messageBytesMax: number;
  /** High-water mark of a sink, in unsent bytes. Above it, the handler gets backpressure. */
  readonly sinkBytesMax: number;
  openCalls: number;
}

export interface ServerCallOptions {
  readonly stream: Http2Stream;
  readonly connection: Http2Connection;
  readonly head: RequestHead;
  readonly request: GrpcRequest;
  readonly context: CallContext;
}

export abstract class ServerCall extends BaseCall implements Expiring {
  readonly path: string;
  protected readonly stream: Http2Stream;
  protected readonly connection: Http2Connection;
  protected readonly request: GrpcRequest;
  protected readonly context: CallContext;
  readonly #head: RequestHead;
  heapIndex: number = -1;
  #hasSentHeaders = false;
  /** The number of this call's handlers whose promises have not settled. */
  #runningHandlers = 0;
  /**
   * True if the call ended within `RAPID_RESET_MS` while handlers were still running. Those handlers count as
   * abandoned.
   */
  #isAbandoned = false;
  /** The part of the stream that the connection does not count while the call is open. */
  #exemptBytes = 0;
  #headers: Fields;
  #trailers: Fields | undefined = undefined;

  constructor(counts: MethodCounts, options: ServerCallOptions) {
    super(counts);
    this.path = options.head.path;
    this.#head = options.head;
    this.stream = options.stream;
    this.connection = options.connection;
    this.request = options.request;
    this.context = options.context;
    this.#headers = options.request.responseHeaders;
  }

  get peer(): string {
    return this.connection.client.address;
  }

  get certificateName(): string | undefined {
    return this.connection.client.certificateCredential;
  }

  get client(): CallClient {
    return this.connection.client;
  }

  get isFinite(): boolean {
    return isFiniteMethod(this.request.registration!);
  }

  protected get startedMs(): number {
    return this.stream.openedMs;
  }

  get(key: string): string | undefined {
    const value = this.#head.get(key);
    if (value === undefined || !isBinary(key)) return value;
    return decodeBinary(value).toString("latin1");
  }

  setHeader(key: string, value: string | Uint8Array): void {
    this.#headers = [...this.#headers, metadataField(key, value)];
  }

  setTrailer(key: string, value: string | Uint8Array): void {
    this.#trailers = [...(this.#trailers ?? []), metadataField(key, value)];
  }

  sendInitialMetadata(): void {
    if (!this.isOpen || this.#hasSentHeaders) return;
    this.#hasSentHeaders = true;
    this.stream.host.sendHeaders(this.stream, this.#headers);
  }

  /** Sets the deadline and runs the interceptors. Returns false if the call has already expired or was rejected. */
  protected begin(): boolean {
    this.context.openCalls += 1;
    this.counts.started += 1;
    const { timeoutMs } = this.request;
    if (timeoutMs !== Infinity) {
      this.deadlineMs = this.stream.openedMs + timeoutMs;
      if (timeoutMs <= this.stream.delayMs) {
        this.onDeadline();
        return false;
      }
      this.context.deadlines.add(this);
    }
    try {
      this.intercept();
      if (this.isOpenEnded && !this.stream.isClosed) {
        this.#exemptBytes = this.connection.load.exemptStream(this.stream);
        this.connection.limit.addOpenEnded(1);
      }
      return true;
    } catch (error) {
      if (error instanceof DelayedRejection) this.#rejectLater(error);
      else this.finishWithError(error);
      return false;
    }
  }

  /** The stream has no handler, so its requests are discarded meanwhile. */
  #rejectLater(rejection: DelayedRejection): void {
    const timer = this.context.clock.setTimer(rejection.delayMs, () => this.finish(rejection));
    this.onCancel(() => timer.cancel());
  }

  /** Counts and decodes a request message. `failure` is grpc-go's wording, which depends on the kind of call. */
  protected decode({ method }: MethodRegistration, bytes: Buffer, failure: string): unknown {
    this.requestBytes = bytes.length;
    this.counts.requests += 1;
    this.counts.requestBytes += bytes.length;
    try {
      return method.requestType.decode(bytes);
    } catch (error) {
      throw new RpcError(GrpcCode.Internal, `grpc: ${failure}: ${toError(error).message}`);
    }
  }

  /** Called when a handler returns a promise. `bytes` is the size of its request. */
  protected handlerStarted(bytes: number): void {
    this.#runningHandlers += 1;
    this.connection.load.handlerStarted(bytes, this.isOpenEnded);
  }

  /** Called when the handler's promise settles. */
  protected handlerSettled(bytes: number): void {
    this.#runningHandlers -= 1;
    const { load } = this.connection;
    if (this.#isAbandoned) load.addAbandonedHandlers(-1);
    load.handlerSettled(bytes, this.isOpenEnded, !this.isOpen);
  }

  /** Sends one message, preceded by the headers if they have not been sent yet. */
  protected send(message: Uint8Array | LongMessage, content?: unknown): void {
    if (!this.#hasSentHeaders) this.sendInitialMetadata();
    this.meter?.sent(message.length, content);
    this.counts.responses += 1;
    this.counts.responseBytes += message.length;
    const mayGzip = this.request.isGzip && shouldGzip(message) && !isLazy(message);
    if (mayGzip && this.connection.scheduler.tryCompress(message.length)) {
      this.stream.host.sendBody(this.stream, gzipMessage(toBytes(message)));
    } else {
      this.stream.host.sendMessage(this.stream, message);
    }
    this.reservation?.markSending(this.stream.retainedBytes);
  }

  protected openReservation(reads: ReadAdmission): Reservation {
    const delivery = this.connection.createDelivery(this.stream);
    this.stream.reservation = reads.open(this.client, delivery, this.isStream);
    return this.stream.reservation;
  }

  /** Ends the call on its handler's behalf, with OK or an error. Idempotent. */
  protected finish(error?: RpcError): void {
    if (!this.isOpen) return;
    this.#sendStatus(error);
    this.markEnded(error);
  }

  /** Ends the call with the status that `errorToStatus` returns for `error`. */
  protected finishWithError(error: unknown): void {
    if (this.isOpen) this.finish(this.context.errorToStatus(error, this));
  }

  abortNow(error: RpcError): void {
    if (!this.isOpen) return;
    this.#sendStatus(error);
    this.cancel(error);
  }

  /** Makes the client repeat the call, which must have had no effect. Does nothing once the response has begun. */
  refuse(error: RpcError): void {
    if (!this.isOpen || this.#hasSentHeaders) return;
    this.stream.host.reset(this.stream, Http2Code.REFUSED_STREAM);
    this.cancel(error);
  }

  #sendStatus(error: RpcError | undefined): void {
    const { host } = this.stream;
    if (error instanceof Redirection) {
      if (error.action === "refuse" && !this.#hasSentHeaders) {
        return this.connection.refuseWithGoaway(this.stream, error.message);
      }
      this.connection.drainUnlessNew();
    }
    if (this.#trailers !== undefined && !this.#hasSentHeaders) this.sendInitialMetadata();
    if (error !== undefined && !this.#hasSentHeaders) {
      host.sendTrailers(this.stream, trailersOnly(error));
      return;
    }
    this.sendInitialMetadata();
    const status = error === undefined ? OK_TRAILERS : errorTrailers(error);
    const trailers = this.#trailers === undefined ? status : [...status, ...this.#trailers];
    host.sendTrailers(this.stream, trailers);
  }

  protected onClosed(durationMs: number): void {
    this.context.openCalls -= 1;
    this.context.deadlines.remove(this);
    this.releaseRequest();
    if (this.#exemptBytes > 0) {
      const { limit, load } = this.connection;
      limit.addOpenEnded(-1);
      if (!this.stream.isClosed) load.addStreamBytes(this.stream, this.#exemptBytes);
    }
    if (this.#runningHandlers === 0 || durationMs >= RAPID_RESET_MS) return;
    this.#isAbandoned = true;
    this.connection.load.addAbandonedHandlers(this.#runningHandlers);
  }

  /** Called when the call ends, to free the memory held for its request. */
  protected abstract releaseRequest(): void;
}
