/** Parses raw responses, because an HTTP or WebSocket client hides where chunks and frames end. */
import assert from "node:assert/strict";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";

/** Sends a request that closes its connection, and returns the response's head and body. */
export async function sendRaw(port: number, request: string): Promise<[string, Buffer]> {
  const socket = connect(port, "127.0.0.1");
  socket.write(request);
  const bytes = await buffer(socket);
  const end = bytes.indexOf("\r\n\r\n") + 4;
  return [bytes.toString("latin1", 0, end), bytes.subarray(end)];
}

export function splitChunks(body: Buffer): string[] {
  const chunks: string[] = [];
  for (let at = 0; at < body.length;) {
    const start = body.indexOf("\r\n", at) + 2;
    const end = start + Number.parseInt(body.toString("latin1", at, start), 16);
    assert.equal(body.toString("latin1", end, end + 2), "\r\n");
    chunks.push(body.toString("utf8", start, end));
    at = end + 2;
  }
  assert.equal(chunks.pop(), "");
  return chunks;
}

/** Returns the first byte and the payload of each complete frame. */
export function splitFrames(bytes: Buffer): [head: number, payload: string][] {
  const frames: [number, string][] = [];
  for (let at = 0; at + 2 <= bytes.length;) {
    const short = bytes[at + 1]!;
    const start = at + ({ 126: 4, 127: 10 }[short] ?? 2);
    if (start > bytes.length) break;
    const size = Math.min(start - at - 2, 6);
    const end = start + (size === 0 ? short : bytes.readUIntBE(start - size, size));
    if (end > bytes.length) break;
    frames.push([bytes[at]!, bytes.toString("utf8", start, end)]);
    at = end;
  }
  return frames;
}
