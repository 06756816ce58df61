import { isBytes } from "../realm.ts";

/** Keys and values are bytes. A string stands for its UTF-8 encoding. */
export type Bytes = string | Uint8Array;

export function toBytes(bytes: Bytes): Uint8Array {
  if (typeof bytes === "string") return Buffer.from(bytes);
  if (isBytes(bytes)) return bytes;
  // JavaScript callers get no type errors, and anything else would be stored as garbage.
  throw new TypeError(
    `a key or value must be a string or a Uint8Array, got ${typeof bytes}; convert it with String or JSON.stringify`,
  );
}

/**
 * Concatenates `parts` into memory of its own, for bytes that outlive a request. `Buffer.from`, `Buffer.concat` and
 * `Buffer.allocUnsafe` cut small results from a shared pool, and each would keep a slab of 64 KiB alive.
 */
export function unpooled(...parts: readonly Bytes[]): Buffer {
  const views = parts.map(toBytes);
  const result = Buffer.allocUnsafeSlow(views.reduce((sum, view) => sum + view.length, 0));
  let offset = 0;
  for (const view of views) {
    result.set(view, offset);
    offset += view.length;
  }
  return result;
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
