/** Decodes a key file as it is read, and identifies binary files that were given by mistake. */
import { decodeUtf8, detectUtf16, InputError, toUtf8Chunks } from "@kvorum/proto/text";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { peek } from "./peek.ts";

const SNIFFED_BYTES = 32;
const BOLT_MAGIC = Buffer.of(0xed, 0xda, 0x0c, 0xed);
const BOLT_MAGIC_OFFSET = 16;
/** The magic bytes of zip, zstd, xz and bzip2 files. */
const ARCHIVE_MAGICS = ["504b0304", "28b52ffd", "fd377a58", "425a6839"];

export function countLines(text: string): number {
  let count = 0;
  for (let offset = text.indexOf("\n"); offset >= 0; offset = text.indexOf("\n", offset + 1)) {
    count++;
  }
  return count;
}

function describeBinaryInput(start: Buffer): string | undefined {
  if (start.indexOf(BOLT_MAGIC) === BOLT_MAGIC_OFFSET) {
    return `this is a snapshot, not a key file; restore it with ${kvorumctl("snapshot restore")}`;
  }
  if (ARCHIVE_MAGICS.includes(start.toString("hex", 0, 4))) {
    return "this is an archive; extract it first (only gzip is read directly)";
  }
  if (detectUtf16(start) !== undefined || !start.subarray(0, SNIFFED_BYTES).includes(0)) {
    return undefined;
  }
  return `this is binary data, not JSON, YAML or .env in UTF-8 or UTF-16; to store it as one value, use ${kvorumctl("put", ["KEY"])} < FILE`;
}

/** Returns the length of `bytes` without a trailing multi-byte character, which may continue in the next chunk. */
function completeLength(bytes: Buffer): number {
  for (let offset = bytes.length - 1; offset >= Math.max(0, bytes.length - 3); offset--) {
    if (bytes[offset]! >= 0xc0) return offset;
    if (bytes[offset]! < 0x80) break;
  }
  return bytes.length;
}

/** Yields the decoded text in chunks, without a byte order mark. */
export async function* decodeText(bytes: AsyncGenerator<Buffer>): AsyncGenerator<string> {
  const { head, stream } = await peek(bytes, SNIFFED_BYTES);
  const problem = describeBinaryInput(Buffer.concat(head));
  let line = 1;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of toUtf8Chunks(stream)) {
    if (problem !== undefined) throw new InputError(undefined, problem);
    const pending = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    rest = pending.subarray(completeLength(pending));
    const text = decodeUtf8(pending.subarray(0, pending.length - rest.length), line);
    line += countLines(text);
    yield text;
  }
  yield decodeUtf8(rest, line);
}
