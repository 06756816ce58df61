/** gRPC metadata as header fields: percent-encoded strings, binary values, and the standard response fields. */
import { GrpcCode } from "@kvorum/proto";
import { OutgoingField } from "./http2/hpack/encoder.ts";
import type { RpcError } from "./status.ts";

const STATUS_CODES = 17;
/**
 * The third argument is the `pin`, a unique id that lets a field enter the HPACK dynamic table. Content-type has pin 0,
 * each `grpc-status` field has its code plus 1, and the empty message comes next.
 */
const CONTENT_TYPE = new OutgoingField("content-type", "application/grpc", 0);
const HTTP_OK = new OutgoingField(":status", "200");
const STATUS: readonly OutgoingField[] = Array.from(
  { length: STATUS_CODES },
  (_, code) => new OutgoingField("grpc-status", String(code), code + 1),
);
/** grpc-go sends the field even if it is empty, and Erlang's eetcd ignores a response that lacks it. */
const EMPTY_MESSAGE = new OutgoingField("grpc-message", "", STATUS_CODES + 1);

export type Fields = readonly OutgoingField[];

export const RESPONSE_HEADERS: Fields = [HTTP_OK, CONTENT_TYPE];
/** Headers of a response whose messages may be compressed. */
export const GZIP_RESPONSE_HEADERS: Fields = [
  ...RESPONSE_HEADERS,
  new OutgoingField("grpc-encoding", "gzip"),
];
export const OK_TRAILERS: Fields = [STATUS[GrpcCode.OK]!, EMPTY_MESSAGE];

const NEEDS_NO_ESCAPING = /^[\x20-\x24\x26-\x7e]*$/;

/** Percent-encodes the UTF-8 bytes of `message`, except %x20-24 and %x26-7E. */
function encodeStatusMessage(message: string): string {
  if (NEEDS_NO_ESCAPING.test(message)) return message;
  let encoded = "";
  for (const byte of Buffer.from(message, "utf8")) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded;
}

function statusField(code: number): OutgoingField {
  return STATUS[code] ?? new OutgoingField("grpc-status", String(code));
}

export function errorTrailers(error: RpcError): OutgoingField[] {
  const message = new OutgoingField("grpc-message", encodeStatusMessage(error.message));
  return [statusField(error.code), message];
}

/** Returns a Trailers-Only response, for a call that fails before it has sent any headers. */
export function trailersOnly(error: RpcError, httpStatus = 200): OutgoingField[] {
  const status = httpStatus === 200 ? HTTP_OK : new OutgoingField(":status", String(httpStatus));
  return [status, CONTENT_TYPE, ...errorTrailers(error)];
}

export function isBinary(name: string): boolean {
  // V8 does not inline `endsWith`, and each request looks up several names.
  return name[name.length - 4] === "-" && name.endsWith("-bin");
}

const NOT_BASE64 = /[^A-Za-z0-9+/]/;

/** Returns the first of the comma-separated values of a binary field. */
export function firstValue(value: string): string {
  const comma = value.indexOf(",");
  return (comma < 0 ? value : value.slice(0, comma)).trim();
}

/**
 * Returns the index of the first invalid byte in padded or unpadded base64, as grpc-go reports it, or -1 if
 * the input is valid.
 */
export function findInvalidBase64(text: string): number {
  const index = text.search(NOT_BASE64);
  if (index < 0) return text.length % 4 === 1 ? text.length - 1 : -1;
  // Padding is valid only after the second or third character of the last group of four.
  if (text[index] !== "=" || text.length % 4 !== 0 || index % 4 < 2) return index;
  if (index % 4 === 3) return index + 1 === text.length ? -1 : index + 1;
  if (text[index + 1] !== "=") return index;
  return index + 2 === text.length ? -1 : index + 2;
}

/** Decodes the first value of a binary field, which must be valid. */
export function decodeBinary(value: string): Buffer {
  return Buffer.from(firstValue(value), "base64");
}

/** Builds an outgoing metadata field. Values of `-bin` keys are bytes; all others are printable ASCII. */
export function metadataField(key: string, value: string | Uint8Array): OutgoingField {
  const text =
    typeof value === "string" ? value : Buffer.from(value).toString("base64").replace(/=+$/, "");
  return new OutgoingField(key.toLowerCase(), text);
}
