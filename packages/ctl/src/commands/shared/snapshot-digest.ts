/** The length of the SHA-256 digest that ends a snapshot. */
import { createHash } from "node:crypto";

export const DIGEST_BYTES = 32;
/** The database size is a multiple of this, so any remainder is the digest. */
const SECTOR_BYTES = 512;

export function hasDigest(snapshotBytes: number): boolean {
  return snapshotBytes % SECTOR_BYTES === DIGEST_BYTES;
}

/** Hashes all bytes except the last 32, which are the expected digest. */
export class DigestVerifier {
  readonly #hash = createHash("sha256");
  #tail: Buffer = Buffer.alloc(0);
  size = 0;

  add(bytes: Uint8Array): void {
    this.size += bytes.length;
    const all = Buffer.concat([this.#tail, bytes]);
    const tailOffset = Math.max(0, all.length - DIGEST_BYTES);
    this.#hash.update(all.subarray(0, tailOffset));
    this.#tail = all.subarray(tailOffset);
  }

  /** Throws unless the snapshot is complete and matches its digest. */
  verify(): void {
    if (!hasDigest(this.size)) throw new Error(`sha256 checksum not found [bytes: ${this.size}]`);
    const actual = this.#hash.digest();
    if (actual.equals(this.#tail)) return;
    throw new Error(`expected sha256 [${this.#tail.join(" ")}], got [${actual.join(" ")}]`);
  }
}
