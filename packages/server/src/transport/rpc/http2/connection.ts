/**
 * The server side of one HTTP/2 connection (RFC 9113). It owns the socket: it reads and dispatches frames,
 * and writes its output in one batch at the end of each event-loop iteration.
 *
 *   open -> draining -> closing -> closed
 *
 * - open: new streams are accepted.
 * - draining: the final GOAWAY has been sent, and open streams may finish.
 * - closing: the last bytes are being sent, and input is ignored.
 * - closed: the socket has closed, and every stream has been canceled.
 */
import type { Socket } from "node:net";
import type { Clock, Timer } from "../../../base/env/env.ts";
import { forEachSliced } from "../../../base/lib/for-each-sliced.ts";
import type { LongMessage } from "../../../base/lib/long-message.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import { Client } from "../client.ts";
import { type ConnectionUsage, getConnectionUsage } from "../connection-usage.ts";
import type { Delivery, ReadAdmission } from "../memory/read-admission.ts";
import type { OnRejection } from "../rejections.ts";
import { AbuseGuard } from "./abuse-guard.ts";
import { BandwidthProbe } from "./bandwidth-probe.ts";
import { ConnectionInput } from "./connection-input.ts";
import { ConnectionLoad } from "./connection-load.ts";
import { DelayedStream } from "./delayed-stream.ts";
import { ConnectionError, enhanceYourCalm, Http2Code } from "./error-codes.ts";
import { type ConnectionParts, FrameDispatcher, type FrameEvents } from "./dispatcher.ts";
import { FrameReader } from "./frame-reader.ts";
import {
  encodeGoaway,
  encodePing,
  encodeRstStream,
  encodeSettings,
  STREAM_ID_MAX,
} from "./frames.ts";
import type { OutgoingField } from "./hpack/encoder.ts";
import { Keepalive, type KeepalivePolicy } from "./keepalive.ts";
import {
  CLOSE_TIMEOUT_MS,
  FRAME_BYTES_MAX,
  HEADER_LIST_BYTES_MAX,
  PREFACE_TIMEOUT_MS,
  RETIRE_TIMEOUT_MS,
  STALLED_WRITE_TIMEOUT_MS,
} from "./limits.ts";
import type { BufferBudget } from "../memory/buffer-budget.ts";
import { ReceiveFlow } from "./receive-flow.ts";
import type { RequestHead } from "./request-head.ts";
import { Sender } from "./sender.ts";
import { initialPeerSettings, Setting } from "./settings.ts";
import { SocketWriter } from "./socket-writer.ts";
import { Http2Stream, type StreamHost, type StreamOwner } from "./stream.ts";
import { StreamLimit } from "./stream-limit.ts";
import { StreamTable } from "./stream-table.ts";
import { TurnScheduler } from "./turn-scheduler.ts";
import { WideWindow } from "./wide-window.ts";

export interface ConnectionServer {
  readonly clock: Clock;
  readonly slabs: SlabPool;
  readonly memory: BufferBudget;
  readonly reads: ReadAdmission | undefined;
  readonly onRejection: OnRejection | undefined;
  readonly options: ConnectionOptions;
  /** Returns the owner of a new stream. The stream may already have been responded to and closed. */
  openStream(stream: Http2Stream, head: RequestHead, connection: Http2Connection): StreamOwner;
  /** Schedules `flush` for the end of the event-loop iteration. */
  requestFlush(connection: Http2Connection): void;
  /** Called when the client's first SETTINGS frame has arrived. */
  onReady(connection: Http2Connection): void;
  onClose(connection: Http2Connection): void;
}

export interface ConnectionOptions {
  /** Maximum number of concurrent streams per connection; see `StreamLimit`. */
  readonly concurrentStreamsMax: number;
  /** Maximum request message size. The limit on buffered request data is derived from it. */
  readonly messageBytesMax: number;
  readonly keepalive: { readonly plain: KeepalivePolicy; readonly secure: KeepalivePolicy };
}

const DRAIN_PING = Buffer.from("draining");
const NEW_CONNECTION_MS = 1_000;
const KEEPALIVE_PING = Buffer.from("alive???");

export class Http2Connection implements StreamHost, FrameEvents {
  readonly #socket: Socket;
  readonly #server: ConnectionServer;
  readonly #parts: ConnectionParts;
  readonly #dispatcher: FrameDispatcher;
  #state: "open" | "draining" | "closing" | "closed" = "open";
  /** The timer for the preface, drain or close timeout. Only one of these runs at a time. */
  #timer: Timer | undefined;
  #isDrainStarted = false;
  readonly #openedMs: number;
  #stallTimer: Timer | undefined;
  readonly #usage: ConnectionUsage;
  readonly #wideWindow: WideWindow;
  readonly scheduler: TurnScheduler;
  readonly input: ConnectionInput;
  readonly client: Client;
  readonly load: ConnectionLoad;
  readonly limit: StreamLimit;

  /** Takes over a socket on which the client has sent the preface. */
  constructor(socket: Socket, server: ConnectionServer) {
    this.#socket = socket;
    this.client = new Client(socket);
    this.client.beforeClose = async () => {
      await Promise.all(this.owners().flatMap((owner) => owner.beforeAbort?.() ?? []));
      if (!socket.destroyed) this.flush();
    };
    this.#usage = getConnectionUsage(socket);
    this.#usage.retire = () => this.#retire();
    this.#server = server;
    this.#openedMs = server.clock.monotonicMs();
    const { clock, options } = server;
    const peer = initialPeerSettings();
    const writer = new SocketWriter(socket, server.slabs, () => server.requestFlush(this));
    const scheduler = TurnScheduler.of(clock);
    this.scheduler = scheduler;
    const onEnd = (stream: Http2Stream): void => this.#onResponseSent(stream);
    const sender = new Sender(writer, peer, { clock, scheduler, onEnd });
    this.#parts = {
      clock,
      writer,
      sender,
      peer,
      flow: new ReceiveFlow(writer, options.messageBytesMax, (isLarge) =>
        this.#wideWindow.onDemand(isLarge),
      ),
      table: new StreamTable(),
      guard: new AbuseGuard(clock, () =>
        server.onRejection?.("cancellations", this.client.address),
      ),
      probe: new BandwidthProbe(clock, writer, sender),
      keepalive: new Keepalive(
        { clock, ...options.keepalive[this.client.isSecure ? "secure" : "plain"] },
        () => writer.sendControl(encodePing(KEEPALIVE_PING)),
        () => this.destroy(),
      ),
    };
    this.#dispatcher = new FrameDispatcher(this.#parts, this);
    const reader = new FrameReader(this.#dispatcher, FRAME_BYTES_MAX);
    this.input = new ConnectionInput({
      socket,
      client: this.client,
      reader,
      scheduler,
      isBlocked: () => this.load.isBlocked,
      onProcessed: () => this.#onProcessed(),
      onError: (error) => this.onError(error),
    });
    const account = server.memory.open({
      shed: (bytes) => this.#shed(bytes),
      close: () => this.onError(enhanceYourCalm("the server is out of memory")),
    });
    this.#wideWindow = new WideWindow(this.#parts, account);
    this.limit = new StreamLimit(options.concurrentStreamsMax, account.streamBytesMax, (max) =>
      this.#wideWindow.sendSetting(Setting.MAX_CONCURRENT_STREAMS, max),
    );
    this.load = new ConnectionLoad(
      this.#parts,
      [this.input, reader, this.#dispatcher],
      account,
      () => server.reads?.reservedFor(this.client) ?? 0,
    );
  }

  /** Sends our SETTINGS and starts serving. `bytes` is the data that followed the preface. */
  start(bytes: Buffer): void {
    const socket = this.#socket;
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("drain", () => this.#onDrain());
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#onClose());
    this.#timer = this.#server.clock.setTimer(PREFACE_TIMEOUT_MS, () =>
      this.onError(new ConnectionError(Http2Code.SETTINGS_TIMEOUT, "no SETTINGS")),
    );
    const settings: [number, number][] = [
      [Setting.MAX_CONCURRENT_STREAMS, this.limit.max],
      [Setting.MAX_HEADER_LIST_SIZE, HEADER_LIST_BYTES_MAX],
    ];
    this.#parts.writer.sendControl(encodeSettings(settings));
    this.#parts.flow.open();
    if (bytes.length > 0) this.#onData(bytes);
  }

  owners(): StreamOwner[] {
    const streams = this.#parts.table.open.all();
    return streams.flatMap(({ owner }) => (owner === undefined ? [] : [owner]));
  }

  /** True if a complete request waits for its handler, and not for its client to read. */
  get isHandling(): boolean {
    const { table, writer } = this.#parts;
    if (writer.isBlocked) return false;
    return table.open.all().some((stream) => stream.isRemoteClosed && stream.queuedBytes === 0);
  }

  /** Accounts for buffered request bytes. `bytes` is negative when they are freed. */
  addBuffered(bytes: number): void {
    this.#parts.flow.addBuffered(bytes);
  }

  createDelivery(stream: Http2Stream): Delivery {
    return createDelivery(stream, this.#parts.sender);
  }

  flush(): void {
    const { probe, sender, writer } = this.#parts;
    probe.acknowledgeIfDue();
    writer.flush();
    if (!writer.isBlocked) sender.onFlushed();
    sender.onIterationEnd();
    if (this.#isStuck) this.#watchStall();
    this.load.updateMemoryUsage();
  }

  /** Writes pending output in the middle of an event-loop iteration. `flush` still runs at its end. */
  flushEarly(): void {
    this.#parts.writer.flushEarly();
  }

  /**
   * Starts a graceful shutdown: the connection closes once its streams have ended. The first GOAWAY allows any stream
   * id, because the client may be opening a stream concurrently. The final GOAWAY follows one round trip later.
   */
  drain(): void {
    if (this.#state !== "open" || this.#isDrainStarted) return;
    if (this.#timer !== undefined) return this.destroy();
    this.#isDrainStarted = true;
    const { writer } = this.#parts;
    writer.sendControl(encodeGoaway(STREAM_ID_MAX, Http2Code.NO_ERROR, "graceful_stop"));
    writer.sendControl(encodePing(DRAIN_PING));
    this.#timer = setIdleTimer(this.#server.clock, this.#socket, () => this.#finishDrain());
  }

  /** Like `drain`, but spares a new connection, so that a client that keeps returning needs few handshakes. */
  drainUnlessNew(): void {
    if (this.#server.clock.monotonicMs() - this.#openedMs >= NEW_CONNECTION_MS) this.drain();
  }

  /** Makes the client repeat a stream that has had no effect, on another connection. `reason` is the GOAWAY's debug data. */
  refuseWithGoaway(stream: Http2Stream, reason: string): void {
    // A GOAWAY can refuse only the latest stream, because the member may have processed the ones after it.
    const isLatest = stream.id === this.#parts.table.lastId && !stream.isClosed;
    const lastId = isLatest ? Math.max(0, stream.id - 2) : this.#parts.table.lastId;
    this.#finishDrain(lastId, reason);
    this.reset(stream, Http2Code.REFUSED_STREAM);
  }

  /** Like `drain`, but ends the streams that would keep the connection open, so that their client reopens them. */
  #retire(): void {
    this.drain();
    const timer = this.#server.clock.setTimer(RETIRE_TIMEOUT_MS, () => this.destroy());
    this.#socket.once("close", () => timer.cancel());
    for (const owner of this.owners()) owner.onRetire?.();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  sendHeaders(stream: Http2Stream, fields: readonly OutgoingField[]): void {
    if (!stream.isClosed) this.#parts.sender.headers(stream, fields);
  }

  sendMessage(stream: Http2Stream, message: Uint8Array | LongMessage): void {
    if (!stream.isClosed) this.#parts.sender.message(stream, message);
  }

  sendBody(stream: Http2Stream, bytes: Uint8Array): void {
    if (!stream.isClosed) this.#parts.sender.body(stream, bytes);
  }

  sendTrailers(stream: Http2Stream, fields: readonly OutgoingField[]): void {
    if (!stream.isClosed) this.#parts.sender.trailers(stream, fields);
  }

  reset(stream: Http2Stream, code: number): void {
    if (stream.isClosed) return;
    this.#parts.writer.sendControl(encodeRstStream(stream.id, code));
    this.#parts.guard.expectLateFrames(!stream.isRemoteClosed);
    this.#close(stream, "server");
  }

  consume(stream: Http2Stream, bytes: number): void {
    this.#parts.flow.consume(stream, bytes);
  }

  expect(stream: Http2Stream, bytes: number): void {
    this.#parts.flow.expect(stream, bytes);
  }

  onReady(): void {
    this.#cancelTimer();
    this.#server.onReady(this);
  }

  onRequest(id: number, head: RequestHead, isLast: boolean): void {
    const { clock, flow, peer, table, writer } = this.#parts;
    const isFull = this.#isAtStreamLimit;
    if (this.#state !== "open" || isFull || this.load.isOverBudget) {
      const reason = isFull ? "streams" : "request_memory";
      if (this.#state === "open") this.#server.onRejection?.(reason, this.client.address);
      table.close(id, "server");
      this.#parts.guard.expectLateFrames(true);
      writer.reply(encodeRstStream(id, Http2Code.REFUSED_STREAM));
      return;
    }
    if (isLast && head.contentLength > 0) {
      this.onStreamError(id, undefined, Http2Code.PROTOCOL_ERROR);
      return;
    }
    const stream = new Http2Stream(id, this, peer.initialWindowSize, head.contentLength);
    stream.openedMs = clock.monotonicMs();
    stream.receiveWindow = flow.initialWindow;
    stream.isRemoteClosed = isLast;
    stream.headBytes = head.bytes;
    this.load.streamOpened(stream);
    table.add(stream);
    this.#usage.lastRequestMs = stream.openedMs;
    this.#usage.openRequests += 1;
    if (this.#isAtStreamLimit) this.#reportStreamLimit();
    if (this.load.hasTooManyAbandoned) this.#parts.guard.slowDown(stream.openedMs);
    stream.owner = this.#parts.guard.isSlowed(stream.openedMs)
      ? this.#delay(stream, head)
      : this.#server.openStream(stream, head, this);
    if (isLast && !stream.isClosed) stream.owner.onEnd();
  }

  get #isAtStreamLimit(): boolean {
    return this.#parts.table.open.size >= this.limit.max || !this.load.hasStreamMemory;
  }

  /** A client that obeys the limit queues its next calls, so no refusal would reveal that it is stuck. */
  #reportStreamLimit(): void {
    this.client.streamsAtLimit = this.#parts.table.open.size;
    this.#server.onRejection?.("stream_limit", this.client.address);
  }

  #delay(stream: Http2Stream, head: RequestHead): StreamOwner {
    const { clock, flow } = this.#parts;
    const open = (): StreamOwner => this.#server.openStream(stream, head, this);
    return new DelayedStream({ clock, flow, input: this.input, load: this.load, stream, open });
  }

  onReset(stream: Http2Stream): void {
    this.#close(stream, "client");
    stream.owner?.onCanceled();
  }

  onStreamError(id: number, stream: Http2Stream | undefined, code: number): void {
    const { guard, table, writer } = this.#parts;
    guard.recordStreamError();
    writer.reply(encodeRstStream(id, code));
    if (stream === undefined) table.close(id, "server");
    else {
      this.#close(stream, "server");
      stream.owner?.onCanceled();
    }
  }

  onPingAck(payload: Uint8Array): void {
    if (this.#state === "open" && DRAIN_PING.equals(payload)) this.#finishDrain();
  }

  onSettingsAck(): void {
    this.#wideWindow.onSettingsAck();
  }

  /** Closes the connection with a GOAWAY. */
  onError(error: ConnectionError): void {
    if (this.#state === "closing" || this.#state === "closed") return;
    const { table, writer } = this.#parts;
    if (error.code === Http2Code.ENHANCE_YOUR_CALM) {
      this.#server.onRejection?.("connection_limits", this.client.address, error.message);
    }
    this.#cancelStreams();
    writer.sendControl(encodeGoaway(table.lastId, error.code, error.message));
    this.#end();
  }

  #onData(chunk: Buffer): void {
    if (this.#state === "closing" || this.#state === "closed") return;
    this.#parts.keepalive.recordActivity();
    this.input.push(chunk);
  }

  #onProcessed(): void {
    if (this.#state === "closing" || this.#state === "closed") return;
    // Stop reading from a client that does not read our output. Otherwise replies to its control frames, which are not
    // flow-controlled, would pile up.
    if (this.load.isBlocked) this.#socket.pause();
    this.load.updateMemoryUsage();
    this.#wideWindow.onMemoryUsage();
  }

  #onDrain(): void {
    const { sender, writer } = this.#parts;
    writer.onDrained();
    // Release the reservations of sent responses now, before `pump` hands more buffers to the socket.
    this.load.updateMemoryUsage();
    sender.onFlushed();
    sender.pump();
    this.load.updateMemoryUsage();
  }

  #onClose(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#cancelTimer();
    this.#stallTimer?.cancel();
    this.#parts.keepalive.stop();
    this.#parts.probe.stop();
    this.#wideWindow.stop();
    this.#dispatcher.stop();
    this.input.stop();
    this.#cancelStreams();
    this.load.onClosed();
    this.#server.onClose(this);
  }

  #shed(bytes: number): void {
    for (const stream of selectUnread(this.#parts.table.open.all(), bytes)) {
      this.#server.onRejection?.("unread_response", this.client.address);
      cancelUnread(stream);
    }
    this.load.updateMemoryUsage();
  }

  #watchStall(): void {
    if (this.#stallTimer !== undefined || this.#state === "closed") return;
    const before = this.#progress;
    this.#stallTimer = this.#server.clock.setTimer(STALLED_WRITE_TIMEOUT_MS, () => {
      this.#stallTimer = undefined;
      if (!this.#isStuck) return;
      if (this.#progress === before) this.onError(enhanceYourCalm("responses are not being read"));
      else this.#watchStall();
    });
  }

  /** True if output is blocked until the client reads. */
  get #isStuck(): boolean {
    return this.#parts.writer.isBlocked || (this.#socket.isPaused() && !this.input.isPaused);
  }

  /** A counter that increases whenever the client reads. */
  get #progress(): number {
    const { sender } = this.#parts;
    return sender.dataFrames + this.#socket.bytesWritten - this.#socket.writableLength;
  }

  #onResponseSent(stream: Http2Stream): void {
    const isEarly = !stream.isRemoteClosed;
    if (isEarly) this.#parts.writer.sendControl(encodeRstStream(stream.id, Http2Code.NO_ERROR));
    this.#parts.guard.expectLateFrames(isEarly);
    this.#close(stream, isEarly ? "server" : "client");
  }

  #close(stream: Http2Stream, closedBy: "server" | "client"): void {
    const { flow, sender, table } = this.#parts;
    stream.isClosed = true;
    this.load.streamClosed(stream);
    table.close(stream.id, closedBy);
    this.#usage.openRequests -= 1;
    this.client.streamsAtLimit = undefined;
    flow.release(stream);
    sender.drop(stream);
    if (this.#state === "draining" && table.open.size === 0) this.#end();
  }

  /** Until its slice is due, a stream stays open, and its output is discarded. */
  #cancelStreams(): void {
    const { clock, flow, sender, table } = this.#parts;
    forEachSliced(clock, table.open.all(), (stream) => {
      if (stream.isClosed) return;
      stream.isClosed = true;
      this.load.streamClosed(stream);
      table.open.delete(stream.id);
      flow.release(stream);
      sender.drop(stream);
      stream.owner?.onCanceled();
      this.load.updateMemoryUsage();
    });
  }

  #finishDrain(lastId: number = this.#parts.table.lastId, reason = ""): void {
    if (this.#state !== "open") return;
    const { table, writer } = this.#parts;
    this.#cancelTimer();
    this.#state = "draining";
    writer.sendControl(encodeGoaway(lastId, Http2Code.NO_ERROR, reason));
    if (table.open.size === 0) this.#end();
  }

  /** Sends pending output and half-closes the socket. Destroys it if the client does not close in time. */
  #end(): void {
    this.#state = "closing";
    this.#wideWindow.stop();
    this.input.stop();
    this.#dispatcher.stop();
    this.#cancelTimer();
    this.#parts.writer.flush();
    this.#socket.end();
    this.#socket.resume();
    this.load.updateMemoryUsage();
    // The caller of `drain` limits its duration.
    const { clock } = this.#server;
    if (this.#isDrainStarted) this.#timer = setIdleTimer(clock, this.#socket, () => this.destroy());
    else this.#timer = clock.setTimer(CLOSE_TIMEOUT_MS, () => this.destroy());
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** Fires once traffic has ceased, because a client's reply may be queued behind a large request or response. */
function setIdleTimer(clock: Clock, socket: Socket, onIdle: () => void): Timer {
  const start = (): Timer => {
    const [read, unsent] = [socket.bytesRead, socket.writableLength];
    return clock.setTimer(CLOSE_TIMEOUT_MS, () => {
      const isSending = socket.writableLength > 0 && socket.writableLength !== unsent;
      if (socket.bytesRead > read || isSending) timer = start();
      else onIdle();
    });
  };
  let timer = start();
  return { cancel: () => timer.cancel() };
}

/** Resets a stream whose client is not reading it. A status cannot be sent in the middle of a message. */
function cancelUnread(stream: Http2Stream): void {
  if (stream.isClosed) return;
  // etcd's client resumes a watch after Internal, but not after ResourceExhausted.
  const code = stream.isTracked ? Http2Code.INTERNAL_ERROR : Http2Code.ENHANCE_YOUR_CALM;
  stream.host.reset(stream, code);
  stream.owner?.onCanceled();
}

/** Lets read admission observe and cancel the response of a stream. */
function createDelivery(stream: Http2Stream, sender: Sender): Delivery {
  let streamBytes = stream.dequeuedBytes;
  let connectionBytes = sender.dequeuedBytes;
  return {
    progress() {
      // A stream with an open window is only waiting for its share of the connection, so use the connection's progress.
      const bytes =
        stream.sendWindow > 0
          ? sender.dequeuedBytes - connectionBytes
          : stream.dequeuedBytes - streamBytes;
      streamBytes = stream.dequeuedBytes;
      connectionBytes = sender.dequeuedBytes;
      return bytes;
    },
    waitsForClient: () => stream.isClosed || stream.queuedBytes + stream.unflushedBytes > 0,
    cancel: () => cancelUnread(stream),
  };
}

/** Yields the streams to reset to free `bytes`. Streams with an exhausted window go first, and then larger ones. */
function* selectUnread(open: readonly Http2Stream[], bytes: number): Generator<Http2Stream> {
  const streams = open
    .filter((stream) => stream.retainedBytes > 0 && stream.reservation?.isSending !== true)
    .sort(
      (a, b) =>
        Number(a.sendWindow > 0) - Number(b.sendWindow > 0) || b.retainedBytes - a.retainedBytes,
    );
  let remaining = bytes;
  for (const stream of streams) {
    if (remaining <= 0) return;
    remaining -= stream.retainedBytes;
    yield stream;
  }
}
