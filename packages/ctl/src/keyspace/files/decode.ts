/** Decodes bytes as UTF-8, or as the UTF-16 that Windows PowerShell writes. Invalid bytes are never replaced. */
import { isUtf8 } from "node:buffer";
import { InputError } from "./input-error.ts";
import { peek } from "./peek.ts";

const SNIFFED_BYTES = 32;
const BOLT_MAGIC = Buffer.of(0xed, 0xda, 0x0c, 0xed);
const BOLT_MAGIC_OFFSET = 16;
const NEWLINE = 0x0a;
/** The magic bytes of zip, zstd, xz and bzip2 files. */
const ARCHIVE_MAGICS = ["504b0304", "28b52ffd", "fd377a58", "425a6839"];

export function countLines(text: string): number {
  let count = 0;
  for (let offset = text.indexOf("\n"); offset >= 0; offset = text.indexOf("\n", offset + 1)) {
    count++;
  }
  return count;
}

/** Detects UTF-16 from a byte order mark or from two leading ASCII characters. */
function detectUtf16(start: Buffer): string | undefined {
  const hex = start.toString("hex", 0, 4);
  if (/^fffe(?!0000)|^(?:(?!00)..00){2}/.test(hex)) return "utf-16le";
  return /^feff|^(?:00(?!00)..){2}/.test(hex) ? "utf-16be" : undefined;
}

function describeBinaryInput(start: Buffer): string | undefined {
  if (start.indexOf(BOLT_MAGIC) === BOLT_MAGIC_OFFSET) {
    return "this is a snapshot, not a key file; restore it with kvorumctl snapshot restore";
  }
  if (ARCHIVE_MAGICS.includes(start.toString("hex", 0, 4))) {
    return "this is an archive; extract it first (only gzip is read directly)";
  }
  if (detectUtf16(start) !== undefined || !start.subarray(0, SNIFFED_BYTES).includes(0)) {
    return undefined;
  }
  return "this is binary data, not JSON, YAML or .env in UTF-8 or UTF-16; to store it as one value, use kvorumctl put KEY < FILE";
}

/** Returns the length of `bytes` without a trailing multi-byte character, which may continue in the next chunk. */
function completeLength(bytes: Buffer): number {
  for (let offset = bytes.length - 1; offset >= Math.max(0, bytes.length - 3); offset--) {
    if (bytes[offset]! >= 0xc0) return offset;
    if (bytes[offset]! < 0x80) break;
  }
  return bytes.length;
}

function invalidUtf8Error(bytes: Buffer, firstLine: number): InputError {
  let line = firstLine;
  for (let start = 0; ; line++) {
    const end = bytes.indexOf(NEWLINE, start);
    if (end < 0 || !isUtf8(bytes.subarray(start, end))) break;
    start = end + 1;
  }
  return new InputError(
    line,
    "not valid UTF-8; save the file as UTF-8, or encode binary data in base64",
  );
}

/** `chunk` is undefined at the end of the input. */
type Decoder = (chunk: Buffer | undefined, line: number) => string;

function utf8Decoder(): Decoder {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk, line) => {
    const bytes =
      chunk === undefined ? rest : rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    const complete = chunk === undefined ? bytes : bytes.subarray(0, completeLength(bytes));
    rest = bytes.subarray(complete.length);
    if (!isUtf8(complete)) throw invalidUtf8Error(complete, line);
    return complete.toString("utf8");
  };
}

function utf16Decoder(encoding: string): Decoder {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return (chunk) => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined });
    } catch {
      throw new InputError(undefined, "not valid UTF-16; save the file as UTF-8");
    }
  };
}

/** Yields the decoded text in chunks, without a byte order mark. */
export async function* decodeText(bytes: AsyncGenerator<Buffer>): AsyncGenerator<string> {
  const { head, stream } = await peek(bytes, SNIFFED_BYTES);
  const start = Buffer.concat(head);
  const problem = describeBinaryInput(start);
  const utf16 = detectUtf16(start);
  const decode = utf16 === undefined ? utf8Decoder() : utf16Decoder(utf16);
  let line = 1;
  let isFirst = true;
  for await (const chunk of stream) {
    if (problem !== undefined) throw new InputError(undefined, problem);
    const text = decode(chunk, line);
    line += countLines(text);
    yield isFirst ? text.replace(/^\ufeff/, "") : text;
    isFirst &&= text === "";
  }
  const last = decode(undefined, line);
  yield isFirst ? last.replace(/^\ufeff/, "") : last;
}
