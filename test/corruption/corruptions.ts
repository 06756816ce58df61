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
  /** True if a crash can leave the same log, so that only the store can reveal the damage. */
  readonly looksLikeCrash?: boolean;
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

/** Returns `count` zeroed sectors, truncations and removals in turn. */
export function randomDamage(
  store: PreparedStore,
  files: readonly string[],
  { count, seed }: { readonly count: number; readonly seed: number },
): Corruption[] {
  const random = new Random(seed);
  return Array.from({ length: count }, (_none, index) => {
    const file = random.pick(files);
    const length = unpaddedLength(readFileSync(join(store.dataDir, file)));
    const offset = random.below(Math.max(1, length));
    return damageAt(store, file, offset)[index % 3]!;
  });
}

/** Returns a lost sector in the last write, cuts at a page among the last writes and anywhere, and a missing last segment. */
export function tailDamage(store: PreparedStore, seed: number): Corruption[] {
  const random = new Random(seed);
  const file = store.files.findLast((name) => name.endsWith(".wal"))!;
  const lastPage = findLastPage(store, file);
  const [zeroed, , removal] = damageAt(store, file, lastPage);
  const cuts = [Math.min(10, lastPage / PAGE_BYTES), lastPage / PAGE_BYTES].map(
    (pages) => damageAt(store, file, lastPage - PAGE_BYTES * random.below(pages))[1],
  );
  return [zeroed, ...cuts, removal];
}

function damageAt(
  store: PreparedStore,
  file: string,
  offset: number,
): [zeroed: Corruption, truncated: Corruption, removed: Corruption] {
  const segments = store.files.filter((name) => name.endsWith(".wal"));
  const isTail = store.isKilled && file === segments.at(-1);
  const isInLastWrite = isTail && offset >= findLastPage(store, file);
  return [
    { ...zeroedSector(file, offset - (offset % SECTOR_BYTES)), looksLikeCrash: isInLastWrite },
    { ...truncation(file, offset), looksLikeCrash: isTail && offset % SECTOR_BYTES === 0 },
    { ...removals([file])[0]!, looksLikeCrash: isTail && segments.length > 1 },
  ];
}

function findLastPage({ dataDir }: PreparedStore, file: string): number {
  const last = unpaddedLength(readFileSync(join(dataDir, file))) - 1;
  return last - (last % PAGE_BYTES);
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
