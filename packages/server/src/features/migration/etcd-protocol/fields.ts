/** Reads and writes protobuf without a schema, for envelopes and for entries whose type is not yet known. */
import { BinaryWriter, DecodeError, isBytes, readFields, type WireFields } from "@kvorum/proto";
import { EMPTY_BYTES } from "../../../consensus/raft/messages.ts";

const VARINT = 0;
const LENGTH_DELIMITED = 2;

/** A message's varint and length-delimited fields by number, each with all of its occurrences. */
export class Fields {
  readonly #values: WireFields;

  /** Throws `DecodeError`. Byte fields alias `bytes`. */
  constructor(bytes: Uint8Array) {
    this.#values = readFields(bytes, "skip");
  }

  has(field: number): boolean {
    return (
      this.#values.get(field)?.some((value) => typeof value === "bigint" || isBytes(value)) === true
    );
  }

  ids(field: number): bigint[] {
    const varints = this.#values.get(field)?.filter((value) => typeof value === "bigint") ?? [];
    return varints.map((value) => BigInt.asUintN(64, value));
  }

  id(field: number): bigint {
    const value = this.#values.get(field)?.findLast((each) => typeof each === "bigint");
    return BigInt.asUintN(64, value ?? 0n);
  }

  number(field: number): number {
    const value = Number(this.id(field));
    if (!Number.isSafeInteger(value)) throw new DecodeError(`field ${field} is out of range`);
    return value;
  }

  choice<T>(field: number, names: readonly T[]): T {
    const name = names[this.number(field)];
    if (name === undefined) throw new DecodeError(`field ${field} has an unknown value`);
    return name;
  }

  list(field: number): Uint8Array[] {
    return this.#values.get(field)?.filter((value) => Buffer.isBuffer(value)) ?? [];
  }

  bytes(field: number): Uint8Array {
    return this.list(field).at(-1) ?? EMPTY_BYTES;
  }

  text(field: number): string {
    return Buffer.from(this.bytes(field)).toString();
  }
}

type Value = bigint | number | Uint8Array | readonly FieldValue[];
/** A list of fields is a nested message. An undefined value is omitted. */
export type FieldValue = readonly [field: number, value: Value | undefined];

const writer = new BinaryWriter();

function writeFields(fields: readonly FieldValue[]): void {
  for (const [field, value] of fields) {
    if (value === undefined) continue;
    writer.uint32(field * 8 + (typeof value === "object" ? LENGTH_DELIMITED : VARINT));
    if (typeof value === "bigint") writer.bigint(value);
    else if (typeof value === "number") writer.uint64Number(value);
    else if (isBytes(value)) writer.bytes(value);
    else {
      const mark = writer.fork(256);
      writeFields(value);
      writer.join(mark);
    }
  }
}

export function encodeFields(fields: readonly FieldValue[]): Buffer {
  writer.reset();
  writeFields(fields);
  return writer.finish();
}
