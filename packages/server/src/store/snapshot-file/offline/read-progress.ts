import type { RandomAccessSource } from "../../../base/env/random-access-source.ts";

/** Receives the completed fraction of the work, which never decreases. It is 1 once the file is read and verified. */
export type ProgressListener = (fraction: number) => void;

/** The count of bytes cannot tell when the work is complete. */
const FRACTION_MAX = 0.99;

/** Runs `work`, which reports how many of `totalBytes` it has processed so far. */
export async function withProgress<T>(
  totalBytes: number,
  onProgress: ProgressListener | undefined,
  work: (report: (bytes: number) => void) => Promise<T>,
): Promise<T> {
  const result = await work((bytes) => onProgress?.(Math.min(bytes / totalBytes, FRACTION_MAX)));
  onProgress?.(1);
  return result;
}

/** Reports the bytes requested so far. They measure the progress if no digest is computed. */
export function countReads(
  source: RandomAccessSource,
  report: (bytes: number) => void,
): RandomAccessSource {
  let readBytes = 0;
  return {
    name: source.name,
    size: source.size,
    read: (offset, length, into) => {
      readBytes += length;
      report(readBytes);
      return source.read(offset, length, into);
    },
  };
}
