/**
 * Acknowledges the PING with which grpc-go estimates the bandwidth-delay product. The client sends the next one with the
 * first data after each acknowledgment, which would cost a read and a write for every small response. The estimate
 * matters only when responses fill the client's window, so the acknowledgment waits until they come near that.
 */
import type { Clock, Timer } from "../../../base/env/env.ts";
import { encodePing, Flag } from "./frames.ts";
import type { Sender } from "./sender.ts";
import type { SocketWriter } from "./socket-writer.ts";

const PAYLOAD = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);
const ACK = encodePing(PAYLOAD, Flag.ACK);
/** grpc-go raises its initial window of 64 KiB once it receives two thirds of that within one probe. */
export const PROBE_DATA_BYTES: number = 32 * 1024;
export const PROBE_DELAY_MS = 1000;

export function isBandwidthProbe(payload: Uint8Array): boolean {
  return PAYLOAD.equals(payload);
}

export class BandwidthProbe {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #writer: Pick<SocketWriter, "reply" | "sendControl">;
  readonly #sender: Pick<Sender, "dataBytes">;
  #acknowledgedAtBytes = 0;
  /** Runs while a probe is unacknowledged. */
  #timer: Timer | undefined = undefined;

  constructor(
    clock: Pick<Clock, "setTimer">,
    writer: Pick<SocketWriter, "reply" | "sendControl">,
    sender: Pick<Sender, "dataBytes">,
  ) {
    this.#clock = clock;
    this.#writer = writer;
    this.#sender = sender;
  }

  /** grpc-go has one probe at a time. Further ones are acknowledged like any other PING. */
  onPing(): void {
    if (this.#timer !== undefined) return this.#writer.reply(ACK);
    this.#timer = this.#clock.setTimer(PROBE_DELAY_MS, () => this.#acknowledge());
    this.acknowledgeIfDue();
  }

  /** Call before each flush. */
  acknowledgeIfDue(): void {
    if (this.#timer === undefined) return;
    if (this.#sender.dataBytes - this.#acknowledgedAtBytes >= PROBE_DATA_BYTES) this.#acknowledge();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #acknowledge(): void {
    this.stop();
    this.#acknowledgedAtBytes = this.#sender.dataBytes;
    this.#writer.sendControl(ACK);
  }
}
