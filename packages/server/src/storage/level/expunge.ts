/**
 * Ensures that no LevelDB file contains deleted or overwritten data, which LevelDB's own compactions do not guarantee.
 */
import { EngineError } from "../engine.ts";
import { isSingleValue } from "./compaction-markers.ts";
import type { TableFile } from "./manifest.ts";

const PASSES_MAX = 4;
const LEVELS = [0, 1, 2, 3, 4, 5, 6];

export interface ExpungeTarget {
  /** The live tables by number, as of the last flush or compaction. */
  readonly tables: ReadonlyMap<number, TableFile>;
  readonly tableCountAt: (level: number) => number;
  readonly flush: () => Promise<void>;
  readonly compact: () => Promise<void>;
}

/**
 * A manual compaction merges all levels into the level that was deepest when it started. A concurrent
 * background compaction may move garbage below that level, and errors are not reported. A pass therefore
 * succeeds only if the tree is no deeper afterward and all tables were replaced.
 */
export async function expunge({
  tables,
  tableCountAt,
  flush,
  compact,
}: ExpungeTarget): Promise<void> {
  const deepestLevel = (): number =>
    Math.max(1, ...LEVELS.filter((level) => tableCountAt(level) > 0));
  for (let pass = 0; pass < PASSES_MAX; pass++) {
    await flush();
    const depth = deepestLevel();
    const before = [...tables.values()].filter((table) => !isSingleValue(table));
    await compact();
    if (deepestLevel() <= depth && !before.some(({ number }) => tables.has(number))) return;
  }
  throw new EngineError("engine/io", "the storage engine failed to rewrite all of its tables");
}

/** Returns the tables that are not live, and all logs except the newest. */
export function findObsoleteFiles(
  names: readonly string[],
  tables: ReadonlyMap<number, TableFile>,
): string[] {
  const fileNumber = (name: string): number => Number.parseInt(name, 10);
  const logs = names.filter((name) => name.endsWith(".log"));
  return [
    ...names.filter((name) => name.endsWith(".ldb") && !tables.has(fileNumber(name))),
    ...logs.sort((a, b) => fileNumber(a) - fileNumber(b)).slice(0, -1),
  ];
}
