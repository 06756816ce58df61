import type { RandomAccessSource } from "../../env/random-access-source.ts";

/** Receives the completed fraction of the work, which never decreases. It is 1 once the file is read and verified. */
export type ProgressListener = (fraction: number) => void;

/** Some pages are read twice, so the count of bytes cannot tell when the work is complete. */
const FRACTION_MAX = 0.99;

/** Runs `read`, and reports how much of the source it has read. */
export async function readWithProgress<T>(
  source: RandomAccessSource,
  onProgress: ProgressListener | undefined,
  read: (source: RandomAccessSource) => Promise<T>,
): Promise<T> {
  if (onProgress === undefined) return read(source);
  const { name, size } = source;
  let readBytes = 0;
  const result = await read({
    name,
    size,
    read: (offset, length, into) => {
      onProgress(Math.min(readBytes / size, FRACTION_MAX));
      readBytes += length;
      return source.read(offset, length, into);
    },
  });
  onProgress(1);
  return result;
}
