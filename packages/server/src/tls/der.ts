/** The parts of DER (ITU-T X.690) needed to write certificates and to read revocation lists. */

export const Tag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  Null: 0x05,
  ObjectId: 0x06,
  Utf8String: 0x0c,
  UtcTime: 0x17,
  GeneralizedTime: 0x18,
  Sequence: 0x30,
  Set: 0x31,
} as const;

/** Returns the context-specific tag `[number]`: primitive, or constructed if `isConstructed`. */
export function contextTag(number: number, isConstructed: boolean): number {
  return (isConstructed ? 0xa0 : 0x80) | number;
}

function encodeLength(length: number): number[] {
  if (length < 0x80) return [length];
  const bytes: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) bytes.unshift(rest & 0xff);
  return [0x80 | bytes.length, ...bytes];
}

export function encode(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, ...encodeLength(content.length)]), content]);
}

export function encodeSequence(...parts: readonly Uint8Array[]): Buffer {
  return encode(Tag.Sequence, ...parts);
}

/** Encodes an object identifier given in dotted form. */
export function encodeObjectId(dotted: string): Buffer {
  const [first = 0, second = 0, ...others] = dotted.split(".").map(Number);
  const bytes = [first * 40 + second, ...others].flatMap((arc) => {
    const digits = [arc & 0x7f];
    for (let rest = arc >>> 7; rest > 0; rest >>>= 7) digits.unshift(0x80 | (rest & 0x7f));
    return digits;
  });
  return encode(Tag.ObjectId, Buffer.from(bytes));
}

/** Encodes a positive integer given as big-endian bytes. */
export function encodeInteger(bytes: Uint8Array): Buffer {
  const start = bytes.findIndex((byte) => byte !== 0);
  const digits = start < 0 ? Buffer.alloc(1) : bytes.subarray(start);
  return encode(Tag.Integer, Buffer.alloc((digits[0] ?? 0) >> 7), digits);
}

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
  /** The offset of the next element. */
  readonly end: number;
}

/** Reads the element at offset `start`. Throws `RangeError` if it is truncated. */
export function readElement(bytes: Buffer, start: number): Element {
  const tag = bytes.readUInt8(start);
  const lengthByte = bytes.readUInt8(start + 1);
  const lengthSize = lengthByte < 0x80 ? 0 : lengthByte & 0x7f;
  // Four length bytes are enough for any file here. DER does not allow an indefinite length (0x80).
  if (lengthByte === 0x80 || lengthSize > 4) throw new RangeError(`length of ${lengthSize} bytes`);
  const length = lengthSize === 0 ? lengthByte : bytes.readUIntBE(start + 2, lengthSize);
  const contentStart = start + 2 + lengthSize;
  const end = contentStart + length;
  if (end > bytes.length) throw new RangeError("element extends past the end of its container");
  return { tag, content: bytes.subarray(contentStart, end), end };
}

/** Parses `bytes` as a sequence of elements. Throws `RangeError`. */
export function readElements(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let offset = 0; offset < bytes.length; ) {
    const element = readElement(bytes, offset);
    elements.push(element);
    offset = element.end;
  }
  return elements;
}
