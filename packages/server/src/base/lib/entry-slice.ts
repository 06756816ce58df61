/**
 * A key immediately followed by its value, within a larger buffer. When a million entries are only copied or
 * hashed, allocating a buffer object for each key and value would cost more than the work itself.
 */
export class EntrySlice {
  // Without `declare`, each field would first be set to undefined, and V8 could not store offsets as integers.
  declare readonly bytes: Buffer;
  /** The offset of the key in `bytes`. */
  declare readonly start: number;
  declare readonly valueStart: number;
  declare readonly end: number;

  constructor(bytes: Buffer, start: number, valueStart: number, end: number) {
    this.bytes = bytes;
    this.start = start;
    this.valueStart = valueStart;
    this.end = end;
  }

  /** Copies key and value. */
  static of(key: Uint8Array, value: Uint8Array): EntrySlice {
    const bytes = Buffer.concat([key, value]);
    return new EntrySlice(bytes, 0, key.length, bytes.length);
  }

  get keyLength(): number {
    return this.valueStart - this.start;
  }

  get valueLength(): number {
    return this.end - this.valueStart;
  }

  /** `key` and `value` allocate a new view on every access. */
  get key(): Uint8Array {
    return this.bytes.subarray(this.start, this.valueStart);
  }

  get value(): Uint8Array {
    return this.bytes.subarray(this.valueStart, this.end);
  }

  /** Copies the key, so that keeping the result does not retain the larger buffer. */
  withoutValue(): EntrySlice {
    const { keyLength } = this;
    return new EntrySlice(Buffer.from(this.key), 0, keyLength, keyLength);
  }

  /** Compares the keys. Returns a negative number, zero or a positive number. */
  compare(other: EntrySlice): number {
    const { bytes: a, start: startA } = this;
    const { bytes: b, start: startB } = other;
    const common = Math.min(this.keyLength, other.keyLength);
    for (let offset = 0; offset < common; offset++) {
      const difference = a[startA + offset]! - b[startB + offset]!;
      if (difference !== 0) return difference;
    }
    return this.keyLength - other.keyLength;
  }

  /** Copies the key and value to `target` at `offset`, and returns the offset after them. */
  copyTo(target: Uint8Array, offset: number): number {
    target.set(this.bytes.subarray(this.start, this.end), offset);
    return offset + this.end - this.start;
  }
}

/** Returns the entry as an `EntrySlice`, copying it if necessary. */
export function toEntrySlice(entry: {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}): EntrySlice {
  return entry instanceof EntrySlice ? entry : EntrySlice.of(entry.key, entry.value);
}

/** Visits the keys and values of all entries in order, with one call for each run that is adjacent in memory. */
export function forEachRun(
  entries: readonly EntrySlice[],
  visit: (bytes: Buffer, start: number, end: number) => void,
): void {
  for (let next = 0; next < entries.length;) {
    const { bytes, start } = entries[next]!;
    let end = start;
    while (
      next < entries.length &&
      entries[next]!.bytes === bytes &&
      entries[next]!.start === end
    ) {
      end = entries[next++]!.end;
    }
    visit(bytes, start, end);
  }
}
