/** The gRPC server, built on our own HTTP/2 implementation. Decoding, limits and responses follow grpc-go. */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";
import { findMethod, Lease } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { toError } from "../../base/lib/error-code.ts";
import { type CallContext, type ServerCallOptions, ServerCall } from "./call.ts";
import { Connections } from "./connections.ts";
import { Deadlines } from "./deadlines.ts";
import { ForwardedRequest, type ForwardOptions } from "./forwarded-request.ts";
import type { ConnectionOptions, Http2Connection } from "./http2/connection.ts";
import { Http2Code } from "./http2/error-codes.ts";
import { OutgoingField } from "./http2/hpack/encoder.ts";
import { FORWARDED_BYTES } from "./http2/limits.ts";
import type { RequestHead } from "./http2/request-head.ts";
import type { Http2Stream, StreamOwner } from "./http2/stream.ts";
import { type Interceptor, isFiniteMethod, type MethodRegistration } from "./service.ts";
import type { Fields } from "./metadata.ts";
import type { ReadAdmission } from "./memory/read-admission.ts";
import type { OnRejection } from "./rejections.ts";
import { isGrpc, MethodTable } from "./request.ts";
import { RpcError } from "./status.ts";
import { StreamingCall } from "./streaming.ts";
import { UnaryCall } from "./unary.ts";

const SINK_BYTES_MAX = 1024 * 1024;
const KEEPALIVE_MIN_INTERVAL_MS = 5_000;

export interface RpcServerOptions {
  readonly clock: Clock;
  readonly methods: readonly MethodRegistration[];
  readonly interceptors: readonly Interceptor[];
  /** Maps errors thrown by handlers and interceptors to a status. Defaults to `RpcError.from`. */
  readonly errorToStatus?: CallContext["errorToStatus"];
  /** Maximum request message size. A larger message fails its call with ResourceExhausted. */
  readonly receiveBytesMax: number;
  /** Maximum streams per connection; 0 means that only memory limits them. */
  readonly concurrentStreamsMax: number;
  /** Interval between server pings on an idle connection; 0 disables them. */
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Minimum interval between pings from a client. Defaults to 5 seconds. */
  readonly keepaliveMinIntervalMs?: number;
  /**
   * Applies the minimum interval and the timeout to TLS connections too. etcd does so only on ports without HTTP, because
   * it serves the others with Go's HTTP server, which has no keepalive policy.
   */
  readonly enforcesKeepaliveOverTls?: boolean;
  /** The status that streams end with if they are still open when the server stops. */
  readonly stopStatus: RpcError;
  /** High-water mark of each stream's sink, above which its handler gets backpressure. Defaults to 1 MiB. */
  readonly sinkBytesMax?: number;
  /**
   * Limit on the request and response memory retained across all clients. Above it, unread streams are reset
   * and the connections that retain the most are closed. Defaults to 1 GiB.
   */
  readonly memoryBytesMax?: number;
  /** Admission control for calls that reserve memory. If omitted, they run immediately. */
  readonly reads?: ReadAdmission;
  readonly onRejection?: OnRejection;
  /** Serves HTTP/1 connections. If omitted, they are closed. */
  readonly onHttp1?: RequestListener;
  /** Accepts an HTTP/1 request line and headers of up to 1 MiB instead of 16 KiB. */
  readonly acceptsLongHeads?: boolean;
}

/** Stream owner for requests that are rejected immediately. */
const NOOP_OWNER: StreamOwner = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCanceled: () => undefined,
  onSent: () => undefined,
};

const BAD_REQUEST: Fields = [new OutgoingField(":status", "400")];

function forward(stream: Http2Stream, head: RequestHead, options: ForwardOptions): StreamOwner {
  try {
    return new ForwardedRequest(stream, head, options);
  } catch (error) {
    if (toError(error).name !== "TypeError") throw error;
    stream.host.sendTrailers(stream, BAD_REQUEST);
    return NOOP_OWNER;
  }
}

function getKeepalivePolicies(options: RpcServerOptions): ConnectionOptions["keepalive"] {
  const plain = {
    minIntervalMs: options.keepaliveMinIntervalMs ?? KEEPALIVE_MIN_INTERVAL_MS,
    intervalMs: options.keepaliveIntervalMs,
    timeoutMs: options.keepaliveTimeoutMs,
  };
  const unenforced = { ...plain, minIntervalMs: 0, timeoutMs: 0 };
  return { plain, secure: options.enforcesKeepaliveOverTls === true ? plain : unenforced };
}

export class RpcServer {
  readonly #options: RpcServerOptions;
  readonly #methods: MethodTable;
  readonly #context: CallContext;
  readonly #connections: Connections;
  #state: "serving" | "draining" | "refusing" = "serving";
  #stopped: Promise<void> | undefined;

  constructor(options: RpcServerOptions) {
    this.#options = options;
    this.#methods = new MethodTable(options.methods);
    this.#context = {
      clock: options.clock,
      deadlines: new Deadlines(options.clock),
      interceptors: options.interceptors,
      errorToStatus: options.errorToStatus ?? ((error) => RpcError.from(error)),
      messageBytesMax: options.receiveBytesMax,
      sinkBytesMax: options.sinkBytesMax ?? SINK_BYTES_MAX,
      reads: options.reads,
      openCalls: 0,
    };
    this.#connections = new Connections({
      ...options,
      connection: {
        concurrentStreamsMax: options.concurrentStreamsMax,
        messageBytesMax: options.receiveBytesMax,
        keepalive: getKeepalivePolicies(options),
      },
      openStream: (stream, head, connection) => this.#openCall(stream, head, connection),
    });
  }

  get openCalls(): number {
    return this.#context.openCalls;
  }

  /** Bytes retained for clients: requests, header blocks and unsent responses. */
  get retainedBytes(): number {
    return this.#connections.retainedBytes;
  }

  /** Serves a connection that was accepted elsewhere. Bytes put back by `unshift` are read first. */
  accept(socket: Socket): void {
    if (this.#stopped !== undefined) socket.destroy();
    else this.#connections.accept(socket);
  }

  /** True if a complete request waits for its handler. */
  get isHandling(): boolean {
    return this.#connections.isHandling;
  }

  /**
   * Asks all clients to leave, and aborts the calls that would not end by themselves. Other calls are served, including
   * those that clients send before they learn of this. Call `stop` to end the drain.
   */
  drain(): void {
    if (this.#state !== "serving") return;
    this.#state = "draining";
    // The GOAWAY goes first, so that no client reopens its stream on the same connection.
    this.#connections.drain();
    for (const call of this.#calls())
      if (!call.isFinite) call.abortForStop(this.#options.stopStatus);
  }

  /**
   * Drains a server whose handlers cannot complete calls anymore. New calls and waiting reads get REFUSED_STREAM, which
   * gRPC clients retry on another connection (gRPC proposal A6).
   */
  refuseCalls(): void {
    this.drain();
    this.#state = "refusing";
    for (const call of this.#calls()) {
      if (findMethod(call.path)?.options.idempotency === "no-side-effects")
        call.refuse(this.#options.stopStatus);
    }
  }

  /**
   * Drains, stops accepting connections, gives the calls `graceMs` to finish, and then aborts the rest. Resolves when
   * every connection is closed.
   */
  stop(graceMs: number): Promise<void> {
    this.#stopped ??= this.#shutDown(graceMs);
    return this.#stopped;
  }

  async #shutDown(graceMs: number): Promise<void> {
    this.drain();
    const timer = this.#options.clock.setTimer(graceMs, () => this.#forceStop());
    await this.#connections.close();
    timer.cancel();
    this.#context.deadlines.stop();
  }

  #forceStop(): void {
    for (const call of this.#calls()) call.abortNow(this.#options.stopStatus);
    this.#connections.closeAll();
  }

  #calls(): ServerCall[] {
    return this.#connections.owners().filter((owner) => owner instanceof ServerCall);
  }

  #openCall(stream: Http2Stream, head: RequestHead, connection: Http2Connection): StreamOwner {
    const request = this.#methods.prepare(head);
    const { registration } = request;
    if (registration === undefined) {
      const { client } = connection;
      // Without TLS, clients use HTTP/2 only for gRPC; over TLS they use it for any request.
      const isForHttp1 = client.isSecure && !isGrpc(head) && !head.isTruncated;
      if (isForHttp1 && this.#connections.hasHttp1) {
        connection.load.addStreamBytes(stream, FORWARDED_BYTES);
        return forward(stream, head, {
          clock: this.#context.clock,
          connect: () => this.#connections.connectHttp1(client),
        });
      }
      stream.host.sendTrailers(stream, request.rejection!);
      return NOOP_OWNER;
    }
    const mustAbort = this.#state === "draining" && !isFiniteMethod(registration);
    // A single renewal is served, because a proxy does not repeat a refused call.
    if (this.#state === "refusing" || (mustAbort && head.path !== Lease.leaseKeepAlive.path)) {
      stream.host.reset(stream, Http2Code.REFUSED_STREAM);
      return NOOP_OWNER;
    }
    const parts: ServerCallOptions = { stream, connection, head, request, context: this.#context };
    if (registration.kind === "unary") return new UnaryCall(registration, parts);
    const call = new StreamingCall(registration, parts);
    if (mustAbort) call.abortForStop(this.#options.stopStatus);
    return call;
  }
}
