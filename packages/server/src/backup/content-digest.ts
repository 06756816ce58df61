import { createHash } from "node:crypto";
import type { EntrySlice } from "../lib/entry-slice.ts";

/**
 * SHA-256 over entries of a snapshot file. Unlike the file's trailer, it does not depend on the page layout, so
 * backups of the same data from different members have the same digest.
 */
export class ContentDigest {
  readonly #data = createHash("sha256");
  /**
   * Bucket names and entry lengths are hashed separately from the data, so that entries adjacent in memory need only
   * one `update` call.
   */
  readonly #framing = createHash("sha256");
  #bucket = "";

  add(bucket: string, entries: readonly EntrySlice[]): void {
    if (entries.length === 0) return;
    // Keys are never empty, so a zero length marks the start of a bucket.
    if (bucket !== this.#bucket) this.#framing.update(`\0\0\0\0${bucket}\0`);
    this.#bucket = bucket;
    const lengths = Buffer.allocUnsafe(8 * entries.length);
    let runStart: number | undefined;
    entries.forEach((entry, index) => {
      lengths.writeUInt32BE(entry.keyLength, 8 * index);
      lengths.writeUInt32BE(entry.valueLength, 8 * index + 4);
      runStart ??= entry.start;
      const next = entries[index + 1];
      if (next?.bytes === entry.bytes && next.start === entry.end) return;
      this.#data.update(entry.bytes.subarray(runStart, entry.end));
      runStart = undefined;
    });
    this.#framing.update(lengths);
  }

  finish(): Uint8Array {
    return this.#data.update(this.#framing.digest()).digest();
  }
}
