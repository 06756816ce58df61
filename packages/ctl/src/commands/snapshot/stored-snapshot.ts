/** Reads the plain and the compressed snapshots in a directory. */
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { PROVENANCE_END, readProvenance, type SnapshotProvenance } from "@kvorum/proto";
import { DIGEST_BYTES, DigestError, DigestVerifier } from "../shared/snapshot-digest.ts";
import type { DirectoryEntry, SnapshotDirectory } from "./snapshot-directory.ts";

export interface StoredSnapshot {
  readonly name: string;
  readonly provenance: SnapshotProvenance | undefined;
  /** The uncompressed size that the first page states. */
  readonly bytes: number;
  /** The size after any compression. */
  readonly storedBytes: number;
  readonly isComplete: boolean;
}

/** The offsets in bbolt's meta page. */
const [PAGE_SIZE_OFFSET, PAGE_COUNT_OFFSET] = [24, 56];
/** A gzip file ends with its uncompressed size, modulo 2^32. */
const ISIZE_BYTES = 4;
const CHUNK_BYTES = 256 * 1024;

/** An overlapping run may have deleted the file. */
export function isMissing(error: unknown): boolean {
  const { code, kind, cause } = error as { code?: unknown; kind?: string; cause?: unknown };
  return code === "ENOENT" || kind === "not-found" || (cause instanceof Error && isMissing(cause));
}

export function isCorrupt(error: unknown): boolean {
  return (
    error instanceof DigestError || String((error as NodeJS.ErrnoException).code).startsWith("Z_")
  );
}

export function readUncompressed(
  directory: SnapshotDirectory,
  name: string,
): AsyncIterable<Uint8Array> {
  const chunks = directory.read(name);
  if (!name.endsWith(".gz")) return chunks;
  return pipeline(chunks, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined);
}

/** Pads a shorter input with zeros. */
async function readStart(chunks: AsyncIterable<Uint8Array>, length: number): Promise<Buffer> {
  let start = Buffer.alloc(0);
  for await (const chunk of chunks) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= length) break;
  }
  return Buffer.concat([start], length);
}

/** Reads only both ends of the file. Resolves to undefined if it is gone. */
export async function inspectStored(
  directory: SnapshotDirectory,
  entry: DirectoryEntry,
): Promise<StoredSnapshot | undefined> {
  const { name, bytes: storedBytes } = entry;
  try {
    const head = await readStart(readUncompressed(directory, name), PROVENANCE_END);
    const pages = Number(head.readBigUInt64LE(PAGE_COUNT_OFFSET));
    const bytes = pages * head.readUInt32LE(PAGE_SIZE_OFFSET) + DIGEST_BYTES;
    const stored = { name, provenance: readProvenance(head), bytes, storedBytes };
    if (!name.endsWith(".gz") || pages === 0)
      return { ...stored, isComplete: entry.bytes === bytes };
    const end = await readStart(directory.read(name, entry.bytes - ISIZE_BYTES), ISIZE_BYTES);
    return { ...stored, isComplete: end.readUInt32LE() === bytes % 2 ** 32 };
  } catch (error) {
    if (isMissing(error)) return undefined;
    if (isCorrupt(error))
      return { name, provenance: undefined, bytes: 0, storedBytes, isComplete: false };
    throw error;
  }
}

export async function matchesDigest(directory: SnapshotDirectory, name: string): Promise<boolean> {
  const verifier = new DigestVerifier();
  try {
    for await (const chunk of readUncompressed(directory, name)) verifier.add(chunk);
    verifier.verify();
    return true;
  } catch (error) {
    if (isMissing(error) || isCorrupt(error)) return false;
    throw error;
  }
}
