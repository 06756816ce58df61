/** Decodes header blocks (RFC 7541). Each direction of a connection needs its own decoder. */
import { RingBuffer } from "../../../../base/lib/ring-buffer.ts";
import { ConnectionError, Http2Code } from "../error-codes.ts";
import { DecodeCache } from "./decode-cache.ts";
import { FieldKind, HeaderField } from "./header-field.ts";
import { STATIC_LENGTH, STATIC_TABLE } from "./static-table.ts";
import { decodeHuffman } from "./huffman.ts";

/** Receives the decoded fields; it may throw to end the connection. */
export interface FieldSink {
  add(field: HeaderField): void;
  /** Precedes `add` for a literal that does not enter the table. Its encoded value is at `[start, end)`. */
  onLiteral?(field: HeaderField, start: number, end: number): void;
}

/** No valid length or index is larger. */
const INTEGER_MAX = 0x1fff_ffff;
const CACHED_PATH_BYTES_MAX = 64;

function compressionError(message: string): ConnectionError {
  return new ConnectionError(Http2Code.COMPRESSION_ERROR, message);
}

export class HpackDecoder {
  readonly #table: DynamicTable;
  /** The limit set by our SETTINGS_HEADER_TABLE_SIZE. */
  readonly #tableBytesMax: number;
  readonly #paths = new DecodeCache<HeaderField>(CACHED_PATH_BYTES_MAX);
  #bytes: Buffer = Buffer.alloc(0);
  #offset = 0;
  #end = 0;
  #lastStringOffset = 0;

  constructor(tableBytesMax: number) {
    this.#tableBytesMax = tableBytesMax;
    this.#table = new DynamicTable(tableBytesMax);
  }

  /** Changes whenever a block has changed the dynamic table. */
  get version(): number {
    return this.#table.version;
  }

  /** Decodes the block in `bytes[start, end)`. Throws `ConnectionError`; the decoder must not be used afterwards. */
  decode(bytes: Buffer, start: number, end: number, sink: FieldSink): void {
    this.#bytes = bytes;
    this.#offset = start;
    this.#end = end;
    this.#readTableSizeUpdates();
    while (this.#offset < this.#end) sink.add(this.#readField(sink));
  }

  /** Dynamic table size updates are allowed only at the start of a block. */
  #readTableSizeUpdates(): void {
    while (this.#offset < this.#end && (this.#bytes[this.#offset]! & 0xe0) === 0x20) {
      const size = this.#readInteger(5);
      if (size > this.#tableBytesMax) {
        throw compressionError(`table size ${size} is over the limit`);
      }
      this.#table.resize(size);
    }
  }

  #readField(sink: FieldSink): HeaderField {
    const first = this.#bytes[this.#offset]!;
    if ((first & 0x80) !== 0) return this.#lookUpEntry(this.#readInteger(7));
    if ((first & 0x40) !== 0) {
      const field = this.#readLiteral(this.#readInteger(6), "indexed");
      this.#table.add(field);
      return field;
    }
    if ((first & 0x20) !== 0) throw compressionError("table size update in the middle of a block");
    const field = this.#readLiteral(this.#readInteger(4), "unindexed");
    sink.onLiteral?.(field, this.#lastStringOffset, this.#offset);
    return field;
  }

  #readLiteral(nameIndex: number, kind: "indexed" | "unindexed"): HeaderField {
    if (nameIndex === 0) return new HeaderField(this.#readString(), this.#readString());
    const named = this.#lookUpEntry(nameIndex);
    if (named.kind === FieldKind.Path && kind === "unindexed") return this.#readPath(named);
    return named.withValue(this.#readString());
  }

  /** nghttp2 never indexes the path, so Node.js clients spell it out in every request. */
  #readPath(named: HeaderField): HeaderField {
    const start = this.#offset;
    this.#skipString();
    const cached = this.#paths.get(this.#bytes, start, this.#offset);
    if (cached !== undefined) return cached;
    this.#offset = start;
    const field = named.withValue(this.#readString());
    this.#paths.add(this.#bytes, start, this.#offset, field);
    return field;
  }

  #lookUpEntry(index: number): HeaderField {
    const field =
      index <= STATIC_LENGTH ? STATIC_TABLE[index - 1] : this.#table.at(index - STATIC_LENGTH - 1);
    if (field === undefined) throw compressionError(`no entry at index ${index}`);
    return field;
  }

  /** RFC 7541, section 5.1. */
  #readInteger(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    const prefix = this.#bytes[this.#offset++]! & mask;
    if (prefix < mask) return prefix;
    let value = prefix;
    let factor = 1;
    for (;;) {
      if (this.#offset >= this.#end) throw compressionError("truncated integer");
      const byte = this.#bytes[this.#offset++]!;
      value += (byte & 0x7f) * factor;
      if (value > INTEGER_MAX || factor > INTEGER_MAX) throw compressionError("integer overflow");
      if ((byte & 0x80) === 0) return value;
      factor *= 128;
    }
  }

  /** Returns the offset of the string's content, which follows its length. */
  #skipString(): number {
    if (this.#offset >= this.#end) throw compressionError("truncated string");
    this.#lastStringOffset = this.#offset;
    const length = this.#readInteger(7);
    const start = this.#offset;
    if (start + length > this.#end) throw compressionError("truncated string");
    this.#offset += length;
    return start;
  }

  #readString(): string {
    const first = this.#offset;
    const start = this.#skipString();
    const end = this.#offset;
    const isHuffman = (this.#bytes[first]! & 0x80) !== 0;
    if (!isHuffman) return this.#bytes.toString("latin1", start, end);
    const text = decodeHuffman(this.#bytes, start, end);
    if (text === undefined) throw compressionError("malformed Huffman code");
    return text;
  }
}

/** The dynamic table of RFC 7541, section 2.3.2. The newest entry has index 0 here; the oldest are evicted first. */
class DynamicTable {
  readonly #fields = new RingBuffer<HeaderField>(Infinity);
  #bytes = 0;
  #bytesMax: number;
  /** Incremented on every change to the table. While it is unchanged, the same bytes decode to the same fields. */
  version = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  at(index: number): HeaderField | undefined {
    return this.#fields.at(this.#fields.size - 1 - index);
  }

  /** A field larger than the whole table empties it, as the protocol specifies. */
  add(field: HeaderField): void {
    this.version += 1;
    this.#evict(this.#bytesMax - field.size);
    if (field.size > this.#bytesMax) return;
    this.#fields.push(field);
    this.#bytes += field.size;
  }

  resize(bytesMax: number): void {
    this.version += 1;
    this.#bytesMax = bytesMax;
    this.#evict(bytesMax);
  }

  #evict(bytesMax: number): void {
    while (this.#fields.size > 0 && this.#bytes > bytesMax) {
      this.#bytes -= this.#fields.shift()!.size;
    }
  }
}
