import { type Bytes, toBytes } from "@kvorum/proto";

/** A key made of parts. */
export function joinedKey(...parts: readonly Bytes[]): Uint8Array {
  return Buffer.concat(parts.map(toBytes));
}
