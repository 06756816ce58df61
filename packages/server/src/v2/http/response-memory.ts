import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { ReadMemory } from "../../lib/read-memory.ts";
import { getClient } from "../../rpc/client.ts";
import {
  type Delivery,
  type ReadAdmission,
  type Reservation,
  SMALL_READ_BYTES,
} from "../../rpc/read-admission.ts";
import { TreeError } from "../tree-error.ts";

/** The memory reserved for one response. It is released when the response completes or the client disconnects. */
export class ResponseMemory implements ReadMemory {
  readonly #reads: ReadAdmission;
  readonly #socket: Socket;
  readonly #delivery: Delivery;
  #reservation: Reservation | undefined;
  /** The number of bytes that the result retains. */
  bytes = 0;

  constructor(reads: ReadAdmission, response: ServerResponse, delivery: Delivery) {
    this.#reads = reads;
    this.#socket = response.req.socket;
    this.#delivery = delivery;
    response.once("close", () => this.#reservation?.release());
  }

  get readBytesMax(): number {
    return this.#reads.readBytesMax;
  }

  reserve(bytes: number, certainBytes = 0): void {
    this.bytes = certainBytes;
    if (bytes <= SMALL_READ_BYTES) return;
    if (this.#socket.destroyed) throw new TreeError(300, "the client has closed the connection");
    this.#reservation ??= this.#reads.open(getClient(this.#socket), this.#delivery);
    this.#reservation.reserve(bytes, certainBytes);
  }

  /** Call before writing the response. */
  sending(): void {
    if (!this.#socket.destroyed) this.#reservation?.markSending(this.bytes);
  }
}
