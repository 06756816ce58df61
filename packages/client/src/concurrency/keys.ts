import { type Bytes, toBuffer, toBytes } from "@kvorum/proto";

export function joinKey(...parts: readonly Bytes[]): Uint8Array {
  return Buffer.concat(parts.map(toBytes));
}

/** Converts a key to a latin1 string, for use in a `Map` or a `Set`. */
export function keyToString(key: Bytes): string {
  return toBuffer(toBytes(key)).toString("latin1");
}
