/**
 * Reads etcd's write-ahead log.
 *
 *   frame  := length:u56  (0x80 | padding length):u8  record  padding      (little-endian)
 *   record := protobuf { 1: type, 2: crc, 3: data }
 *
 * The CRC-32C runs on over the data of all records. An entry replaces those from its index on.
 */
import { DecodeError } from "@kvorum/proto";
import { readFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import type { Identity } from "../../../member/member-options.ts";
import type { Entry, HardState, SnapshotMetadata } from "../../../consensus/raft/messages.ts";
import { parseSegmentName } from "../../../consensus/wal/segment-header.ts";
import {
  decodeEtcdConfState,
  decodeEtcdEntry,
  decodeEtcdHardState,
  Fields,
} from "../etcd-protocol/raftpb.ts";

export interface EtcdRecord {
  readonly identity?: Identity;
  readonly entry?: Entry;
  readonly hardState?: HardState;
  readonly snapshot?: SnapshotMetadata;
}

const TYPE = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const LENGTH_BYTES = 8;
const SECTOR_BYTES = 512;

/** Returns the names of the log's files in order. Kvorum's files have the same form. */
export async function listEtcdSegments(fs: FileSystem, directory: string): Promise<string[]> {
  return (await fs.readdir(directory)).filter((name) => parseSegmentName(name) !== undefined);
}

function toRecord(type: number, data: Uint8Array): EtcdRecord {
  if (type === TYPE.entry) return { entry: decodeEtcdEntry(data) };
  if (type === TYPE.state) return { hardState: decodeEtcdHardState(data) };
  if (type === TYPE.crc) return {};
  const fields = new Fields(data);
  if (type === TYPE.metadata) {
    return { identity: { memberId: fields.id(1), clusterId: fields.id(2) } };
  }
  if (type !== TYPE.snapshot) throw new DecodeError(`unknown record type ${type}`);
  const confState = decodeEtcdConfState(fields.bytes(3));
  return { snapshot: { index: fields.number(1), term: fields.number(2), confState } };
}

/** A write that a crash has interrupted leaves whole sectors of the preallocated file zero. */
function hasZeroSector(file: Buffer, start: number, end: number): boolean {
  for (let from = start; from < end;) {
    const to = Math.min(end, from - (from % SECTOR_BYTES) + SECTOR_BYTES);
    if (file.subarray(from, to).every((byte) => byte === 0)) return true;
    from = to;
  }
  return false;
}

class SegmentReader {
  /** Undefined until the first file's first record has set it. */
  #crc: number | undefined;

  *read(file: Buffer, path: string, isLast: boolean): Generator<EtcdRecord> {
    for (let offset = 0; offset + LENGTH_BYTES <= file.length;) {
      const header = file.readBigUInt64LE(offset);
      if (header === 0n) return;
      const start = offset + LENGTH_BYTES;
      const end = start + Number(BigInt.asUintN(56, header));
      const padded = end + (header >> 63n === 0n ? 0 : Number((header >> 56n) & 7n));
      try {
        if (padded > file.length) throw new DecodeError("a record exceeds the file");
        yield this.#decode(file.subarray(start, end));
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        if (isLast && (padded > file.length || hasZeroSector(file, start, padded))) return;
        throw new CorruptionError(path, offset, error.message);
      }
      offset = padded;
    }
  }

  #decode(bytes: Buffer): EtcdRecord {
    const fields = new Fields(bytes);
    const [type, stored, data] = [fields.number(1), fields.number(2), fields.bytes(3)];
    const crc = type === TYPE.crc ? (this.#crc ?? stored) : crc32c(data, this.#crc ?? 0);
    if (crc !== stored) throw new DecodeError("checksum mismatch");
    this.#crc = crc;
    return toRecord(type, data);
  }
}

/** Yields all records, which alias one file's bytes. Ignores a torn tail. Throws `CorruptionError`. */
export async function* readEtcdWal(
  fs: FileSystem,
  directory: string,
): AsyncGenerator<Iterable<EtcdRecord>> {
  const names = await listEtcdSegments(fs, directory);
  const reader = new SegmentReader();
  for (const name of names) {
    const path = `${directory}/${name}`;
    const bytes = await readFile(fs, path);
    yield reader.read(
      Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
      path,
      name === names.at(-1),
    );
  }
}
