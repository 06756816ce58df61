/** Reads protobuf messages without a schema. */
import { BinaryReader, DecodeError } from "./reader.ts";

/** A varint as an int64, a length-delimited value, or the bytes of a fixed-width number. */
export type WireValue = bigint | Buffer | { readonly fixed: Buffer };
/** The occurrences of each field, by number. */
export type WireFields = ReadonlyMap<number, readonly WireValue[]>;

const [VARINT, FIXED_64, LENGTH_DELIMITED, FIXED_32] = [0, 1, 2, 5];

/**
 * Throws `DecodeError`. Length-delimited values alias `message`. Groups are obsolete, so a caller that only guesses that it has a
 * message should reject them.
 */
export function readFields(message: Uint8Array, groups: "reject" | "skip" = "reject"): WireFields {
  const fields = new Map<number, WireValue[]>();
  const reader = new BinaryReader(message);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const wireType = tag & 7;
    const values = fields.get(tag >>> 3) ?? [];
    if (wireType === VARINT) values.push(reader.int64());
    else if (wireType === LENGTH_DELIMITED) values.push(reader.bytes() as Buffer);
    else if (wireType === FIXED_64 || wireType === FIXED_32) {
      const start = reader.pos;
      reader.skip(tag);
      values.push({ fixed: Buffer.from(message.subarray(start, reader.pos)) });
    } else if (groups === "skip") reader.skip(tag);
    else throw new DecodeError(`unsupported wire type ${wireType}`);
    if (values.length > 0) fields.set(tag >>> 3, values);
  }
  return fields;
}
