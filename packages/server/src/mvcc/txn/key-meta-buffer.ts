import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";

/** Entries are concatenated into chunks of up to this size, half a page. */
const CHUNK_BYTES = 4096;

/**
 * Buffers key-meta entries that must not be checkpointed yet. Entries are concatenated into chunks as they
 * arrive, so that moving 100,000 of them to the backend is fast.
 */
export class KeyMetaBuffer {
  readonly #keys: Uint8Array[] = [];
  readonly #chunks: Buffer[] = [];
  #chunk: Buffer = Buffer.alloc(0);
  #used = 0;

  /** Copies the entry. Entries must arrive in revision order. */
  add(revisionKey: () => Uint8Array, entry: Uint8Array): void {
    if (this.#used + entry.length > this.#chunk.length) {
      this.#endChunk();
      this.#chunk = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, entry.length));
      this.#keys.push(revisionKey());
    }
    this.#chunk.set(entry, this.#used);
    this.#used += entry.length;
  }

  /** Moves all entries to the backend. Call it once. */
  moveTo(backend: Pick<Backend, "pack">): void {
    this.#endChunk();
    for (const [i, key] of this.#keys.entries()) {
      backend.pack(buckets.keyMeta, key, this.#chunks[i]!);
    }
  }

  #endChunk(): void {
    if (this.#used > 0) this.#chunks.push(this.#chunk.subarray(0, this.#used));
    this.#used = 0;
  }
}
