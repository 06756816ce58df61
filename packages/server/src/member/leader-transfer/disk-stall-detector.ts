/**
 * Detects a stalled WAL write. It counts Raft ticks instead of milliseconds, because after a process pause
 * the first tick can run before the completion of a write that finished long ago, which is not a disk stall.
 */
import type { Wal, WalWrite } from "../../wal/wal.ts";

export class DiskStallDetector {
  readonly #wal: Pick<Wal, "inFlight">;
  readonly #ticksMax: number;
  #lastWrite: WalWrite | undefined;
  #ticks = 0;

  /** A write that takes longer than `ticksMax` ticks is considered stalled. */
  constructor(wal: Pick<Wal, "inFlight">, ticksMax: number) {
    this.#wal = wal;
    this.#ticksMax = ticksMax;
  }

  /** Call on every tick. */
  tick(): void {
    const { inFlight } = this.#wal;
    this.#ticks = inFlight === this.#lastWrite ? this.#ticks + 1 : 0;
    this.#lastWrite = inFlight;
  }

  /** The stalled write, if any. */
  get stalledWrite(): WalWrite | undefined {
    const { inFlight } = this.#wal;
    return inFlight === this.#lastWrite && this.#ticks >= this.#ticksMax ? inFlight : undefined;
  }
}
