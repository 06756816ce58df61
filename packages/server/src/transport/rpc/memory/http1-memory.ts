/**
 * Applies the HTTP/2 memory budgets to HTTP/1: request bodies go through admission, and unsent responses are
 * accounted for.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { runWithAdmission } from "../../../base/memory/read-memory.ts";
import { getClient } from "../client.ts";
import { isWebSocketHandshake } from "../http1-upgrade.ts";
import type { MemoryAccount, BufferBudget } from "./buffer-budget.ts";
import { type ReadAdmission, type Reservation, SMALL_READ_BYTES } from "./read-admission.ts";
import type { OnRejection } from "../rejections.ts";

/** A body is held in memory three times: as bytes, as a string, and decoded. */
const BODY_COPIES = 3;
/**
 * Caps the reservation. A larger body is usually rejected before it is fully read, and must not monopolize the lane.
 */
const BODY_BYTES_MAX = 4 * 1024 * 1024;

/** The memory that a connection retains: responses, and incomplete headers, WebSocket messages and JSON requests. */
interface Charges {
  unsent: number;
  head: number;
  frames: number;
  json: number;
}

const ACCOUNTS = new WeakMap<Duplex, Charges & { readonly account: MemoryAccount }>();

function charge(socket: Duplex, kind: keyof Charges, bytes: number): void {
  const charges = ACCOUNTS.get(socket);
  if (charges === undefined) return;
  charges[kind] = bytes;
  const { account, unsent, head, frames, json } = charges;
  account.set(unsent + head + frames + json, unsent);
}

/**
 * Registers the socket with the memory budget. Under memory pressure, the budget closes the socket to free the bytes
 * that `trackUnsentBytes` and `trackRequestBytes` reported.
 */
export function openAccount(socket: Duplex, budget: BufferBudget, onRejection?: OnRejection): void {
  const close = (): void => {
    if (!socket.destroyed) onRejection?.("unread_response", getClient(socket).address);
    socket.destroy();
    ACCOUNTS.delete(socket);
    account.set(0, 0);
  };
  const account = budget.open({ shed: close, close });
  ACCOUNTS.set(socket, { account, unsent: 0, head: 0, frames: 0, json: 0 });
  socket.on("drain", () => charge(socket, "unsent", 0));
  socket.once("close", () => {
    ACCOUNTS.delete(socket);
    account.drop();
    account.set(0, 0);
  });
}

/**
 * Charges the response's unsent bytes, and those queued behind them, to the memory budget. Call it after any write that
 * may be large, and again when a write to an unfinished response completes.
 */
export function trackUnsentBytes(
  response: Pick<ServerResponse, "writableLength" | "writableNeedDrain"> & {
    readonly socket: Duplex | null;
  },
  queuedBytes = 0,
): void {
  const { socket } = response;
  if (socket === null) return;
  // Node.js collects a response's chunks until the next tick, so its socket does not show them yet.
  const bytes = Math.max(response.writableLength, socket.writableLength);
  const isBlocked = bytes > 0 && (response.writableNeedDrain || socket.writableNeedDrain);
  charge(socket, "unsent", isBlocked ? bytes + queuedBytes : 0);
}

/** Sets the memory that a request of unknown length retains, which `withBodyAdmission` cannot reserve in advance. */
export function trackRequestBytes(socket: Duplex, kind: "frames" | "json", bytes: number): void {
  charge(socket, kind, bytes);
}

/**
 * Delays a request with a large Content-Length until memory is available. TCP backpressure holds the client
 * in the meantime.
 */
export function withBodyAdmission(
  listener: RequestListener,
  reads: ReadAdmission,
): RequestListener {
  return (request, response) => {
    const bytes = Number(request.headers["content-length"] ?? 0);
    if (bytes <= SMALL_READ_BYTES) return listener(request, response);
    const { socket } = request;
    let readBefore = 0;
    const reservation: Reservation = reads.open(getClient(socket), {
      progress() {
        // A streaming response, such as a watch, outlives its request. No event signals its start, so poll for it here.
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
      runWithAdmission(() => {
        if (socket.destroyed) return;
        reservation.reserveUntilEnd("upload", Math.min(bytes, BODY_BYTES_MAX) * BODY_COPIES);
      });
    // Admission fails only if the client has disconnected.
    admit().then(
      () => listener(request, response),
      () => undefined,
    );
  };
}

/** The bytes that a connection has received since its latest request was complete. */
const HEADS = new WeakMap<Duplex, { bytes: number; latest?: IncomingMessage }>();

/**
 * Charges request lines and headers to the memory budget, which a server must do if it accepts long ones. It slows down
 * each request, because Node stops parsing natively once a socket has a `data` listener.
 */
export function trackHeadBytes(socket: Duplex): void {
  HEADS.set(socket, { bytes: 0 });
  socket.prependListener("data", ({ length }: Buffer) => {
    const head = HEADS.get(socket)!;
    if (head.latest && (!head.latest.complete || isWebSocketHandshake(head.latest))) return;
    head.bytes += length;
    charge(socket, "head", head.bytes);
  });
}

/** Returns the tracked bytes of a request's head, which its connection is no longer charged for. */
function takeHeadBytes(request: IncomingMessage): number {
  const head = HEADS.get(request.socket);
  if (head === undefined) return 0;
  HEADS.set(request.socket, { bytes: 0, latest: request });
  charge(request.socket, "head", 0);
  return head.bytes;
}

/** The measured heap of a waiting request, such as a v2 watch. One that arrives over HTTP/2 has a connection of its own. */
const OPEN_REQUEST_BYTES = 16 * 1024;
const OPEN_FORWARDED_REQUEST_BYTES = 32 * 1024;

/** Charges a request to its client's account for as long as it is open. */
export function chargeRequest(request: IncomingMessage, response: ServerResponse): void {
  const { socket } = request;
  const headBytes = takeHeadBytes(request);
  const { account } = getClient(socket);
  if (account === undefined) return;
  const bytes = socket instanceof Socket ? OPEN_REQUEST_BYTES : OPEN_FORWARDED_REQUEST_BYTES;
  const charge = account.charge(bytes + headBytes * BODY_COPIES, () => {
    account.release(charge);
    response.destroy();
  });
  response.once("close", () => account.release(charge));
}
