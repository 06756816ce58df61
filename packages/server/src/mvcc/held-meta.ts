import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";

/** Entries are concatenated into chunks of up to this size, half a page. */
const PIECE_BYTES = 4096;

/**
 * Buffers key-meta entries that must not be checkpointed yet. Entries are concatenated into chunks as they
 * arrive, so that moving 100,000 of them to the backend is fast.
 */
export class HeldMeta {
  readonly #keys: Uint8Array[] = [];
  readonly #pieces: Buffer[] = [];
  #piece: Buffer = Buffer.alloc(0);
  #used = 0;

  /** Copies the entry. Entries must arrive in revision order. */
  add(revisionKey: () => Uint8Array, entry: Uint8Array): void {
    if (this.#used + entry.length > this.#piece.length) {
      this.#endPiece();
      this.#piece = Buffer.allocUnsafeSlow(Math.max(PIECE_BYTES, entry.length));
      this.#keys.push(revisionKey());
    }
    this.#piece.set(entry, this.#used);
    this.#used += entry.length;
  }

  /** Moves all entries to the backend. Call it once. */
  moveTo(backend: Pick<Backend, "pack">): void {
    this.#endPiece();
    for (const [at, key] of this.#keys.entries()) {
      backend.pack(buckets.keyMeta, key, this.#pieces[at]!);
    }
  }

  #endPiece(): void {
    if (this.#used > 0) this.#pieces.push(this.#piece.subarray(0, this.#used));
    this.#used = 0;
  }
}
