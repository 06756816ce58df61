/** Keys and values are bytes. A string stands for its UTF-8 encoding. */
export type Bytes = string | Uint8Array;

export function toBytes(bytes: Bytes): Uint8Array {
  return typeof bytes === "string" ? Buffer.from(bytes) : bytes;
}

/** Decodes a key or value as UTF-8. Returns "" for undefined. */
export function toText(bytes: Uint8Array | undefined): string {
  return toBuffer(bytes ?? new Uint8Array()).toString();
}

/** Returns a Buffer view of the same memory, without copying. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
