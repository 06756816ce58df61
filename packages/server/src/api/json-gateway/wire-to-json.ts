/** Converts a message from wire format to JSON piece by piece, so that a large one is never decoded as a whole. */
import { type FieldInfo, isBytes, type MessageType } from "@kvorum/proto";
import { assert } from "../../base/lib/assert.ts";
import type { LongMessage } from "../../base/lib/long-message.ts";
import { getSchema, toJson } from "./json-message.ts";

/** A message up to this size is decoded at once. */
const WHOLE_BYTES_MAX = 8 * 1024;
/** Producing one piece takes at most this much from the message. */
export const READ_BYTES: number = 64 * 1024;
/** A multiple of three, so that only the last piece of a value has padding. */
const BASE64_BYTES = 48 * 1024;
const VARINT_BYTES_MAX = 10;
const [VARINT, LENGTH_DELIMITED] = [0, 2];

/** The elements of a repeated field must be adjacent, as every encoder of the server writes them. */
export function wireToJson(
  type: MessageType<unknown>,
  message: Uint8Array | LongMessage,
  wholeBytesMax: number = WHOLE_BYTES_MAX,
): Generator<string> {
  return convert(type, new WireSource(message), message.length, wholeBytesMax);
}

function* convert(
  type: MessageType<unknown>,
  source: WireSource,
  length: number,
  wholeBytesMax: number,
): Generator<string> {
  if (length <= wholeBytesMax) {
    yield JSON.stringify(toJson(type, type.decode(source.read(length))));
    return;
  }
  const end = source.position + length;
  let open: FieldInfo | undefined;
  const begin = (field: FieldInfo): string => {
    const previous = open;
    open = field;
    if (previous === field) return ",";
    const separator = previous === undefined ? "" : previous.repeated ? "]," : ",";
    return `${separator}"${field.name}":${field.repeated ? "[" : ""}`;
  };
  yield "{";
  while (source.position < end) {
    const { number, headBytes, bodyBytes } = source.peekField();
    const field = getSchema(type).find((candidate) => candidate.number === number);
    if (field?.kind === "message") {
      source.read(headBytes);
      yield begin(field);
      yield* convert(field.messageType!, source, bodyBytes, wholeBytesMax);
      continue;
    }
    if (field?.kind === "bytes" && bodyBytes > wholeBytesMax) {
      source.read(headBytes);
      yield begin(field);
      yield* convertBytes(source, bodyBytes);
      continue;
    }
    // A single field is a valid message of its own.
    const value = toJson(type, type.decode(source.read(headBytes + bodyBytes)))[field?.name ?? ""];
    if (field === undefined || value === undefined) continue;
    const text = JSON.stringify(value);
    yield begin(field) + (field.repeated ? text.slice(1, -1) : text);
  }
  yield open?.repeated === true ? "]}" : "}";
}

function* convertBytes(source: WireSource, length: number): Generator<string> {
  yield '"';
  for (let left = length; left > 0; left -= BASE64_BYTES) {
    const { buffer, byteOffset, byteLength } = source.read(Math.min(left, BASE64_BYTES));
    yield Buffer.from(buffer, byteOffset, byteLength).toString("base64");
  }
  yield '"';
}

class WireSource {
  position = 0;
  readonly #long: LongMessage | undefined;
  #untaken = 0;
  #bytes: Uint8Array = Buffer.alloc(0);
  #offset = 0;

  constructor(message: Uint8Array | LongMessage) {
    if (isBytes(message)) {
      this.#bytes = message;
    } else {
      this.#long = message;
      this.#untaken = message.length;
    }
  }

  read(count: number): Uint8Array {
    this.#fill(count);
    this.position += count;
    this.#offset += count;
    return this.#bytes.subarray(this.#offset - count, this.#offset);
  }

  /** The head is the tag with the length or the varint that follows it. */
  peekField(): { number: number; headBytes: number; bodyBytes: number } {
    this.#fill(2 * VARINT_BYTES_MAX);
    let offset = this.#offset;
    const varint = (): number => {
      for (let value = 0, scale = 1; ; scale *= 128) {
        const byte = this.#bytes[offset++] ?? 0;
        value += (byte & 127) * scale;
        if (byte < 128) return value;
      }
    };
    const [tag, value] = [varint(), varint()];
    const wireType = tag & 7;
    assert(wireType === VARINT || wireType === LENGTH_DELIMITED, "unexpected wire type");
    const bodyBytes = wireType === VARINT ? 0 : value;
    return { number: tag >>> 3, headBytes: offset - this.#offset, bodyBytes };
  }

  #fill(count: number): void {
    const buffered = this.#bytes.length - this.#offset;
    if (buffered >= count || this.#untaken === 0) return;
    const taken = Math.min(this.#untaken, Math.max(count - buffered, READ_BYTES));
    const bytes = Buffer.allocUnsafe(buffered + taken);
    bytes.set(this.#bytes.subarray(this.#offset));
    this.#long!.take(bytes, buffered, bytes.length);
    this.#untaken -= taken;
    this.#bytes = bytes;
    this.#offset = 0;
  }
}
