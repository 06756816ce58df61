/** Copies a snapshot to its destination, verifies its digest, and makes sure that it records its provenance. */
import { createHash, type Hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { readProvenance, type SnapshotProvenance, writeProvenance } from "@kvorum/proto";
import type { Destination } from "../../../io/output-stream.ts";
import { DigestVerifier } from "../snapshot-digest.ts";

export interface SnapshotDestination extends Destination {
  append(data: Uint8Array, totalBytes?: number): Promise<void>;
}

export class SnapshotWriter {
  readonly #destination: SnapshotDestination;
  readonly #provenance: SnapshotProvenance;
  readonly #verifier = new DigestVerifier();
  /** Hashes the output if it differs from the input, as it does for etcd, which writes no provenance. */
  #outputHash: Hash | undefined;
  /** One write is in flight while the next chunk is received and hashed. */
  #writing: Promise<void> = Promise.resolve();

  constructor(destination: SnapshotDestination, provenance: SnapshotProvenance) {
    this.#destination = destination;
    this.#provenance = provenance;
  }

  get size(): number {
    return this.#verifier.size;
  }

  /** The first chunk must hold the first page. */
  async write(chunk: Uint8Array, totalBytes: number): Promise<void> {
    const isFirst = this.size === 0;
    const image = this.#verifier.add(chunk);
    if (isFirst && !isDeepStrictEqual(readProvenance(image), this.#provenance)) {
      writeProvenance(image, this.#provenance);
      this.#outputHash = createHash("sha256");
    }
    this.#outputHash?.update(image);
    await this.#writing;
    this.#writing = this.#destination.append(image, totalBytes);
    // The next call reports the error.
    this.#writing.catch(() => undefined);
  }

  /** Writes the digest only once the input is verified, so that a stream never carries a valid digest of corrupt data. */
  async finish(): Promise<void> {
    await this.#writing;
    const digest = this.#verifier.verify();
    await this.#destination.append(this.#outputHash?.digest() ?? digest);
  }
}
