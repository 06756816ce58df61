/**
 * A manual compaction rewrites a bottom-level table only if a table above overlaps it. Garbage can reach the
 * bottom level with a flushed memtable or while a snapshot pins it, and would then stay forever. A marker,
 * which is a tombstone for a nonexistent key, creates the overlap.
 */
import { type Engine, type EngineBatch, ListBatch } from "../engine.ts";
import type { TableFile } from "./manifest.ts";
import { isTombstone, userKey } from "./manifest-follower.ts";

/**
 * Returns one marker per table that overlaps [gte, lt). The caller must allow no other writes until the batch is
 * written.
 */
export async function compactionMarkers(
  engine: Pick<Engine, "getMany">,
  tables: Iterable<TableFile>,
  { gte, lt }: { readonly gte: Uint8Array; readonly lt: Uint8Array },
): Promise<EngineBatch> {
  const keys: Uint8Array[] = [];
  const toRewrite: Uint8Array[] = [];
  for (const table of tables) {
    const { firstKey, lastKey } = table;
    const [first, last] = [userKey(firstKey), userKey(lastKey)];
    if (last.compare(gte) < 0 || first.compare(lt) >= 0) continue;
    if (!first.equals(last)) {
      keys.push(Buffer.concat([first.compare(gte) < 0 ? gte : first, Uint8Array.of(0)]));
    } else if (isTombstone(firstKey)) {
      keys.push(first);
    } else if (!isSingleValue(table)) {
      toRewrite.push(first);
    }
  }
  const values = await engine.getMany(keys);
  const markers = new ListBatch();
  for (const [index, key] of keys.entries()) if (values[index] === undefined) markers.delete(key);
  // No other key can overlap a table that holds only versions of one key, so rewrite that key's current state.
  for (const [index, value] of (await engine.getMany(toRewrite)).entries()) {
    if (value === undefined) markers.delete(toRewrite[index]!);
    else markers.put(toRewrite[index]!, value);
  }
  return markers;
}

/**
 * True if the table holds exactly one value. Such a table needs no marker, because the value is either live or
 * overlapped by the write that replaced it.
 */
export function isSingleValue({ firstKey, lastKey }: TableFile): boolean {
  return Buffer.compare(firstKey, lastKey) === 0 && !isTombstone(firstKey);
}
