/** Parses IDs in the forms that commands print: hexadecimal in most formats, and decimal in `-w json` and `-w fields`. */
import { type Parsed, parseInt64, parseUint64 } from "@kvorum/proto/go";

/** Accepts only a number that is too long for a hexadecimal ID, so that no text has two meanings. */
export function parseDecimalMemberId(text: string): bigint | undefined {
  return parseUint64(text, 16).error === undefined ? undefined : parseUint64(text, 10).value;
}

/** Whatever etcdctl accepts is hexadecimal. A negative ID is also printed in unsigned form. The error is etcdctl's. */
export function parseAnyLeaseId(text: string): Parsed<bigint> {
  const hex = parseInt64(text, 16);
  const id = hex.value ?? parseInt64(text, 10).value ?? parseUint64(text, 16).value;
  return id === undefined ? hex : { value: BigInt.asIntN(64, id) };
}
