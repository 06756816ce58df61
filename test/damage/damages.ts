/** A way to corrupt a file: remove it, truncate it, or flip a bit at a seeded random offset. */
import { readFileSync, truncateSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Random } from "../diff/random.ts";

export interface Damage {
  readonly file: string;
  readonly what: string;
  readonly apply: (dataDir: string) => void;
}

export function removals(files: readonly string[]): Damage[] {
  return files.map((file) => ({
    file,
    what: "removed",
    apply: (dataDir) => unlinkSync(join(dataDir, file)),
  }));
}

/** Truncates each file to half its size. Skips empty files. */
export function cuts(dataDir: string, files: readonly string[]): Damage[] {
  return files.flatMap((file) => {
    const half = Math.floor(readFileSync(join(dataDir, file)).length / 2);
    if (half === 0) return [];
    const apply = (copy: string): void => truncateSync(join(copy, file), half);
    return [{ file, what: `truncated at ${half}`, apply }];
  });
}

/** Returns `count` bit flips, spread evenly over the files. Skips the zero padding at the end of a log. */
export function flips(
  dataDir: string,
  files: readonly string[],
  { count, seed }: { readonly count: number; readonly seed: number },
): Damage[] {
  const random = new Random(seed);
  const lengths = files.map((file) => contentBytes(readFileSync(join(dataDir, file))));
  const filled = files.filter((_file, at) => lengths[at]! > 0);
  return Array.from({ length: count }, (_none, at) => {
    const file = filled[at % filled.length]!;
    const place = random.below(lengths[files.indexOf(file)]!);
    const bit = random.below(8);
    const apply = (copy: string): void => {
      const bytes = readFileSync(join(copy, file));
      bytes[place]! ^= 1 << bit;
      writeFileSync(join(copy, file), bytes);
    };
    return { file, what: `bit ${bit} flipped at ${place}`, apply };
  });
}

function contentBytes(bytes: Buffer): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  return end;
}
