/** Distinguishes HTTP/2 from HTTP/1 by the first bytes of a connection (RFC 9113, section 3.4). */
import type { Socket } from "node:net";
import { PREFACE } from "./frames.ts";

export interface PrefaceEvents {
  /** Called if the client speaks HTTP/2. `rest` is the data that followed the preface. */
  onHttp2(socket: Socket, rest: Buffer): void;
  /** Called if the client speaks another protocol. `bytes` is everything it has sent so far. */
  onOther(socket: Socket, bytes: Buffer): void;
}

/** Reads until the protocol is known. The caller handles the socket's other events. */
export function readPreface(socket: Socket, events: PrefaceEvents): void {
  let bytes: Buffer = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
    const common = Math.min(bytes.length, PREFACE.length);
    const isPreface = bytes.compare(PREFACE, 0, common, 0, common) === 0;
    if (isPreface && common < PREFACE.length) return;
    socket.off("data", onData);
    if (isPreface) events.onHttp2(socket, bytes.subarray(PREFACE.length));
    else events.onOther(socket, bytes);
  };
  socket.on("data", onData);
}
