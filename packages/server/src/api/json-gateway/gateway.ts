/**
 * The API as JSON over HTTP, on the paths of etcd's gRPC gateway. Requests go through the same handlers and
 * interceptors as gRPC calls. Streaming methods respond with one message per line. Every method is also served
 * over a WebSocket.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type ApiMethod, Auth, GrpcCode, listMethods } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { runSliced, type Slicer } from "../../base/lib/steps.ts";
import { UNSLICED } from "../../base/lib/sliced-text.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { getClient } from "../../transport/rpc/client.ts";
import { trackRequestBytes } from "../../transport/rpc/memory/http1-memory.ts";
import { type ResponseWriter, sendResponse } from "../../transport/rpc/http1-response.ts";
import { isWebSocketHandshake } from "../../transport/rpc/http1-upgrade.ts";
import {
  type BidiRegistration,
  type Call,
  type Interceptor,
  isFiniteMethod,
  type MethodRegistration,
  type ServerStreamRegistration,
  type UnaryRegistration,
} from "../../transport/rpc/service.ts";
import type { ReadAdmission } from "../../transport/rpc/memory/read-admission.ts";
import { RpcError } from "../../transport/rpc/status.ts";
import { HttpCall } from "./http-call.ts";
import { CERTIFICATE_IGNORED, errorBody, toHttpStatus } from "./http-status.ts";
import { readRequest } from "./json-request.ts";
import { JSON_TYPE, JsonSink } from "./json-sink.ts";
import { JsonSplitter } from "./json-splitter.ts";
import { isSpace } from "./json-syntax.ts";
import type { WebSocketChannel } from "./websocket.ts";

const NOT_FOUND = 5;
const INVALID_ARGUMENT = 3;
/** JSON is larger than the equivalent gRPC message because of base64 and field names. */
const JSON_SIZE_FACTOR = 2;
const INLINE_BYTES_MAX = 8 * 1024;
const ROUTES: ReadonlyMap<string, ApiMethod> = new Map(
  listMethods().flatMap((method) => method.options.routes.map((route) => [route, method] as const)),
);

export interface GatewayOptions {
  readonly methods: readonly MethodRegistration[];
  readonly interceptors: readonly Interceptor[];
  readonly errorToStatus: (error: unknown) => RpcError;
  /** The status with which open-ended (long-running) calls are aborted when the server stops. */
  readonly stopStatus: RpcError;
  readonly clock: Clock;
  readonly reads?: ReadAdmission;
  /** Schedules parsing and encoding, and charges them to the client. */
  readonly slicerFor?: (call: Call) => Slicer;
  /** Maximum request size, measured as the equivalent gRPC message. */
  readonly receiveBytesMax: number;
  /** Reports whether gRPC clients are currently authenticated by client certificate. */
  readonly usesCertificates: () => boolean;
}

interface Transport {
  readonly request: IncomingMessage;
  readonly response: ResponseWriter;
  /** If set, it is also the response, and its messages replace the request's body. */
  readonly webSocket?: WebSocketChannel;
}

interface Exchange extends Transport {
  readonly call: HttpCall;
  readonly sink: JsonSink;
  readonly method: ApiMethod;
  readonly getSlicer: () => Slicer;
}

export class Gateway {
  readonly #options: GatewayOptions;
  readonly #registrations: ReadonlyMap<string, MethodRegistration>;
  /** The open calls that would not end by themselves. */
  readonly #calls = new Set<HttpCall>();
  #isStopped = false;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.#registrations = new Map(options.methods.map((method) => [method.method.path, method]));
  }

  /** Reports whether the gateway handles `path`, even if only by returning an error. */
  handles(path: string): boolean {
    return path.startsWith("/v3/");
  }

  serve(path: string, request: IncomingMessage, response: ServerResponse): void {
    if (!isWebSocketHandshake(request)) return this.#route(path, { request, response });
    this.#upgrade(path, request, response).catch((error: unknown) => {
      this.#options.errorToStatus(error);
      request.socket.destroy();
    });
  }

  stop(): void {
    const { stopStatus } = this.#options;
    this.#isStopped = true;
    for (const call of [...this.#calls]) call.abortForStop(stopStatus);
  }

  async #upgrade(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { acceptWebSocket } = await import("./websocket.ts");
    const { receiveBytesMax, stopStatus } = this.#options;
    if (this.#isStopped && ROUTES.get(path)?.requestStream === true) {
      return rejectRequest(request, response, stopStatus);
    }
    response.detachSocket(request.socket);
    acceptWebSocket(request, JSON_SIZE_FACTOR * receiveBytesMax, (webSocket) =>
      this.#route(path, { request, response: webSocket, webSocket }),
    );
  }

  #route(path: string, transport: Transport): void {
    const { request, response, webSocket } = transport;
    const method = ROUTES.get(path);
    const registration = this.#registrations.get(method?.path ?? "");
    if (method === undefined || registration === undefined) {
      return rejectRequest(request, response, new RpcError(NOT_FOUND, "Not Found"));
    }
    if (request.method !== "POST" && webSocket === undefined) {
      const status = new RpcError(GrpcCode.Unimplemented, "Method Not Allowed");
      return rejectRequest(request, response, status);
    }
    const exchange = this.#open(registration, method, transport);
    this.#run(registration, exchange);
    if (this.#isStopped && !isFiniteMethod(registration)) {
      exchange.call.abortForStop(this.#options.stopStatus);
    }
  }

  #open(registration: MethodRegistration, method: ApiMethod, transport: Transport): Exchange {
    const { request, response } = transport;
    const { clock, interceptors, reads } = this.#options;
    const onAbort = (status: RpcError): void => {
      if (registration.kind === "unary") sink.reject(status);
      else sink.end(status);
    };
    const getSlicer = (): Slicer => this.#options.slicerFor?.(call) ?? UNSLICED;
    const sink: JsonSink = new JsonSink(response, method, {
      getSlicer,
      onError: (error) => void this.#options.errorToStatus(error),
      onMessage: (bytes, content) => call.sending(bytes, content),
      onEnd: (status) => call.markEnded(status),
    });
    const call: HttpCall = new HttpCall({
      registration,
      request,
      clock,
      interceptors,
      reads,
      onAbort,
      delivery: sink.delivery,
    });
    if (!isFiniteMethod(registration)) this.#calls.add(call);
    response.on("close", () => {
      this.#calls.delete(call);
      call.responseClosed();
    });
    return { ...transport, call, sink, method, getSlicer };
  }

  #run(registration: MethodRegistration, exchange: Exchange): void {
    const { call, request, sink } = exchange;
    const work = async (): Promise<void> => {
      call.intercept();
      if (this.#options.usesCertificates() && reliesOnCertificate(request, exchange.method)) {
        request.resume();
        return sink.reject(CERTIFICATE_IGNORED);
      }
      if (registration.kind === "unary") await this.#serveUnary(registration, exchange);
      else if (registration.kind === "bidi") await this.#serveBidi(registration, exchange);
      else await this.#serveStream(registration, exchange);
    };
    work().catch((error: unknown) => {
      // The client disconnected before it finished sending the request.
      if (error === request.errored) call.onCanceled();
      if (!call.isOpen) return;
      request.resume();
      const status = this.#toStatus(error);
      if (registration.kind === "unary") sink.reject(status);
      else sink.end(status);
    });
  }

  async #serveUnary({ handler, complete, method }: UnaryRegistration, exchange: Exchange) {
    const { call, sink } = exchange;
    const request = await this.#readOne(exchange);
    if (!call.isOpen) return;
    call.exchange = { request, response: undefined, responseBytes: 0 };
    const response = await handler(request, call);
    const encoded = method.responseType.encode(
      complete === undefined ? response : complete(response),
    );
    call.exchange = { request, response, responseBytes: encoded.length };
    if (call.isOpen) sink.respond(encoded, response);
    // The call lives until the client has read the response.
    call.exchange = undefined;
  }

  async #serveStream({ handler }: ServerStreamRegistration, exchange: Exchange): Promise<void> {
    const { call, sink } = exchange;
    let request: unknown;
    try {
      request = await this.#readOne(exchange);
    } catch (error) {
      if (!(error instanceof ValueError) || !call.isOpen) throw error;
      // As in etcd, the stream has not started, so the error is not wrapped as one of its messages.
      exchange.request.resume();
      return sink.reject(this.#toStatus(error));
    }
    await handler(request, call, sink);
  }

  async #serveBidi({ handler }: BidiRegistration, exchange: Exchange): Promise<void> {
    const { call, sink } = exchange;
    const receiver = handler(call, sink);
    for await (const json of this.#readMessages(exchange)) {
      const request = await parse(json, exchange);
      if (!call.isOpen) return;
      await receiver.onMessage(request);
    }
    exchange.webSocket?.discardInput();
    if (call.isOpen) receiver.onEnd();
  }

  /** Reads the single message of a body. An empty body is an empty message. */
  async #readOne(exchange: Exchange): Promise<unknown> {
    let message: Buffer | undefined;
    for await (const json of this.#readMessages(exchange)) {
      if (message !== undefined) {
        // etcd ignores whatever follows the message. That is harmless only if it holds no other message or field.
        if (!json.includes("{") && !json.includes('"')) continue;
        throw new ValueError("the method accepts one message, but the request body contains more");
      }
      message = json;
      // A WebSocket's body has no end to wait for.
      if (exchange.webSocket !== undefined) break;
    }
    exchange.webSocket?.discardInput();
    return parse(message ?? Buffer.from("{}"), exchange);
  }

  /** Yields each message in the body, then any trailing bytes other than whitespace. */
  async *#readMessages({ request, webSocket, getSlicer }: Exchange): AsyncGenerator<Buffer> {
    const { socket, headers } = request;
    const splitter = new JsonSplitter();
    let slicer: Slicer | undefined;
    const pause = (): Promise<void> => {
      slicer ??= getSlicer();
      return slicer.pause();
    };
    try {
      for await (const chunk of webSocket?.read() ?? request.iterator({ destroyOnReturn: false })) {
        // One turn can deliver many chunks, and one chunk many messages.
        if (splitter.pendingBytes > INLINE_BYTES_MAX) await pause();
        for (const [index, json] of splitter.push(chunk as Buffer).entries()) {
          if (index > 0) await pause();
          yield json;
        }
        if (splitter.pendingBytes > JSON_SIZE_FACTOR * this.#options.receiveBytesMax) {
          throw new RpcError(GrpcCode.ResourceExhausted, "http: request body too large");
        }
        if (webSocket !== undefined && splitter.hasStrayBytes) break;
        if (!("content-length" in headers) || webSocket !== undefined) {
          trackRequestBytes(socket, "json", splitter.pendingBytes);
        }
      }
    } finally {
      trackRequestBytes(socket, "json", 0);
    }
    const rest = splitter.takePending();
    if (!rest.every(isSpace)) yield rest;
  }

  #toStatus(error: unknown): RpcError {
    if (error instanceof ValueError) return new RpcError(INVALID_ARGUMENT, error.message);
    return this.#options.errorToStatus(error);
  }
}

/**
 * Reports whether the client appears to rely on its certificate for authentication: it has one, and neither
 * sends a token nor requests one.
 */
function reliesOnCertificate({ socket, headers }: IncomingMessage, method: ApiMethod): boolean {
  if (headers.authorization !== undefined || method.path === Auth.authenticate.path) return false;
  return getClient(socket).certificateName !== undefined;
}

/** Parses a request message and passes it to the call's `onRequest` hook. */
async function parse(json: Buffer, { method, call, getSlicer }: Exchange): Promise<unknown> {
  // A small request, such as a lease renewal, must not queue behind long work.
  const slicer = json.length <= INLINE_BYTES_MAX ? UNSLICED : getSlicer();
  const request = await runSliced(readRequest(method.requestType, json, slicer), slicer);
  call.requestBytes = json.length;
  call.onRequest?.(request);
  return request;
}

function rejectRequest(request: IncomingMessage, response: ResponseWriter, status: RpcError): void {
  request.resume();
  sendResponse(response, toHttpStatus(status), JSON_TYPE, JSON.stringify(errorBody(status)));
}
