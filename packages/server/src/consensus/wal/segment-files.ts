/** Lists the segment files of a directory, checks that none is missing, and reads them. */
import type { FileSystem } from "../../base/env/file-system.ts";
import { readFully } from "../../base/env/file-io.ts";
import { EMPTY } from "../../base/lib/bytes.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { parseSegmentName } from "./segment-header.ts";

/** Prevents a bogus file size from causing a huge allocation. */
const SEGMENT_BYTES_MAX = 2 ** 32;

/** The suffix of the copy that is kept of a segment with a torn tail. */
export const BROKEN_SUFFIX = ".broken";

export interface SegmentFile {
  readonly name: string;
  readonly path: string;
  readonly sequence: number;
  readonly firstIndex: number;
}

/** Returns the segments in ascending sequence order. */
export async function listSegmentFiles(fs: FileSystem, directory: string): Promise<SegmentFile[]> {
  const segments: SegmentFile[] = [];
  for (const name of await fs.readdir(directory)) {
    const numbers = parseSegmentName(name);
    if (numbers !== undefined) segments.push({ name, path: `${directory}/${name}`, ...numbers });
  }
  return segments.sort((a, b) => a.sequence - b.sequence);
}

/** Like `listSegmentFiles`, but rejects with `CorruptionError` if the sequence has a gap. */
export async function listSegments(fs: FileSystem, directory: string): Promise<SegmentFile[]> {
  const segments = await listSegmentFiles(fs, directory);
  for (let i = 1; i < segments.length; i++) {
    const expected = segments[i - 1]!.sequence + 1;
    if (segments[i]!.sequence !== expected) {
      throw new CorruptionError(directory, segments[i]!.name, `segment ${expected} is missing`);
    }
  }
  return segments;
}

/** Overwrites the memory of `previous`, an earlier result, if it is large enough. */
export async function readSegmentBytes(
  fs: FileSystem,
  path: string,
  previous: Uint8Array = EMPTY,
): Promise<Uint8Array> {
  const file = await fs.open(path);
  try {
    const { size } = await file.stat();
    if (size > SEGMENT_BYTES_MAX) {
      throw new CorruptionError(path, 0, `invalid segment size of ${size} bytes`);
    }
    const fits = size <= previous.buffer.byteLength;
    const bytes = fits ? new Uint8Array(previous.buffer, 0, size) : new Uint8Array(size);
    return bytes.subarray(0, await readFully(file, bytes, 0));
  } finally {
    await file.close();
  }
}
