/** Stores keys in insertion order, each prefix-compressed against the previous key. */
import { VarintReader, writeVarint } from "@kvorum/proto";

/** As in an SSTable block, the key at each restart point is stored in full, so that decoding can start there. */
const RESTART_INTERVAL = 16;
const PAGE_BYTES = 256 * 1024;
/** Two varints of up to 5 bytes each: the shared and unshared key lengths. */
const HEADER_BYTES_MAX = 10;

export class KeyLog {
  length = 0;
  /** Total size of the allocated pages. */
  bytes = 0;
  /** The most recently added key. Overwritten by the next `add`. */
  last: Buffer = Buffer.alloc(0);
  readonly #pages: Buffer[] = [];
  readonly #pageLengths: number[] = [];
  readonly #restartPages: number[] = [];
  readonly #restartOffsets: number[] = [];
  #lastBuffer: Buffer = Buffer.alloc(0);
  /** Decode buffer, large enough for the longest key. */
  #decoded: Buffer = Buffer.alloc(0);

  add(key: Uint8Array): void {
    const isRestart = this.length % RESTART_INTERVAL === 0;
    const maxShared = isRestart ? 0 : Math.min(key.length, this.last.length);
    let shared = 0;
    while (shared < maxShared && key[shared] === this.last[shared]) shared++;
    const unshared = key.subarray(shared);
    const index = this.#ensureCapacity(HEADER_BYTES_MAX + unshared.length);
    const page = this.#pages[index]!;
    const start = this.#pageLengths[index]!;
    if (isRestart) {
      this.#restartPages.push(index);
      this.#restartOffsets.push(start);
    }
    const at = writeVarint(page, writeVarint(page, start, shared), unshared.length);
    page.set(unshared, at);
    this.#pageLengths[index] = at + unshared.length;
    this.length++;
    if (key.length > this.#lastBuffer.length) {
      this.#lastBuffer = Buffer.alloc(2 * key.length);
      this.#decoded = Buffer.alloc(2 * key.length);
    }
    this.#lastBuffer.set(key);
    this.last = this.#lastBuffer.subarray(0, key.length);
  }

  /** The returned bytes are overwritten by the next call. */
  at(position: number): Buffer {
    const restart = Math.floor(position / RESTART_INTERVAL);
    let index = this.#restartPages[restart]!;
    const reader = new VarintReader(this.#pages[index]!, this.#restartOffsets[restart]);
    let length = 0;
    for (let i = restart * RESTART_INTERVAL; i <= position; i++) {
      if (reader.pos === this.#pageLengths[index]) {
        reader.bytes = this.#pages[++index]!;
        reader.pos = 0;
      }
      length = reader.next();
      const end = reader.next() + reader.pos;
      const page = reader.bytes;
      for (let at = reader.pos; at < end; at++) this.#decoded[length++] = page[at]!;
      reader.pos = end;
    }
    return this.#decoded.subarray(0, length);
  }

  #ensureCapacity(bytes: number): number {
    const index = this.#pages.length - 1;
    if (index >= 0 && this.#pageLengths[index]! + bytes <= this.#pages[index]!.length) return index;
    const page = Buffer.allocUnsafeSlow(Math.max(PAGE_BYTES, bytes));
    this.bytes += page.length;
    this.#pageLengths.push(0);
    this.#pages.push(page);
    return this.#pages.length - 1;
  }
}
