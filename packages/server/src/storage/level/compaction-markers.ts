/**
 * A manual compaction rewrites a table of the bottom level only if a table above overlaps it. Garbage gets there with
 * a flushed memtable, or while a snapshot pins it, and would stay for ever. A marker, which is the tombstone of a key that
 * does not exist, creates the overlap.
 */
import { type Engine, type EngineBatch, ListBatch } from "../engine.ts";
import type { TableFile } from "./level-manifest.ts";
import { isTombstone, userKey } from "./manifest-follower.ts";

/** One marker for each table that overlaps [gte, lt). No other write may run until the batch is written. */
export async function compactionMarkers(
  engine: Pick<Engine, "getMany">,
  tables: Iterable<TableFile>,
  { gte, lt }: { readonly gte: Uint8Array; readonly lt: Uint8Array },
): Promise<EngineBatch> {
  const keys: Uint8Array[] = [];
  for (const { firstKey, lastKey } of tables) {
    const [first, last] = [userKey(firstKey), userKey(lastKey)];
    if (last.compare(gte) < 0 || first.compare(lt) >= 0) continue;
    if (!first.equals(last)) {
      keys.push(Buffer.concat([first.compare(gte) < 0 ? gte : first, Uint8Array.of(0)]));
    } else if (isTombstone(firstKey)) {
      keys.push(first);
    }
  }
  const values = await engine.getMany(keys);
  const markers = new ListBatch();
  for (const [at, key] of keys.entries()) if (values[at] === undefined) markers.delete(key);
  return markers;
}
