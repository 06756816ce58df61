/** Puts HTTP/1 under the memory budgets that HTTP/2 has: request bodies are admitted, and unsent responses count. */
import type { RequestListener, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { whenAdmitted } from "../lib/read-memory.ts";
import { clientOf } from "./client.ts";
import type { MemoryAccount, MemoryBudget } from "./http2/memory-budget.ts";
import { type ReadAdmission, type Reservation, SMALL_READ_BYTES } from "./read-admission.ts";
import type { OnRejection } from "./rejections.ts";

/** A body is kept as received, as text, and decoded. */
const BODY_COPIES = 3;
/** A longer body is usually refused before its end, and must not have the lane to itself. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;

const ACCOUNTS = new WeakMap<Duplex, MemoryAccount>();

/** From now on, the socket is closed if the budget needs the memory that `countUnsent` reports for it. */
export function openAccount(socket: Duplex, budget: MemoryBudget, onRejection?: OnRejection): void {
  const close = (): void => {
    if (!socket.destroyed) onRejection?.("unread_response", clientOf(socket).address);
    socket.destroy();
    account.set(0, 0);
  };
  const account = budget.open({ shed: close, close });
  ACCOUNTS.set(socket, account);
  socket.on("drain", () => account.set(0, 0));
  socket.once("close", () => {
    account.drop();
    account.set(0, 0);
  });
}

/** Call it after a write that may be large. */
export function countUnsent({ socket }: ServerResponse): void {
  // Without a later `drain` or `close`, the bytes would count for ever.
  if (socket?.writableNeedDrain !== true) return;
  ACCOUNTS.get(socket)?.set(socket.writableLength, socket.writableLength);
}

/** Delays requests with a large declared body until there is memory for it. TCP holds the client back meanwhile. */
export function withBodyAdmission(
  listener: RequestListener,
  reads: ReadAdmission,
): RequestListener {
  return (request, response) => {
    const bytes = Number(request.headers["content-length"] ?? 0);
    if (bytes <= SMALL_READ_BYTES) return listener(request, response);
    const { socket } = request;
    let readBefore = 0;
    const reservation: Reservation = reads.open(clientOf(socket), {
      progress() {
        // A streaming response, such as a watch, outlives its request. No event tells that it has begun.
        if (request.complete && response.headersSent) reservation.release();
        const read = socket.bytesRead - readBefore;
        readBefore += read;
        return read;
      },
      waitsForClient: () => !request.complete,
      cancel: () => socket.destroy(),
    });
    response.once("close", () => reservation.release());
    const admit = async (): Promise<void> =>
      whenAdmitted(() => {
        if (socket.destroyed) return;
        reservation.hold("upload", Math.min(bytes, BODY_BYTES_MAX) * BODY_COPIES);
      });
    // Admission fails only when the client has left.
    admit().then(
      () => listener(request, response),
      () => undefined,
    );
  };
}
