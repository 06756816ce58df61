/** A way to corrupt a file: remove it, truncate it, zero a sector, or flip a bit at a seeded random offset. */
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Random } from "../diff/random.ts";
import type { PreparedStore } from "./prepared-store.ts";

const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;

export interface Corruption {
  readonly file: string;
  readonly description: string;
  /** The start of a truncation or a zeroed sector. */
  readonly offset?: number;
  readonly apply: (dataDir: string) => void;
}

export function removals(files: readonly string[]): Corruption[] {
  return files.map((file) => ({
    file,
    description: "removed",
    apply: (dataDir) => rmSync(join(dataDir, file), { recursive: true }),
  }));
}

/** Truncates each file to half its size. Skips empty files. */
export function truncations(dataDir: string, files: readonly string[]): Corruption[] {
  return files.flatMap((file) => {
    const half = Math.floor(readFileSync(join(dataDir, file)).length / 2);
    return half === 0 ? [] : [truncation(file, half)];
  });
}

function truncation(file: string, offset: number): Corruption {
  const apply = (copy: string): void => truncateSync(join(copy, file), offset);
  return { file, description: `truncated at ${offset}`, offset, apply };
}

export function zeroedSector(file: string, offset: number): Corruption {
  const apply = (copy: string): void => {
    const bytes = readFileSync(join(copy, file));
    writeFileSync(
      join(copy, file),
      bytes.fill(0, offset, Math.min(offset + SECTOR_BYTES, bytes.length)),
    );
  };
  return { file, description: `zeroed at ${offset}`, offset, apply };
}

/** Returns `count` zeroed sectors, truncations and removals in turn, except those that look like the result of a crash. */
export function randomDamage(
  { dataDir, files: all, isKilled }: PreparedStore,
  files: readonly string[],
  { count, seed }: { readonly count: number; readonly seed: number },
): Corruption[] {
  const random = new Random(seed);
  const segments = all.filter((file) => file.endsWith(".wal"));
  const drawn: Corruption[] = [];
  while (drawn.length < count) {
    const file = random.pick(files);
    const length = unpaddedLength(readFileSync(join(dataDir, file)));
    const offset = random.below(Math.max(1, length));
    const kinds: readonly (readonly [Corruption, looksLikeCrash: boolean])[] = [
      [zeroedSector(file, offset - (offset % SECTOR_BYTES)), offset > length - PAGE_BYTES],
      [truncation(file, offset), offset % PAGE_BYTES === 0],
      [removals([file])[0]!, segments.length > 1],
    ];
    const [corruption, looksLikeCrash] = kinds[drawn.length % kinds.length]!;
    if (!(isKilled && file === segments.at(-1) && looksLikeCrash)) drawn.push(corruption);
  }
  return drawn;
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
