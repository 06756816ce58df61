/**
 * Verifies one of RocksDB's own blob files, which hold its values of 2 KiB or more. A compaction that reads a corrupt
 * one makes RocksDB reject all writes, and its error does not name the file.
 *
 *     file     header (30 bytes) · record … · footer (32 bytes)
 *     header   u32 magic · u32 version · u32 column family · u8 flags · u8 compression · expiration range
 *     record   u64 key length · u64 value length · u64 expiration · u32 checksum of these ·
 *              u32 checksum of the rest · key · value
 *     footer   u32 magic · u64 record count · expiration range · u32 checksum of these
 */
import { readFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { Patch } from "../lsm/live-files.ts";
import { maskedCrc32c, repairBitFlip } from "../lsm/masked-crc.ts";
import { isCorruptionTolerable } from "../tolerable-corruption.ts";

/** The header never varies, because the store uses one column family, no expiration and no compression. */
const HEADER = Buffer.concat([Buffer.from("378f240001000000", "hex")], 30);
const FOOTER_BYTES = 32;
const RECORD_HEADER_BYTES = 32;
const LENGTHS_BYTES = 24;
const CHECKSUM_BYTES = 4;
const MISMATCH = "a record does not match its checksum";

/** Returns the repairs that the file needs. Throws `CorruptionError` if it cannot be repaired. */
export async function checkBlobFile(
  fs: FileSystem,
  path: string,
  recordBytes: number,
): Promise<Patch[]> {
  const bytes = Buffer.from(await readFile(fs, path));
  const end = HEADER.length + recordBytes;
  if (bytes.length !== end + FOOTER_BYTES) {
    const reason = `it has ${bytes.length} bytes instead of ${end + FOOTER_BYTES}`;
    throw new CorruptionError(path, Math.min(bytes.length, end), reason);
  }
  const patches: Patch[] = [];
  if (!bytes.subarray(0, HEADER.length).equals(HEADER)) {
    patches.push({ offset: 0, bytes: HEADER, reason: "its header is invalid" });
  }
  /** Verifies `[start, stop)` against the checksum at `checksumOffset`, which directly precedes or follows it. */
  const verify = (start: number, stop: number, checksumOffset: number, mayAccept = false): void => {
    const actual = maskedCrc32c(bytes, start, stop);
    if (actual === bytes.readUInt32LE(checksumOffset)) return;
    if (!repairBitFlip(bytes, start, stop, checksumOffset)) {
      if (!mayAccept) throw new CorruptionError(path, start, MISMATCH);
      bytes.writeUInt32LE(actual, checksumOffset);
    }
    const offset = Math.min(start, checksumOffset);
    const repaired = bytes.subarray(offset, Math.max(stop, checksumOffset + CHECKSUM_BYTES));
    patches.push({ offset, bytes: Buffer.from(repaired), reason: MISMATCH });
  };
  for (let pos = HEADER.length; pos < end;) {
    verify(pos, pos + LENGTHS_BYTES, pos + LENGTHS_BYTES);
    const keyStart = pos + RECORD_HEADER_BYTES;
    const valueStart = keyStart + bytes.readUInt32LE(pos);
    const next = valueStart + bytes.readUInt32LE(pos + 8);
    if (next > end) throw new CorruptionError(path, pos, "a record extends beyond the file");
    // The value has a checksum of its own, so its reader will detect the corruption.
    const mayAccept = isCorruptionTolerable(bytes.subarray(keyStart, valueStart));
    verify(keyStart, next, keyStart - CHECKSUM_BYTES, mayAccept);
    pos = next;
  }
  verify(end, bytes.length - CHECKSUM_BYTES, bytes.length - CHECKSUM_BYTES);
  return patches;
}
