/** A value in DER. */
export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** Throws if a length is indefinite or exceeds the bytes. A handshake cannot wait for the ASN.1 library to load. */
export function split(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const first = bytes.readUInt8(offset + 1);
    const start = offset + 2 + (first < 0x80 ? 0 : first - 0x80);
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(offset + 2, first - 0x80));
    if (end > bytes.length) throw new RangeError("truncated DER");
    elements.push({ tag: bytes[offset]!, content: bytes.subarray(start, end) });
    offset = end;
  }
  return elements;
}
