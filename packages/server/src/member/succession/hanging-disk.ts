/**
 * Detects a stalled WAL write. It counts Raft ticks instead of milliseconds, because after a process pause
 * the first tick can run before the completion of a write that finished long ago, which is not a disk stall.
 */
import type { Wal, WalWrite } from "../../wal/wal.ts";

export class HangingDisk {
  readonly #wal: Pick<Wal, "underWay">;
  readonly #ticksMax: number;
  #seen: WalWrite | undefined;
  #ticks = 0;

  /** A write that takes longer than `ticksMax` ticks is considered stalled. */
  constructor(wal: Pick<Wal, "underWay">, ticksMax: number) {
    this.#wal = wal;
    this.#ticksMax = ticksMax;
  }

  /** Call on every tick. */
  tick(): void {
    const { underWay } = this.#wal;
    this.#ticks = underWay === this.#seen ? this.#ticks + 1 : 0;
    this.#seen = underWay;
  }

  /** The stalled write, if any. */
  get write(): WalWrite | undefined {
    const { underWay } = this.#wal;
    return underWay === this.#seen && this.#ticks >= this.#ticksMax ? underWay : undefined;
  }
}
