import type { IncomingMessage } from "node:http";
import { nodeClock } from "../../base/env/node-env.ts";

/** The body is paused once this much is waiting. */
const CHUNK_BYTES = 512 * 1024;

/**
 * Yields the bytes that arrive in one event-loop iteration as one chunk, which is valid until the next is requested. TLS
 * delivers at most 16 KiB at a time, and passing each piece through asynchronous iterators costs more than copying it.
 */
export async function* coalesceBody(body: IncomingMessage): AsyncGenerator<Buffer> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  let wake = (): void => undefined;
  body.on("data", (piece: Buffer) => {
    bytes += piece.length;
    pieces.push(piece);
    if (pieces.length === 1) nodeClock.defer(() => wake());
    if (bytes >= CHUNK_BYTES) body.pause();
  });
  for (const event of ["end", "error", "close"]) body.on(event, () => wake());
  let memory = Buffer.alloc(0);
  while (bytes > 0 || !body.readableEnded) {
    if (bytes === 0) {
      if (body.destroyed) throw body.errored ?? new Error("aborted");
      await new Promise<void>((resolve) => (wake = resolve));
      continue;
    }
    if (memory.length < bytes) memory = Buffer.allocUnsafeSlow(2 * bytes);
    let length = 0;
    for (const piece of pieces.splice(0)) length += piece.copy(memory, length);
    bytes = 0;
    body.resume();
    yield memory.subarray(0, length);
  }
}
