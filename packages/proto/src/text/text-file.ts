/** Users' text files. Editors on Windows add a byte order mark (BOM), and Windows PowerShell writes UTF-16 with one. */
import type { TextDecoder as Decoder } from "node:util";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { toBuffer } from "../requests/bytes.ts";
import { InputError } from "./input-error.ts";

export const hasBom = (bytes: Uint8Array): boolean => getBOMEncoding(bytes) !== null;

const notText = (): InputError =>
  new InputError(undefined, "not valid UTF-8, or UTF-16 with a BOM; save the file as UTF-8");

const createDecoder = (start: Uint8Array, fatal: boolean) =>
  new TextDecoder(getBOMEncoding(start) ?? "utf-8", { fatal });

function decode(decoder: Decoder | undefined, chunk?: Uint8Array, stream = false): string {
  try {
    return decoder?.decode(chunk, { stream }) ?? "";
  } catch {
    throw notText();
  }
}

/** Decodes a whole file and converts its line breaks to LF. Throws `InputError`. */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decode(createDecoder(bytes, true), bytes);
  // UTF-16 without a BOM, which Windows PowerShell appends even to a UTF-8 file, is valid UTF-8.
  if (text.includes("\0")) throw notText();
  return text.replaceAll(/\r\n?/g, "\n");
}

/** The first chunk must hold the BOM, if there is one. Throws `InputError`. */
export async function* decodeChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: Decoder | undefined;
  for await (const chunk of chunks)
    yield decode((decoder ??= createDecoder(chunk, true)), chunk, true);
  yield decode(decoder);
}

/** For a format that may also be binary, such as DER. Bytes without a BOM are left for its parser to judge. */
export function toUtf8(bytes: Uint8Array): Buffer {
  return hasBom(bytes) ? Buffer.from(createDecoder(bytes, false).decode(bytes)) : toBuffer(bytes);
}

/** Like `toUtf8`, for a stream. */
export async function* toUtf8Chunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let decoder: Decoder | false | undefined;
  for await (const chunk of chunks) {
    decoder ??= hasBom(chunk) && createDecoder(chunk, true);
    yield decoder ? Buffer.from(decode(decoder, chunk, true)) : toBuffer(chunk);
  }
}

/** Like `toUtf8`, but also removes the BOMs inside concatenated files, where OpenSSL would silently skip a block. */
export function pemToUtf8(bytes: Uint8Array): Buffer {
  const text = toUtf8(bytes).toString("latin1");
  return Buffer.from(text.replaceAll("\xef\xbb\xbf-----BEGIN ", "-----BEGIN "), "latin1");
}
