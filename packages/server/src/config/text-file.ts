/** Reads text files that an operator wrote, in whatever encoding and with whatever line breaks the editor chose. */
import { errorCode } from "../lib/error-code.ts";
import { ValueError } from "../lib/value-error.ts";

const ENCODINGS: readonly (readonly [name: string, mark: readonly number[]])[] = [
  ["utf-16le", [0xff, 0xfe]],
  ["utf-16be", [0xfe, 0xff]],
];
const LINE_FEED = 0x0a;

/**
 * Decodes a file in UTF-8, or in UTF-16 with a byte-order mark, and normalizes line breaks. Throws
 * `ValueError` for other encodings.
 */
export function decodeFile(path: string, bytes: Uint8Array): string {
  const bomMatch = ENCODINGS.find(([, mark]) => mark.every((byte, index) => bytes[index] === byte));
  const encoding = bomMatch?.[0] ?? "utf-8";
  const text = decode(encoding, bytes);
  if (text !== undefined && !text.includes("\0")) return text.replaceAll(/\r\n?/g, "\n");
  const line = bomMatch === undefined ? `:${findInvalidLine(bytes)}` : "";
  throw new ValueError(
    `${path}${line}: not valid ${encoding.toUpperCase()}; save the file as UTF-8`,
  );
}

function decode(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns the 1-based number of the first line that is not valid UTF-8. */
function findInvalidLine(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line++) {
    const lineFeed = bytes.indexOf(LINE_FEED, start);
    const end = lineFeed < 0 ? bytes.length : lineFeed + 1;
    if (decode("utf-8", bytes.subarray(start, end))?.includes("\0") !== false) return line;
    start = end;
  }
  return line;
}

/** Throws `ValueError` if the file cannot be read or decoded. */
export function readTextFile(path: string, readFile: (path: string) => Uint8Array): string {
  let bytes: Uint8Array;
  try {
    bytes = readFile(path);
  } catch (error) {
    const missing = errorCode(error) === "ENOENT";
    throw new ValueError(`open ${path}: ${missing ? "no such file or directory" : String(error)}`);
  }
  return decodeFile(path, bytes);
}
