import { fail } from "../../../base/lib/assert.ts";

/**
 * A sliding window over the in-flight MsgApps to one follower, recording each message's last index and
 * payload bytes. It has a hard limit on the count and a soft limit on bytes: the message that crosses the
 * byte limit is still admitted. `resize` raises both limits for a follower that keeps up with them.
 *
 * The two parallel ring buffers start small and double as needed, because most followers never have
 * more than a few messages in flight.
 */
export class Inflights {
  readonly #countMax: number;
  readonly #bytesMax: number;
  #indexes: number[] = [];
  #sizes: number[] = [];
  #start = 0;
  #count = 0;
  #bytes = 0;
  /** `resize` has raised the limits by these amounts. */
  readonly #extra = { count: 0, bytes: 0 };
  /** The follower has acknowledged these amounts since the last `resize`. */
  readonly #recent = { count: 0, bytes: 0 };
  #ackedBytes = 0;

  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#count;
  }

  /** Payload bytes in flight. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Payload bytes that have ever been acknowledged. */
  get ackedBytes(): number {
    return this.#ackedBytes;
  }

  isFull(): boolean {
    const extra = this.#extra;
    return (
      this.#count >= this.#countMax + extra.count || this.#bytes >= this.#bytesMax + extra.bytes
    );
  }

  /**
   * Multiplies the window's earlier growth by `decay` and, if it `mayGrow`, adds what has been acknowledged since the last
   * call. The window stays within `growthMax` times its initial size.
   */
  resize(decay: number, growthMax: number, mayGrow: boolean): void {
    const [extra, recent] = [this.#extra, this.#recent];
    extra.count = Math.min(
      (growthMax - 1) * this.#countMax,
      Math.floor(extra.count * decay) + (mayGrow ? recent.count : 0),
    );
    extra.bytes = Math.min(
      (growthMax - 1) * this.#bytesMax,
      Math.floor(extra.bytes * decay) + (mayGrow ? recent.bytes : 0),
    );
    recent.count = 0;
    recent.bytes = 0;
  }

  /** Records a sent message. The window must not be full, and indexes must increase. */
  add(index: number, bytes: number): void {
    if (this.isFull()) {
      fail(`cannot add into a full inflights [count(${this.#count}), bytes(${this.#bytes})]`);
    }
    if (this.#count === this.#indexes.length) this.#grow();
    const slot = (this.#start + this.#count) % this.#indexes.length;
    this.#indexes[slot] = index;
    this.#sizes[slot] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees all messages that end at or before `index`: the follower has acknowledged them. */
  freeTo(index: number): void {
    const capacity = this.#indexes.length;
    while (this.#count > 0 && this.#indexes[this.#start]! <= index) {
      const bytes = this.#sizes[this.#start]!;
      this.#bytes -= bytes;
      this.#ackedBytes += bytes;
      this.#recent.bytes += bytes;
      this.#recent.count++;
      this.#count--;
      this.#start = this.#start + 1 === capacity ? 0 : this.#start + 1;
    }
  }

  reset(): void {
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }

  #grow(): void {
    const capacity = Math.max(1, this.#indexes.length * 2);
    this.#indexes = this.#copyInOrder(this.#indexes, capacity);
    this.#sizes = this.#copyInOrder(this.#sizes, capacity);
    this.#start = 0;
  }

  #copyInOrder(ring: readonly number[], capacity: number): number[] {
    const unrolled = new Array<number>(capacity).fill(0);
    for (let i = 0; i < this.#count; i++) {
      unrolled[i] = ring[(this.#start + i) % ring.length]!;
    }
    return unrolled;
  }
}
