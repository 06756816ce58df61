/** Keys in the order of their arrival, each stored without the start that it shares with the previous one. */

/** Every group starts with a whole key, so that it can be decoded alone. */
const GROUP_KEYS = 16;
const PAGE_BYTES = 256 * 1024;
/** Two lengths of up to 5 bytes each. */
const HEADER_BYTES_MAX = 10;

export class KeyLog {
  length = 0;
  /** The memory in use. */
  bytes = 0;
  /** Overwritten by the next `add`. */
  last: Buffer = Buffer.alloc(0);
  readonly #pages: Buffer[] = [];
  readonly #pageLengths: number[] = [];
  readonly #groupPages: number[] = [];
  readonly #groupOffsets: number[] = [];
  #lastSpace: Buffer = Buffer.alloc(0);
  /** As long as the longest key. */
  #decoded: Buffer = Buffer.alloc(0);

  add(key: Uint8Array): void {
    const startsGroup = this.length % GROUP_KEYS === 0;
    const sharedMax = startsGroup ? 0 : Math.min(key.length, this.last.length);
    let shared = 0;
    while (shared < sharedMax && key[shared] === this.last[shared]) shared++;
    const rest = key.subarray(shared);
    const index = this.#pageWithRoom(HEADER_BYTES_MAX + rest.length);
    const page = this.#pages[index]!;
    const start = this.#pageLengths[index]!;
    if (startsGroup) {
      this.#groupPages.push(index);
      this.#groupOffsets.push(start);
    }
    const at = writeLength(page, writeLength(page, start, shared), rest.length);
    page.set(rest, at);
    this.#pageLengths[index] = at + rest.length;
    this.length++;
    if (key.length > this.#lastSpace.length) {
      this.#lastSpace = Buffer.alloc(2 * key.length);
      this.#decoded = Buffer.alloc(2 * key.length);
    }
    this.#lastSpace.set(key);
    this.last = this.#lastSpace.subarray(0, key.length);
  }

  /** The key at a position. Its bytes are overwritten by the next call. */
  at(position: number): Buffer {
    const group = Math.floor(position / GROUP_KEYS);
    let index = this.#groupPages[group]!;
    let at = this.#groupOffsets[group]!;
    const readLength = (page: Buffer): number => {
      let length = 0;
      for (let shift = 0; ; shift += 7) {
        const byte = page[at++]!;
        length |= (byte & 0x7f) << shift;
        if (byte < 0x80) return length;
      }
    };
    let length = 0;
    for (let i = group * GROUP_KEYS; i <= position; i++) {
      if (at === this.#pageLengths[index]) [index, at] = [index + 1, 0];
      const page = this.#pages[index]!;
      length = readLength(page);
      const end = readLength(page) + at;
      while (at < end) this.#decoded[length++] = page[at++]!;
    }
    return this.#decoded.subarray(0, length);
  }

  #pageWithRoom(bytes: number): number {
    const index = this.#pages.length - 1;
    if (index >= 0 && this.#pageLengths[index]! + bytes <= this.#pages[index]!.length) return index;
    const page = Buffer.allocUnsafeSlow(Math.max(PAGE_BYTES, bytes));
    this.bytes += page.length;
    this.#pageLengths.push(0);
    return this.#pages.push(page) - 1;
  }
}

/** Writes seven bits in each byte, and returns the offset after them. */
function writeLength(page: Buffer, offset: number, length: number): number {
  let [at, rest] = [offset, length];
  for (; rest >= 0x80; rest >>>= 7) page[at++] = (rest & 0x7f) | 0x80;
  page[at] = rest;
  return at + 1;
}
