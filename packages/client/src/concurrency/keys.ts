import { type Bytes, toBuffer, toBytes, unpooled } from "@kvorum/proto";

export function joinKey(...parts: readonly Bytes[]): Uint8Array {
  return unpooled(...parts);
}

/** Converts a key to a latin1 string, for use in a `Map` or a `Set`. */
export function keyToString(key: Bytes): string {
  return toBuffer(toBytes(key)).toString("latin1");
}
