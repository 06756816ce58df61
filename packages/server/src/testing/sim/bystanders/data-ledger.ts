/** Counts the bytes that the store must hold for the clients' writes, independently of the member's accounting. */

/** The revisions, version and lease of a record, and its framing. Its key is stored twice, once for the index. */
const RECORD_BYTES = 64;

function sizeRecord(keyBytes: number, valueBytes: number): number {
  return RECORD_BYTES + 2 * keyBytes + valueBytes;
}

export class DataLedger {
  readonly #current = new Map<string, number>();
  /** The versions that a compaction at their revision removes. */
  #obsolete: { readonly revision: number; readonly bytes: number }[] = [];
  #bytes = 0;
  #peakBytes = 0;

  /** The most that the store has had to hold. */
  get peakBytes(): number {
    return Math.max(this.#peakBytes, this.#bytes);
  }

  /** Counts a write until it ends, because it may be the one that does not fit. One that times out may be applied, and stays. */
  async whilePending<Response>(
    keys: readonly Uint8Array[],
    valueBytes: number,
    write: Promise<Response>,
  ): Promise<Response> {
    const bytes = keys.reduce((sum, key) => sum + sizeRecord(key.length, valueBytes), 0);
    this.#bytes += bytes;
    this.#peakBytes = Math.max(this.#peakBytes, this.#bytes);
    try {
      return await write;
    } catch (error) {
      if (/deadline exceeded|timed out/.test(String(error))) this.#bytes += bytes;
      throw error;
    } finally {
      this.#bytes -= bytes;
    }
  }

  put(key: Uint8Array, valueBytes: number, revision: number): void {
    const name = Buffer.from(key).toString("latin1");
    const bytes = sizeRecord(key.length, valueBytes);
    this.#obsolete.push({ revision, bytes: this.#current.get(name) ?? 0 });
    this.#current.set(name, bytes);
    this.#bytes += bytes;
  }

  deletePrefix(prefix: string, revision: number): void {
    for (const [name, bytes] of this.#current) {
      if (!name.startsWith(prefix)) continue;
      const tombstoneBytes = sizeRecord(name.length, 0);
      this.#current.delete(name);
      this.#obsolete.push({ revision, bytes: bytes + tombstoneBytes });
      this.#bytes += tombstoneBytes;
    }
  }

  compact(revision: number): void {
    for (const each of this.#obsolete) if (each.revision <= revision) this.#bytes -= each.bytes;
    this.#obsolete = this.#obsolete.filter((each) => each.revision > revision);
  }
}
