/** Formats protobuf messages as text without their schema, which is enough to compare them and to read IDs. */

interface Cursor {
  readonly bytes: Buffer;
  offset: number;
}

const MAX_SHIFT = 63n;

function readVarint(cursor: Cursor): bigint {
  let value = 0n;
  for (let shift = 0n; shift <= MAX_SHIFT; shift += 7n) {
    const byte = cursor.bytes[cursor.offset++];
    if (byte === undefined) throw new Error("truncated varint");
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  throw new Error("varint is too long");
}

function formatField(cursor: Cursor): string {
  const tag = Number(readVarint(cursor));
  const [number, type] = [tag >>> 3, tag & 7];
  if (number === 0) throw new Error("field 0");
  if (type === 0) return `${number}: ${readVarint(cursor)}`;
  if (type !== 2) throw new Error(`wire type ${type}`);
  const length = Number(readVarint(cursor));
  const end = cursor.offset + length;
  if (end > cursor.bytes.length) throw new Error("truncated field");
  const value = cursor.bytes.subarray(cursor.offset, end);
  cursor.offset = end;
  return `${number}: ${formatBytes(value)}`;
}

function formatMessage(bytes: Buffer): string {
  const cursor: Cursor = { bytes, offset: 0 };
  const fields: string[] = [];
  while (cursor.offset < bytes.length) fields.push(formatField(cursor));
  return fields.join(" ");
}

function formatBytes(bytes: Buffer): string {
  const text = bytes.toString("latin1");
  if (/^[\x20-\x7e]*$/.test(text)) return JSON.stringify(text);
  try {
    return `{${formatMessage(bytes)}}`;
  } catch {
    return `0x${bytes.toString("hex")}`;
  }
}

/** Formats a message's fields by number. Bytes that are not a valid message are printed in hexadecimal. */
export function formatProto(bytes: Buffer): string {
  try {
    return formatMessage(bytes);
  } catch {
    return `0x${bytes.toString("hex")}`;
  }
}
