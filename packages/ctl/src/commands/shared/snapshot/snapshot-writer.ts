/** Copies a snapshot to its destination, verifies its digest, and makes sure that it records its provenance. */
import { createHash, type Hash } from "node:crypto";
import { finished } from "node:stream/promises";
import { isDeepStrictEqual } from "node:util";
import { createGzip } from "node:zlib";
import { readProvenance, type SnapshotProvenance, toBuffer, writeProvenance } from "@kvorum/proto";
import type { Destination } from "../../../io/output-stream.ts";
import { DigestVerifier } from "../snapshot-digest.ts";

export interface SnapshotDestination extends Destination {
  append(data: Uint8Array, totalBytes?: number): Promise<void>;
  appendAll?(parts: readonly Uint8Array[]): Promise<void>;
}

/** Each write costs a round trip to the thread pool. */
const BATCH_BYTES = 1024 * 1024;

/** See the measurements in docs/internals/snapshot-file.md. */
const LEVEL = 3;
const CHUNK_BYTES = 1024 * 1024;

/** Compresses a snapshot into a single gzip member, whose trailer therefore holds the snapshot's size. */
class GzipEncoder {
  readonly #gzip = createGzip({ level: LEVEL, chunkSize: CHUNK_BYTES });
  readonly #output: Buffer[] = [];

  constructor() {
    // `encode` reports the errors.
    this.#gzip.on("data", (chunk: Buffer) => this.#output.push(chunk)).on("error", () => undefined);
  }

  /** Resolves to the output so far, which may be empty. */
  async encode(data: Uint8Array, isLast: boolean): Promise<Buffer[]> {
    await new Promise<void>((resolve, reject) => {
      this.#gzip.write(data, (error) => (error ? reject(error) : resolve()));
    });
    if (isLast) await finished(this.#gzip.end());
    return this.#output.splice(0);
  }
}

export class SnapshotWriter {
  readonly #destination: SnapshotDestination;
  readonly #provenance: SnapshotProvenance;
  readonly #encoder: GzipEncoder | undefined;
  readonly #verifier = new DigestVerifier();
  /** Hashes the output if it differs from the input, as it does for etcd, which writes no provenance. */
  #outputHash: Hash | undefined;
  /** One write is in flight while the next batch is received and hashed. */
  #writing: Promise<void> = Promise.resolve();
  readonly #batch: Uint8Array[] = [];
  #flushedSize = 0;
  #storedBytes = 0;
  #totalBytes = 0;
  #isAborted = false;

  constructor(destination: SnapshotDestination, provenance: SnapshotProvenance) {
    this.#destination = destination;
    this.#provenance = provenance;
    this.#encoder = provenance.isCompressed === true ? new GzipEncoder() : undefined;
  }

  get size(): number {
    return this.#verifier.size;
  }

  /** The size after any compression. */
  get storedBytes(): number {
    return this.#storedBytes;
  }

  /** The first chunk must hold the first page. The writer takes ownership of the chunks. */
  async write(chunk: Uint8Array, totalBytes: number): Promise<void> {
    const isFirst = this.size === 0;
    if (isFirst) await this.#destination.reserve?.(this.#encoder ? 0 : totalBytes);
    const parts = this.#verifier.add(chunk);
    if (isFirst && !isDeepStrictEqual(readProvenance(toBuffer(chunk)), this.#provenance)) {
      writeProvenance(toBuffer(chunk), this.#provenance);
      this.#outputHash = createHash("sha256");
    }
    for (const part of parts) this.#outputHash?.update(part);
    this.#batch.push(...parts);
    this.#totalBytes = totalBytes;
    if (this.size - this.#flushedSize >= BATCH_BYTES) await this.#flush({ isLast: false });
  }

  /** Writes the digest only once the input is verified, so that a stream never carries a valid digest of corrupt data. */
  async finish(): Promise<void> {
    const digest = this.#verifier.verify();
    this.#batch.push(this.#outputHash?.digest() ?? digest);
    await this.#flush({ isLast: true });
    await this.#writing;
  }

  /** Discards the batch that is being compressed, so that the destination can be closed. */
  abort(): void {
    this.#isAborted = true;
  }

  async #flush({ isLast }: { isLast: boolean }): Promise<void> {
    const parts = this.#batch.splice(0);
    this.#flushedSize = this.size;
    await this.#writing;
    this.#writing = this.#store(parts, isLast);
    // The next call reports the error.
    this.#writing.catch(() => undefined);
  }

  async #store(input: readonly Uint8Array[], isLast: boolean): Promise<void> {
    const destination = this.#destination;
    const parts = this.#encoder ? await this.#encoder.encode(Buffer.concat(input), isLast) : input;
    if (parts.length === 0 || this.#isAborted) return;
    for (const { length } of parts) this.#storedBytes += length;
    await (destination.appendAll?.(parts) ??
      destination.append(Buffer.concat(parts), this.#totalBytes));
  }
}
