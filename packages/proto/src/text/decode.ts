/**
 * Decodes the text files that users give to kvorum and kvorumctl. Editors on Windows add a byte order mark (BOM), and
 * Windows PowerShell writes UTF-16.
 */
import { isUtf8 } from "node:buffer";

/** An error in a user's file. The caller adds the file's name. The message never contains a value. */
export class InputError extends Error {
  override readonly name: string = "InputError";
  /** 1-based. Undefined if the error applies to the whole file. */
  readonly line: number | undefined;

  constructor(line: number | undefined, message: string) {
    super(message);
    this.line = line;
  }

  /** Formats the error as "path:line: message". */
  format(path: string): string {
    return `${this.line === undefined ? path : `${path}:${this.line}`}: ${this.message}`;
  }
}

const UTF8_BOM = Buffer.of(0xef, 0xbb, 0xbf);
const DETECTED_BYTES = 4;
const NEWLINE = 0x0a;

const asBuffer = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);

/** Detects UTF-16 from a BOM or, as YAML does, from the zero bytes of the first two characters. */
export function detectUtf16(start: Uint8Array): "utf-16le" | "utf-16be" | undefined {
  const hex = asBuffer(start).toString("hex", 0, DETECTED_BYTES);
  if (/^fffe(?!0000)|^(?:(?!00)..00){2}/.test(hex)) return "utf-16le";
  return /^feff|^(?:00(?!00)..){2}/.test(hex) ? "utf-16be" : undefined;
}

type Converter = (chunk: Uint8Array, isLast: boolean) => Buffer;

/** The converter's first chunk must be `start`. */
function createConverter(start: Uint8Array): Converter {
  const encoding = detectUtf16(start);
  if (encoding === undefined) {
    let bomLength = UTF8_BOM.equals(start.subarray(0, UTF8_BOM.length)) ? UTF8_BOM.length : 0;
    return (chunk) => {
      const rest = asBuffer(chunk).subarray(bomLength);
      bomLength = 0;
      return rest;
    };
  }
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (chunk, isLast) => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: !isLast }));
    } catch {
      throw new InputError(undefined, "not valid UTF-16; save the file as UTF-8");
    }
  };
}

/** Converts UTF-16 to UTF-8 and removes a BOM. Anything else, such as DER, is left for the file's parser to judge. */
export function toUtf8(bytes: Uint8Array): Buffer {
  try {
    return createConverter(bytes)(bytes, true);
  } catch {
    return asBuffer(bytes);
  }
}

/** Like `toUtf8`, for a stream. Throws `InputError` for invalid UTF-16. */
export async function* toUtf8Chunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let convert: Converter | undefined;
  let pending: Uint8Array = Buffer.alloc(0);
  for await (const chunk of chunks) {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    // A short line such as "y" is complete, and no more input may come until it is answered.
    if (!convert && pending.length < DETECTED_BYTES && !pending.includes(NEWLINE)) continue;
    convert ??= createConverter(pending);
    yield convert(pending, false);
    pending = Buffer.alloc(0);
  }
  yield (convert ?? createConverter(pending))(pending, true);
}

/** Like `toUtf8`, but also removes the BOMs inside concatenated files, where OpenSSL would silently skip a block. */
export function pemToUtf8(bytes: Uint8Array): Buffer {
  const text = toUtf8(bytes).toString("latin1");
  return Buffer.from(text.replaceAll("\xef\xbb\xbf-----BEGIN ", "-----BEGIN "), "latin1");
}

/** Decodes UTF-8 that starts on line `firstLine` of a file. Invalid bytes throw `InputError`, and are never replaced. */
export function decodeUtf8(bytes: Buffer, firstLine = 1): string {
  if (isUtf8(bytes)) return bytes.toString();
  const lines = bytes.toString("latin1").split("\n");
  const index = lines.findIndex((line) => !isUtf8(Buffer.from(line, "latin1")));
  throw new InputError(firstLine + index, "not valid UTF-8; save the file as UTF-8");
}

/** Decodes a whole file and converts its line breaks to LF. Throws `InputError`. */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decodeUtf8(createConverter(bytes)(bytes, true)).replaceAll(/\r\n?/g, "\n");
  // Windows PowerShell appends UTF-16 even to a UTF-8 file.
  const zero = text.indexOf("\0");
  if (zero < 0) return text;
  const line = text.slice(0, zero).split("\n").length;
  throw new InputError(line, "not valid UTF-8; save the file as UTF-8");
}
