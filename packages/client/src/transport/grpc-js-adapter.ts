/**
 * Runs the HTTP/2 transport of grpc-js on a socket that the client has opened. This file holds every use of grpc-js's
 * internals. A public channel of grpc-js would resolve, reconnect and retry by itself, so a call could reach another
 * server than the one that the caller has checked, and closing it would not stop an attempt to connect.
 */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type OutgoingHttpHeaders,
  sensitiveHeaders,
} from "node:http2";
import type { Socket } from "node:net";
import type { ChannelOptions, Metadata, StatusObject } from "@grpc/grpc-js";
import { setup as registerUnixScheme } from "@grpc/grpc-js/build/src/resolver-uds.js";
import { Http2SubchannelConnector, type Transport } from "@grpc/grpc-js/build/src/transport.js";
import { WRITE_ID_METADATA } from "@kvorum/proto";
import type { TransportOptions } from "./options.ts";
import { OrderedQueue } from "./ordered-queue.ts";

export { Metadata } from "@grpc/grpc-js/build/src/metadata.js";

/** The default of 64 KiB per round trip would limit snapshots and large ranges on a busy member or a distant one. */
const RECEIVE_WINDOW_BYTES = 4 * 1024 * 1024;
/** RST_STREAM frames count toward the limit at which nghttp2 takes its own outbound queue for a flood. */
const UNSENT_RESETS_MAX = 500;
const NEVER_INDEXED = [WRITE_ID_METADATA];

/** The transport needs a target of a registered scheme, but only for a default authority, which every call overrides. */
const TARGET = { scheme: "unix", path: "" };
registerUnixScheme();

/** The private members of `Http2SubchannelConnector`. */
interface Connector {
  readonly session: ClientHttp2Session | null;
  createSession(
    connected: { socket: Socket; secure: boolean },
    address: { path: string },
    options: ChannelOptions,
  ): Promise<Transport>;
}

/** One HTTP/2 stream. Its messages include their 5-byte prefix. */
export interface RawCall {
  sendMessageWithContext(context: object, message: Buffer): void;
  halfClose(): void;
  /** Asks for one message. */
  startRead(): void;
}

/** Adds the members of `Http2SubchannelCall` that end a call. */
interface CancelableCall extends RawCall {
  readonly http2Stream: ClientHttp2Stream;
  cancelWithStatus(code: number, details: string): void;
  destroyHttp2Stream?: () => void;
}

export interface RawListener {
  onReceiveMetadata(headers: Metadata): void;
  onReceiveMessage(message: Buffer): void;
  onReceiveStatus(status: StatusObject & { rstCode?: number }): void;
}

export class GrpcSession {
  readonly http2: ClientHttp2Session;
  /** Resolves when the server's SETTINGS frame has arrived. No method may be called before. */
  readonly ready: Promise<void>;
  /** The server's limit on concurrent streams. */
  streamsMax: number = Infinity;
  readonly #socket: Socket;
  readonly #authority: string;
  readonly #canceled = new OrderedQueue<CancelableCall>();
  #unsentResets = 0;
  #transport!: Transport;

  constructor(socket: Socket, authority: string, options: TransportOptions) {
    this.#socket = socket;
    this.#authority = authority;
    const connector = new Http2SubchannelConnector(TARGET) as unknown as Connector;
    const created = connector.createSession({ socket, secure: "encrypted" in socket }, TARGET, {
      "grpc.enable_channelz": 0,
      "grpc.max_receive_message_length": options.maxRecvBytes ?? -1,
      "grpc-node.flow_control_window": Math.trunc(
        options.receiveWindowBytes ?? RECEIVE_WINDOW_BYTES,
      ),
    });
    this.http2 = connector.session!;
    this.ready = created.then((transport) => this.#adopt(transport));
  }

  get isDestroyed(): boolean {
    return this.http2.destroyed || this.#socket.destroyed;
  }

  /** The frames other than DATA that wait for the socket. */
  get queuedFrames(): number {
    return this.http2.state.outboundQueueSize ?? 0;
  }

  /** Throws if the session has ended. */
  startCall(path: string, metadata: Metadata, listener: RawListener): RawCall {
    return this.#transport.createCall(metadata, this.#authority, path, listener, {});
  }

  /** Ends the call at once. In a burst of cancellations, its stream is reset later. */
  cancelCall(raw: RawCall, code: number, details: string): void {
    const call = raw as CancelableCall;
    call.destroyHttp2Stream = () => this.#canceled.add(call);
    call.cancelWithStatus(code, details);
    delete call.destroyHttp2Stream;
    this.#resetCanceled();
  }

  /** Calls `listener` once, when the connection is lost or the server sends GOAWAY. */
  onDisconnect(listener: (hadTooManyPings: boolean) => void): void {
    this.#transport.addDisconnectListener(listener);
  }

  /** Calls `onResponse` only if the server responds. */
  ping(onResponse: () => void): void {
    if (!this.http2.destroyed) this.http2.ping((error) => error ?? onResponse());
  }

  setKeepsProcessAlive(isNeeded: boolean): void {
    // On a destroyed socket, each call would add a "connect" listener.
    if (this.#socket.destroyed) return;
    if (isNeeded) this.#socket.ref();
    else this.#socket.unref();
  }

  /** Ends the remaining calls with "Connection dropped". */
  drop(): void {
    this.#socket.destroy();
  }

  /** Sends GOAWAY, but does not wait for a server that has stopped reading. */
  close(): void {
    // The session may be in the middle of an event, such as GOAWAY, whose remaining steps need it.
    setImmediate(() => {
      this.http2.destroy();
      setImmediate(() => this.drop());
    });
  }

  /** A stream closes when its RST_STREAM has left the queue. `queuedFrames` omits those that Node.js holds back during a write. */
  #resetCanceled(): void {
    while (this.#canceled.size > 0 && this.#unsentResets < UNSENT_RESETS_MAX) {
      const call = this.#canceled.shift()!;
      if (call.http2Stream.destroyed) continue;
      this.#unsentResets++;
      call.http2Stream.once("close", () => {
        this.#unsentResets--;
        this.#resetCanceled();
      });
      call.destroyHttp2Stream!();
    }
  }

  #adopt(transport: Transport): void {
    const { http2 } = this;
    if (http2.closed || http2.destroyed) throw new Error("the server has ended the session");
    this.#transport = transport;
    const readLimit = (): void => {
      this.streamsMax = http2.remoteSettings.maxConcurrentStreams ?? Infinity;
    };
    readLimit();
    http2.on("remoteSettings", readLimit).on("error", () => undefined);
    // Node.js closes a session on GOAWAY, and a closed session cannot ping on behalf of the calls that remain.
    http2.close = () => undefined;
    // grpc-js would keep the process alive during any call, including a probe of a frozen member.
    http2.ref = http2.unref = () => undefined;
    neverIndexWriteIds(http2);
  }
}

/**
 * Keeps write IDs out of the HPACK dynamic table, for which grpc-js has no option. Each ID would shift and evict the
 * other fields, so that the member would have to decode all of them again.
 */
function neverIndexWriteIds(session: ClientHttp2Session): void {
  const request = session.request.bind(session);
  session.request = (headers: OutgoingHttpHeaders = {}, options) => {
    if (WRITE_ID_METADATA in headers) Reflect.set(headers, sensitiveHeaders, NEVER_INDEXED);
    return request(headers, options);
  };
}
