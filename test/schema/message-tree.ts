/** Requests as lists of fields, which can hold what no generated type can: duplicates, wrong types and invalid UTF-8. */
import { BinaryWriter, type FieldInfo } from "@kvorum/proto";

/** Integers, booleans and enums are bigints. Strings are bytes. */
export type Value = bigint | Buffer | Tree;

export interface Field {
  readonly info: FieldInfo;
  readonly value: Value;
}

/** Each element of a repeated field is a field of its own, as on the wire. */
export type Tree = readonly Field[];

const LENGTH_DELIMITED = 2;
/** The bytes that would encode U+D800 if UTF-8 allowed it. JSON has an escape for that code unit. */
export const LONE_SURROGATE = Buffer.of(0xed, 0xa0, 0x80);

export function toProtobuf(tree: Tree): Buffer {
  const writer = new BinaryWriter(256);
  const write = (fields: Tree): void => {
    for (const { info, value } of fields) {
      writer.uint32(info.number * 8 + (typeof value === "bigint" ? 0 : LENGTH_DELIMITED));
      if (typeof value === "bigint") writer.bigint(value);
      else if (Buffer.isBuffer(value)) writer.bytes(value);
      else {
        const mark = writer.fork(0);
        write(value);
        writer.join(mark);
      }
    }
  };
  write(tree);
  return writer.finish();
}

export function toJson(tree: Tree): Buffer {
  return Buffer.from(formatMessage(tree), "latin1");
}

function formatMessage(tree: Tree): string {
  const lists = new Set(tree.map(({ info }) => info).filter(({ repeated }) => repeated));
  const members = [
    ...tree
      .filter(({ info }) => !info.repeated)
      .map((field) => `"${field.info.name}":${formatValue(field)}`),
    ...[...lists].map((list) => {
      const elements = tree.filter(({ info }) => info === list);
      return `"${list.name}":[${elements.map(formatValue).join()}]`;
    }),
  ];
  return `{${members.join()}}`;
}

/** Returns one character for each byte. */
function formatValue({ info: { kind }, value }: Field): string {
  if (typeof value === "bigint") {
    if (kind === "bool" && (value === 0n || value === 1n)) return String(value === 1n);
    // The gateway accepts an integer with and without quotes.
    return kind.endsWith("64") && value % 3n === 0n ? `"${value}"` : String(value);
  }
  if (!Buffer.isBuffer(value)) return formatMessage(value);
  if (kind === "bytes") return `"${value.toString("base64")}"`;
  return value.equals(LONE_SURROGATE) ? '"\\ud800"' : JSON.stringify(value.toString("latin1"));
}
