/**
 * LevelDB reads the manifest first: it lists the tables and the numbers that are taken. Its records
 * (`level-records.ts`) are changes, one after the other. Each consists of fields: a varint tag, and the content
 * that belongs to the tag. The manifest written here has one record for everything but the tables, and one for
 * each table.
 */
import { CorruptionError } from "../../lib/corruption-error.ts";
import { VARINT_BYTES_MAX, VarintReader, writeVarint } from "../../lib/varint.ts";
import { levelKey, SEQUENCE } from "./level-block.ts";
import type { Patch } from "./level-mend.ts";
import { encodeRecords, readRecords } from "./level-records.ts";

/** A table as the manifest knows it. */
export interface TableFile {
  readonly number: number;
  readonly bytes: number;
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
}

/** The state after the last change. */
export interface Manifest {
  /** By number. */
  readonly tables: ReadonlyMap<number, TableFile>;
  /** Number of the oldest log whose content is in no table; 0 if there has been none. */
  readonly logNumber: number;
  /** Number of the last change to a key that the writer of the manifest knew. */
  readonly lastSequence: number;
  /** Repairs that the manifest needs. */
  readonly patches: readonly Patch[];
  /** Where an unreadable last record begins. */
  readonly tornAt: number | undefined;
}

const TAG = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLogNumber: 9,
} as const;
const COMPARATOR = Buffer.from("leveldb.BytewiseComparator");

/** Beyond this many bytes LevelDB moves tables from the first level to the next, and ten times as much from there. */
const FIRST_LEVEL_BYTES = 10 * 1024 * 1024;
const LAST_LEVEL = 6;

/** `nextFileNumber` is above the numbers of all files. The tables must not overlap. */
export function encodeManifest(tables: readonly TableFile[], nextFileNumber: number): Buffer {
  const level = levelFor(tables.reduce((sum, { bytes }) => sum + bytes, 0));
  const numbers = Buffer.concat([
    varints(TAG.comparator),
    withLength(COMPARATOR),
    varints(TAG.logNumber, 0),
    varints(TAG.nextFileNumber, nextFileNumber, TAG.lastSequence, SEQUENCE),
  ]);
  const files = tables.map(({ number, bytes, firstKey, lastKey }) =>
    Buffer.concat([
      varints(TAG.newFile, level, number, bytes),
      withLength(levelKey(firstKey)),
      withLength(levelKey(lastKey)),
    ]),
  );
  return encodeRecords([numbers, ...files]);
}

/** The first level for this many bytes, so that LevelDB need not move tables when it opens the database. */
function levelFor(bytes: number): number {
  let level = 1;
  for (let max = FIRST_LEVEL_BYTES; bytes >= max && level < LAST_LEVEL; max *= 10) {
    level++;
  }
  return level;
}

function varints(...values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * VARINT_BYTES_MAX);
  return bytes.subarray(
    0,
    values.reduce((at, value) => writeVarint(bytes, at, value), 0),
  );
}

function withLength(bytes: Uint8Array): Buffer {
  return Buffer.concat([varints(bytes.length), bytes]);
}

/**
 * Throws `CorruptionError`. An unreadable last record is left out. LevelDB deletes files only after the record that
 * replaces them is durable, so nothing is lost if the caller finds all files of the resulting state.
 */
export function decodeManifest(path: string, bytes: Buffer): Manifest {
  const tables = new Map<number, TableFile>();
  const numbers = new Map<number, number>();
  const visit = (record: Buffer, offset: number): void => {
    if (!applyChange(record, tables, numbers)) {
      throw new CorruptionError(path, offset, "a change of the tables is not readable");
    }
  };
  const patches: Patch[] = [];
  const end = readRecords({ path, bytes, mayFollow: () => true }, patches, visit);
  const logNumber = numbers.get(TAG.logNumber);
  const lastSequence = numbers.get(TAG.lastSequence);
  if (logNumber === undefined || lastSequence === undefined || !numbers.has(TAG.nextFileNumber)) {
    throw new CorruptionError(path, end, "it ends before it says which files count");
  }
  const tornAt = end < bytes.length ? end : undefined;
  // A manifest without a log is synced as a whole before use, and never appended to.
  if (tornAt !== undefined && logNumber === 0) {
    throw new CorruptionError(path, end, "its end is missing");
  }
  return { tables, logNumber, lastSequence, patches, tornAt };
}

/** Applies a change; false if it is not readable. */
export function applyChange(
  record: Buffer,
  tables: Map<number, TableFile>,
  numbers: Map<number, number>,
): boolean {
  const reader = new VarintReader(record);
  const bytes = (): Buffer => {
    const length = reader.next();
    const start = reader.at;
    reader.at = length < 0 ? Infinity : start + length;
    return record.subarray(start, reader.at);
  };
  while (reader.at < record.length) {
    const tag = reader.next();
    switch (tag) {
      case TAG.comparator:
        if (!bytes().equals(COMPARATOR)) return false;
        break;
      case TAG.logNumber:
      case TAG.nextFileNumber:
      case TAG.lastSequence:
      case TAG.previousLogNumber:
        numbers.set(tag, reader.next());
        break;
      case TAG.compactPointer:
        reader.next();
        bytes();
        break;
      case TAG.deletedFile:
        reader.next();
        tables.delete(reader.next());
        break;
      case TAG.newFile: {
        reader.next();
        const [number, size] = [reader.next(), reader.next()];
        tables.set(number, { number, bytes: size, firstKey: bytes(), lastKey: bytes() });
        break;
      }
      default:
        return false;
    }
  }
  return reader.at === record.length;
}
