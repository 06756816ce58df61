/** Stores keys in insertion order, each prefix-compressed against the previous key. */
import { VarintReader, writeVarint } from "@kvorum/proto";

/** As in an SSTable block, the key at each restart point is stored in full, so that decoding can start there. */
const GROUP_KEYS = 16;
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
  readonly #groupPages: number[] = [];
  readonly #groupOffsets: number[] = [];
  #lastBuffer: Buffer = Buffer.alloc(0);
  /** Decode buffer, large enough for the longest key. */
  #decoded: Buffer = Buffer.alloc(0);

  add(key: Uint8Array): void {
    const startsGroup = this.length % GROUP_KEYS === 0;
    const sharedMax = startsGroup ? 0 : Math.min(key.length, this.last.length);
    let shared = 0;
    while (shared < sharedMax && key[shared] === this.last[shared]) shared++;
    const rest = key.subarray(shared);
    const index = this.#ensureCapacity(HEADER_BYTES_MAX + rest.length);
    const page = this.#pages[index]!;
    const start = this.#pageLengths[index]!;
    if (startsGroup) {
      this.#groupPages.push(index);
      this.#groupOffsets.push(start);
    }
    const at = writeVarint(page, writeVarint(page, start, shared), rest.length);
    page.set(rest, at);
    this.#pageLengths[index] = at + rest.length;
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
    const group = Math.floor(position / GROUP_KEYS);
    let index = this.#groupPages[group]!;
    const reader = new VarintReader(this.#pages[index]!, this.#groupOffsets[group]);
    let length = 0;
    for (let i = group * GROUP_KEYS; i <= position; i++) {
      if (reader.at === this.#pageLengths[index]) {
        reader.bytes = this.#pages[++index]!;
        reader.at = 0;
      }
      length = reader.next();
      const end = reader.next() + reader.at;
      const page = reader.bytes;
      for (let at = reader.at; at < end; at++) this.#decoded[length++] = page[at]!;
      reader.at = end;
    }
    return this.#decoded.subarray(0, length);
  }

  #ensureCapacity(bytes: number): number {
    const index = this.#pages.length - 1;
    if (index >= 0 && this.#pageLengths[index]! + bytes <= this.#pages[index]!.length) return index;
    const page = Buffer.allocUnsafeSlow(Math.max(PAGE_BYTES, bytes));
    this.bytes += page.length;
    this.#pageLengths.push(0);
    return this.#pages.push(page) - 1;
  }
}
