/** The length of the SHA-256 digest that ends a snapshot. */
import { createHash } from "node:crypto";

export const DIGEST_BYTES = 32;
/** The database size is a multiple of this, so any remainder is the digest. */
const SECTOR_BYTES = 512;

export function hasDigest(snapshotBytes: number): boolean {
  return snapshotBytes % SECTOR_BYTES === DIGEST_BYTES;
}

export class DigestError extends Error {}

/** Hashes all bytes except the last 32, which are the expected digest. */
export class DigestVerifier {
  readonly #hash = createHash("sha256");
  #tail: Buffer = Buffer.alloc(0);
  size = 0;

  /** Returns the parts that it has newly hashed, which may share the memory of `bytes`. */
  add(bytes: Uint8Array): Uint8Array[] {
    this.size += bytes.length;
    const parts =
      bytes.length < DIGEST_BYTES ? [Buffer.concat([this.#tail, bytes])] : [this.#tail, bytes];
    const last = parts.pop()!;
    this.#tail = Buffer.from(last.subarray(-DIGEST_BYTES));
    const hashed = [...parts, last.subarray(0, -DIGEST_BYTES)].filter(({ length }) => length > 0);
    for (const part of hashed) this.#hash.update(part);
    return hashed;
  }

  /** Returns the digest. Throws unless the snapshot is complete and matches it. */
  verify(): Buffer {
    if (!hasDigest(this.size)) {
      throw new DigestError(`sha256 checksum not found [bytes: ${this.size}]`);
    }
    const actual = this.#hash.digest();
    if (actual.equals(this.#tail)) return actual;
    throw new DigestError(`expected sha256 [${this.#tail.join(" ")}], got [${actual.join(" ")}]`);
  }
}
