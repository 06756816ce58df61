/** A way to corrupt a file: remove it, truncate it, or flip a bit at a seeded random offset. */
import { readFileSync, truncateSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Random } from "../diff/random.ts";

export interface Corruption {
  readonly file: string;
  readonly description: string;
  readonly apply: (dataDir: string) => void;
}

export function removals(files: readonly string[]): Corruption[] {
  return files.map((file) => ({
    file,
    description: "removed",
    apply: (dataDir) => unlinkSync(join(dataDir, file)),
  }));
}

/** Truncates each file to half its size. Skips empty files. */
export function truncations(dataDir: string, files: readonly string[]): Corruption[] {
  return files.flatMap((file) => {
    const half = Math.floor(readFileSync(join(dataDir, file)).length / 2);
    if (half === 0) return [];
    const apply = (copy: string): void => truncateSync(join(copy, file), half);
    return [{ file, description: `truncated at ${half}`, apply }];
  });
}

/** Returns `count` bit flips, spread evenly over the files. Skips the zero padding at the end of a log. */
export function bitFlips(
  dataDir: string,
  files: readonly string[],
  { count, seed }: { readonly count: number; readonly seed: number },
): Corruption[] {
  const random = new Random(seed);
  const lengths = files.map((file) => unpaddedLength(readFileSync(join(dataDir, file))));
  const nonEmpty = files.filter((_file, index) => lengths[index]! > 0);
  return Array.from({ length: count }, (_none, index) => {
    const file = nonEmpty[index % nonEmpty.length]!;
    const offset = random.below(lengths[files.indexOf(file)]!);
    const bit = random.below(8);
    const apply = (copy: string): void => {
      const bytes = readFileSync(join(copy, file));
      bytes[offset]! ^= 1 << bit;
      writeFileSync(join(copy, file), bytes);
    };
    return { file, description: `bit ${bit} flipped at ${offset}`, apply };
  });
}

function unpaddedLength(bytes: Buffer): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  return end;
}
