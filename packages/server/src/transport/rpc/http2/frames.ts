/** HTTP/2 frame layout (RFC 9113, sections 4 and 6), and encoders for fixed-format frames. */
import { putUint32 } from "../../../base/lib/bytes.ts";

export const FRAME_HEADER_BYTES = 9;

export const FrameType = {
  DATA: 0x0,
  HEADERS: 0x1,
  PRIORITY: 0x2,
  RST_STREAM: 0x3,
  SETTINGS: 0x4,
  PUSH_PROMISE: 0x5,
  PING: 0x6,
  GOAWAY: 0x7,
  WINDOW_UPDATE: 0x8,
  CONTINUATION: 0x9,
} as const;

export const Flag = {
  END_STREAM: 0x1,
  ACK: 0x1,
  END_HEADERS: 0x4,
  PADDED: 0x8,
  PRIORITY: 0x20,
} as const;

export const STREAM_ID_MAX = 0x7fff_ffff;
/** The largest flow-control window (RFC 9113, section 6.9.1). */
export const WINDOW_BYTES_MAX = 0x7fff_ffff;

export const PREFACE: Buffer = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");

export function readUint31(bytes: Uint8Array, offset: number): number {
  return (
    ((bytes[offset]! & 0x7f) << 24) |
    (bytes[offset + 1]! << 16) |
    (bytes[offset + 2]! << 8) |
    bytes[offset + 3]!
  );
}

/**
 * Writes a frame header and returns the offset of the payload. Takes separate arguments to avoid allocating an object.
 */
export function putFrameHeader(
  bytes: Uint8Array,
  offset: number,
  length: number,
  type: number,
  flags: number,
  streamId: number,
): number {
  bytes[offset] = length >>> 16;
  bytes[offset + 1] = length >>> 8;
  bytes[offset + 2] = length;
  bytes[offset + 3] = type;
  bytes[offset + 4] = flags;
  putUint32(bytes, offset + 5, streamId);
  return offset + FRAME_HEADER_BYTES;
}

export function encodeFrame(
  type: number,
  flags: number,
  streamId: number,
  payload: Uint8Array,
): Buffer {
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payload.length);
  frame.set(payload, putFrameHeader(frame, 0, payload.length, type, flags, streamId));
  return frame;
}

function uint32Frame(type: number, streamId: number, value: number): Buffer {
  const payload = Buffer.allocUnsafe(4);
  putUint32(payload, 0, value);
  return encodeFrame(type, 0, streamId, payload);
}

export function encodeRstStream(streamId: number, code: number): Buffer {
  return uint32Frame(FrameType.RST_STREAM, streamId, code);
}

export function encodeWindowUpdate(streamId: number, increment: number): Buffer {
  return uint32Frame(FrameType.WINDOW_UPDATE, streamId, increment);
}

/** `payload` is eight bytes. */
export function encodePing(payload: Uint8Array, flags = 0): Buffer {
  return encodeFrame(FrameType.PING, flags, 0, payload);
}

export function encodeGoaway(lastStreamId: number, code: number, debug: string): Buffer {
  const text = Buffer.from(debug, "utf8");
  const payload = Buffer.allocUnsafe(8 + text.length);
  putUint32(payload, 0, lastStreamId);
  putUint32(payload, 4, code);
  payload.set(text, 8);
  return encodeFrame(FrameType.GOAWAY, 0, 0, payload);
}

export function encodeSettings(
  settings: readonly (readonly [id: number, value: number])[],
): Buffer {
  const payload = Buffer.allocUnsafe(6 * settings.length);
  for (const [index, [id, value]] of settings.entries()) {
    payload[6 * index] = id >>> 8;
    payload[6 * index + 1] = id;
    putUint32(payload, 6 * index + 2, value);
  }
  return encodeFrame(FrameType.SETTINGS, 0, 0, payload);
}

export const SETTINGS_ACK: Buffer = encodeFrame(FrameType.SETTINGS, Flag.ACK, 0, Buffer.alloc(0));
