/**
 * Dispatches the frames of a connection by type (RFC 9113, sections 5.1 and 6). Connection errors are thrown;
 * stream errors reset the stream.
 */
import type { Clock, Timer } from "../../../base/env/env.ts";
import type { AbuseGuard } from "./abuse-guard.ts";
import { type BandwidthProbe, isBandwidthProbe } from "./bandwidth-probe.ts";
import { DelayedStream } from "./delayed-stream.ts";
import {
  enhanceYourCalm,
  ConnectionError,
  frameSizeError,
  Http2Code,
  protocolError,
} from "./error-codes.ts";
import type { FrameHandler, FrameInfo } from "./frame-reader.ts";
import { encodePing, Flag, FrameType, readUint31, SETTINGS_ACK } from "./frames.ts";
import { HeaderReader } from "./header-reader.ts";
import type { Keepalive } from "./keepalive.ts";
import { EMPTY_DATA_MAX, HEADER_BLOCK_TIMEOUT_MS, RAPID_RESET_MS } from "./limits.ts";
import type { ReceiveFlow } from "./receive-flow.ts";
import type { RequestHead } from "./request-head.ts";
import type { Sender } from "./sender.ts";
import { applySettings, type PeerSettings } from "./settings.ts";
import type { SocketWriter } from "./socket-writer.ts";
import type { Http2Stream } from "./stream.ts";
import type { StreamTable } from "./stream-table.ts";

export interface ConnectionParts {
  readonly clock: Clock;
  readonly writer: SocketWriter;
  readonly sender: Sender;
  readonly flow: ReceiveFlow;
  readonly table: StreamTable;
  readonly guard: AbuseGuard;
  readonly keepalive: Keepalive;
  readonly probe: BandwidthProbe;
  readonly peer: PeerSettings;
}

export interface FrameEvents {
  /** Called when the client's initial SETTINGS frame arrives. */
  onReady(): void;
  /** Called for a valid request on a new stream. */
  onRequest(id: number, head: RequestHead, isLast: boolean): void;
  onReset(stream: Http2Stream): void;
  /** Called on a stream error, to reset the stream. `stream` is undefined if it is not open. */
  onStreamError(id: number, stream: Http2Stream | undefined, code: number): void;
  onPingAck(payload: Uint8Array): void;
  onSettingsAck(): void;
  /** Called on a connection error outside frame handling, such as a timeout. */
  onError(error: ConnectionError): void;
}

export class FrameDispatcher implements FrameHandler {
  readonly #parts: ConnectionParts;
  readonly #events: FrameEvents;
  readonly #headers = new HeaderReader();
  #hasSettings = false;
  /** The stream with an incomplete header block, or 0 if there is none. */
  #blockStreamId = 0;
  #blockIsLast = false;
  #blockTimer: Timer | undefined;
  /** Bounds of the current payload without its padding. */
  #start = 0;
  #end = 0;

  constructor(parts: ConnectionParts, events: FrameEvents) {
    this.#parts = parts;
    this.#events = events;
  }

  /** Bytes of an incomplete header block. */
  get retainedBytes(): number {
    return this.#headers.retainedBytes;
  }

  stop(): void {
    this.#blockTimer?.cancel();
  }

  onFrame(info: FrameInfo, bytes: Buffer, start: number, end: number): void {
    if (this.#blockStreamId !== 0) this.#checkContinuation(info);
    if (!this.#hasSettings) this.#checkFirstFrame(info);
    switch (info.type) {
      case FrameType.DATA:
        return this.#handleData(info, bytes, start, end);
      case FrameType.HEADERS:
        return this.#handleHeaders(info, bytes, start, end);
      case FrameType.CONTINUATION:
        return this.#handleContinuation(info, bytes, start, end);
      case FrameType.RST_STREAM:
        return this.#handleRstStream(info.streamId, end - start);
      case FrameType.WINDOW_UPDATE:
        return this.#handleWindowUpdate(info.streamId, bytes, start, end);
      case FrameType.SETTINGS:
        return this.#handleSettings(info, bytes.subarray(start, end));
      case FrameType.PING:
        return this.#handlePing(info, bytes.subarray(start, end));
      case FrameType.PRIORITY:
        return this.#handlePriority(info.streamId, bytes, start, end);
      case FrameType.GOAWAY:
        return this.#handleGoaway(info.streamId, end - start);
      case FrameType.PUSH_PROMISE:
        throw protocolError("PUSH_PROMISE from a client");
      default:
        return this.#parts.guard.recordGlitch();
    }
  }

  #checkFirstFrame(info: FrameInfo): void {
    if (info.type !== FrameType.SETTINGS || (info.flags & Flag.ACK) !== 0) {
      throw protocolError("the first frame is not SETTINGS");
    }
    this.#hasSettings = true;
    this.#events.onReady();
  }

  #checkContinuation(info: FrameInfo): void {
    if (info.type !== FrameType.CONTINUATION || info.streamId !== this.#blockStreamId) {
      throw protocolError("header block is not complete");
    }
  }

  /** Sets `#start` and `#end` to the bounds of the payload without its padding. */
  #unpad(flags: number, bytes: Buffer, start: number, end: number): void {
    this.#start = start;
    this.#end = end;
    if ((flags & Flag.PADDED) === 0) return;
    if (start >= end) throw frameSizeError("frame too short for its pad length");
    this.#start = start + 1;
    this.#end = end - bytes[start]!;
    if (this.#end < this.#start) throw protocolError("padding is longer than the frame");
  }

  #handleHeaders(info: FrameInfo, bytes: Buffer, start: number, end: number): void {
    const { flags, streamId } = info;
    if (streamId === 0) throw protocolError("HEADERS on stream 0");
    this.#unpad(flags, bytes, start, end);
    if ((flags & Flag.PRIORITY) !== 0) this.#skipPriority(streamId, bytes);
    const isLast = (flags & Flag.END_STREAM) !== 0;
    if ((flags & Flag.END_HEADERS) !== 0) {
      this.#handleHeaderBlock(streamId, isLast, { bytes, start: this.#start, end: this.#end });
      return;
    }
    this.#blockStreamId = streamId;
    this.#blockIsLast = isLast;
    this.#headers.addFragment(bytes, this.#start, this.#end);
    this.#blockTimer = this.#parts.clock.setTimer(HEADER_BLOCK_TIMEOUT_MS, () =>
      this.#events.onError(enhanceYourCalm("header block takes too long")),
    );
  }

  #skipPriority(streamId: number, bytes: Buffer): void {
    if (this.#end - this.#start < 5) throw frameSizeError("HEADERS too short for its priority");
    if (readUint31(bytes, this.#start) === streamId) {
      throw protocolError("stream depends on itself");
    }
    this.#start += 5;
  }

  #handleContinuation(info: FrameInfo, bytes: Buffer, start: number, end: number): void {
    const id = this.#blockStreamId;
    if (id === 0) throw protocolError("CONTINUATION without HEADERS");
    this.#headers.addFragment(bytes, start, end);
    if ((info.flags & Flag.END_HEADERS) === 0) return;
    this.#blockTimer?.cancel();
    this.#blockStreamId = 0;
    const block = this.#headers.takeFragments();
    this.#handleHeaderBlock(id, this.#blockIsLast, { bytes: block, start: 0, end: block.length });
  }

  #handleHeaderBlock(id: number, isLast: boolean, { bytes, start, end }: HeaderBlock): void {
    const { table } = this.#parts;
    const stream = table.open.get(id);
    if (stream !== undefined) {
      this.#handleTrailers(stream, isLast, this.#headers.readTrailers(bytes, start, end));
      return;
    }
    if (id <= table.lastId) {
      this.#handleHeadersOnClosedStream(id, { bytes, start, end });
      return;
    }
    table.useId(id);
    const head = this.#headers.readRequest(bytes, start, end);
    if (head !== undefined) this.#events.onRequest(id, head, isLast);
    else this.#events.onStreamError(id, undefined, Http2Code.PROTOCOL_ERROR);
  }

  /**
   * Handles a header block on a closed stream. Trailers that raced with our RST_STREAM are decoded, to keep
   * the HPACK table in sync, and then dropped. Anything else is an error.
   */
  #handleHeadersOnClosedStream(id: number, { bytes, start, end }: HeaderBlock): void {
    const closedBy = this.#parts.table.closedBy(id);
    if (closedBy === undefined) throw protocolError(`HEADERS on stream ${id}, which was skipped`);
    if (closedBy === "client") {
      throw new ConnectionError(Http2Code.STREAM_CLOSED, `HEADERS on stream ${id}`);
    }
    this.#headers.readTrailers(bytes, start, end);
    this.#parts.guard.recordGlitch();
  }

  #handleTrailers(stream: Http2Stream, isLast: boolean, isValid: boolean): void {
    if (stream.isRemoteClosed) this.#fail(stream, Http2Code.STREAM_CLOSED);
    else if (!isValid || !isLast || stream.bytesLeft > 0) {
      this.#fail(stream, Http2Code.PROTOCOL_ERROR);
    } else {
      stream.isRemoteClosed = true;
      this.#parts.flow.release(stream);
      stream.owner?.onEnd();
    }
  }

  #fail(stream: Http2Stream, code: number): void {
    this.#events.onStreamError(stream.id, stream, code);
  }

  #handleData(info: FrameInfo, bytes: Buffer, start: number, end: number): void {
    const { flow, table } = this.#parts;
    const { flags, streamId } = info;
    if (streamId === 0) throw protocolError("DATA on stream 0");
    flow.receive(end - start);
    this.#unpad(flags, bytes, start, end);
    const stream = table.open.get(streamId);
    if (stream === undefined) this.#handleDataOnClosedStream(streamId);
    else if (stream.isRemoteClosed) this.#fail(stream, Http2Code.STREAM_CLOSED);
    else if (!flow.receiveOnStream(stream, end - start)) {
      this.#fail(stream, Http2Code.FLOW_CONTROL_ERROR);
    } else {
      const padding = end - start - (this.#end - this.#start);
      if (padding > 0) flow.consume(stream, padding);
      this.#handleBody(stream, bytes, (flags & Flag.END_STREAM) !== 0);
    }
  }

  #handleDataOnClosedStream(id: number): void {
    const { guard, table } = this.#parts;
    if (table.isIdle(id)) throw protocolError(`DATA on idle stream ${id}`);
    // A burst of rejections closes more streams than the table remembers.
    const closedBy = table.closedBy(id);
    if (closedBy !== "client" && guard.takeLateFrame()) return;
    if (closedBy === "server") guard.recordGlitch();
    else this.#events.onStreamError(id, undefined, Http2Code.STREAM_CLOSED);
  }

  /** Handles the body data between `#start` and `#end`. */
  #handleBody(stream: Http2Stream, bytes: Buffer, isLast: boolean): void {
    const start = this.#start;
    const end = this.#end;
    if (stream.bytesLeft >= 0) {
      stream.bytesLeft -= end - start;
      if (stream.bytesLeft < 0 || (isLast && stream.bytesLeft > 0)) {
        this.#fail(stream, Http2Code.PROTOCOL_ERROR);
        return;
      }
    }
    if (isLast) {
      stream.isRemoteClosed = true;
      this.#parts.flow.release(stream);
    }
    if (end > start) {
      stream.emptyFrames = 0;
      stream.owner?.onData(bytes, start, end, isLast);
    } else if (isLast) stream.owner?.onEnd();
    else {
      stream.emptyFrames += 1;
      if (stream.emptyFrames > EMPTY_DATA_MAX) throw enhanceYourCalm("too many empty frames");
    }
  }

  #handleRstStream(id: number, length: number): void {
    const { clock, guard, table } = this.#parts;
    if (length !== 4) throw frameSizeError(`RST_STREAM of ${length} bytes`);
    if (id === 0 || table.isIdle(id)) throw protocolError(`RST_STREAM on stream ${id}`);
    const stream = table.open.get(id);
    if (stream === undefined) {
      if (!guard.takeLateFrame()) guard.recordReset(false);
      return;
    }
    const isRapid = clock.monotonicMs() - stream.openedMs < RAPID_RESET_MS;
    if (isRapid && !hasReceivedResponse(stream)) {
      guard.recordReset(!(stream.owner instanceof DelayedStream));
    }
    this.#events.onReset(stream);
  }

  #handleWindowUpdate(id: number, bytes: Buffer, start: number, end: number): void {
    const { guard, sender, table } = this.#parts;
    if (end - start !== 4) throw frameSizeError(`WINDOW_UPDATE of ${end - start} bytes`);
    guard.recordWindowUpdate(table.openedCount, sender.dataFrames);
    const increment = readUint31(bytes, start);
    if (id === 0) {
      if (increment === 0) throw protocolError("WINDOW_UPDATE of 0");
      return sender.addWindow(increment);
    }
    const stream = table.open.get(id);
    if (stream === undefined) {
      if (table.isIdle(id)) throw protocolError(`WINDOW_UPDATE on idle stream ${id}`);
      return;
    }
    if (increment === 0) return this.#fail(stream, Http2Code.PROTOCOL_ERROR);
    if (!sender.addStreamWindow(stream, increment)) {
      return this.#fail(stream, Http2Code.FLOW_CONTROL_ERROR);
    }
  }

  #handleSettings(info: FrameInfo, payload: Buffer): void {
    const { guard, peer, sender, writer } = this.#parts;
    if (info.streamId !== 0) throw protocolError("SETTINGS on a stream");
    if ((info.flags & Flag.ACK) !== 0) {
      if (payload.length > 0) throw frameSizeError("SETTINGS ACK with a payload");
      this.#events.onSettingsAck();
      return guard.recordGlitch();
    }
    guard.recordSettings();
    const before = peer.initialWindowSize;
    applySettings(peer, payload, (bytes) => sender.encoder.setTableBytesMax(bytes));
    writer.reply(SETTINGS_ACK);
    if (peer.initialWindowSize !== before) this.#adjustWindows(peer.initialWindowSize - before);
  }

  #adjustWindows(delta: number): void {
    const { sender, table } = this.#parts;
    for (const stream of table.open.all()) {
      if (!sender.addStreamWindow(stream, delta)) {
        throw new ConnectionError(Http2Code.FLOW_CONTROL_ERROR, "stream window overflow");
      }
    }
  }

  #handlePing(info: FrameInfo, payload: Buffer): void {
    const { keepalive, probe, sender, writer } = this.#parts;
    if (info.streamId !== 0) throw protocolError("PING on a stream");
    if (payload.length !== 8) throw frameSizeError(`PING of ${payload.length} bytes`);
    if ((info.flags & Flag.ACK) !== 0) return this.#events.onPingAck(payload);
    if (isBandwidthProbe(payload)) probe.onPing();
    else writer.reply(encodePing(payload, Flag.ACK));
    keepalive.onPing(sender.dataFrames + sender.headerBlocks);
  }

  #handlePriority(id: number, bytes: Buffer, start: number, end: number): void {
    if (id === 0) throw protocolError("PRIORITY on stream 0");
    if (end - start !== 5) throw frameSizeError(`PRIORITY of ${end - start} bytes`);
    if (readUint31(bytes, start) === id) throw protocolError("stream depends on itself");
    this.#parts.guard.recordGlitch();
  }

  /** The client will open no more streams. Open streams continue. */
  #handleGoaway(id: number, length: number): void {
    if (id !== 0) throw protocolError("GOAWAY on a stream");
    if (length < 8) throw frameSizeError(`GOAWAY of ${length} bytes`);
    this.#parts.guard.recordGlitch();
  }
}

interface HeaderBlock {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/**
 * Reports whether the client has already received a response and is merely ending the call, as when it
 * cancels a watch. A response that is blocked on flow control does not count: otherwise a client that keeps
 * its window closed could make the server produce unlimited wasted responses.
 */
function hasReceivedResponse({ hasSentResponse, queuedBytes }: Http2Stream): boolean {
  return hasSentResponse && queuedBytes === 0;
}
