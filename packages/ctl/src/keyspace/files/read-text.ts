/** Reads the text of a key file, and identifies binary files that were given by mistake. */
import { decodeChunks, hasBom, InputError } from "@kvorum/proto/text";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { peek } from "../../input/peek.ts";

const SNIFFED_BYTES = 32;
const BOLT_MAGIC = Buffer.of(0xed, 0xda, 0x0c, 0xed);
const BOLT_MAGIC_OFFSET = 16;
/** The magic bytes of zip, zstd, xz and bzip2 files. */
const ARCHIVE_MAGICS = ["504b0304", "28b52ffd", "fd377a58", "425a6839"];

function describeBinaryInput(start: Buffer): string | undefined {
  if (start.indexOf(BOLT_MAGIC) === BOLT_MAGIC_OFFSET) {
    return `this is a snapshot, not a key file; restore it with ${kvorumctl("snapshot restore")}`;
  }
  if (ARCHIVE_MAGICS.includes(start.toString("hex", 0, 4))) {
    return "this is an archive; extract it first (only gzip is read directly)";
  }
  if (hasBom(start) || !start.subarray(0, SNIFFED_BYTES).includes(0)) {
    return undefined;
  }
  return `this is binary data, not JSON, YAML or .env in UTF-8, or in UTF-16 with a BOM; to store it as one value, use ${kvorumctl("put", ["KEY"])} < FILE`;
}

export async function* readText(bytes: AsyncGenerator<Buffer>): AsyncGenerator<string> {
  const { head, stream } = await peek(bytes, SNIFFED_BYTES);
  const problem = describeBinaryInput(Buffer.concat(head));
  if (problem === undefined) return yield* decodeChunks(stream);
  await bytes.return(undefined);
  throw new InputError(undefined, problem);
}
