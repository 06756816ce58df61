import { unpooled } from "@kvorum/proto";

const ENTRIES_MAX = 8;

interface Entry<T> {
  readonly encoded: Buffer;
  readonly decoded: T;
}

export function equalsRange(encoded: Buffer, bytes: Buffer, start: number, end: number): boolean {
  if (encoded.length !== end - start) return false;
  for (let index = 0; index < encoded.length; index++) {
    if (encoded[index] !== bytes[start + index]) return false;
  }
  return true;
}

/** Maps a few short byte sequences to their decoded values. A new entry replaces the oldest one. */
export class DecodeCache<T> {
  readonly #entryBytesMax: number;
  #entries: Entry<T>[] = [];
  #nextSlot = 0;

  constructor(entryBytesMax: number) {
    this.#entryBytesMax = entryBytesMax;
  }

  get(bytes: Buffer, start: number, end: number): T | undefined {
    for (let index = 0; index < this.#entries.length; index++) {
      const { encoded, decoded } = this.#entries[index]!;
      if (equalsRange(encoded, bytes, start, end)) return decoded;
    }
    return undefined;
  }

  add(bytes: Buffer, start: number, end: number, decoded: T): void {
    if (end - start > this.#entryBytesMax) return;
    this.#entries[this.#nextSlot] = { encoded: unpooled(bytes.subarray(start, end)), decoded };
    this.#nextSlot = (this.#nextSlot + 1) % ENTRIES_MAX;
  }

  clear(): void {
    if (this.#entries.length > 0) this.#entries = [];
    this.#nextSlot = 0;
  }
}
