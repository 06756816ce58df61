import { directoryEntry } from "./block-directory.ts";
import { engineKey, iterateBucket } from "../bucket-iterator.ts";
import { buckets } from "../buckets.ts";
import { sealValue } from "../checked-value.ts";
import { type Engine, ListBatch } from "../engine.ts";
import { entryBatches } from "../entry-batches.ts";

const { keyValue, keyValueBlocks } = buckets;

/** Rebuilds each corrupt `keyValueBlocks` page from the keys of the blocks between it and the next page. */
export async function repairDirectory(engine: Engine): Promise<void> {
  const pages: { readonly key: Uint8Array; readonly isCorrupt: boolean }[] = [];
  for await (const entries of entryBatches(
    iterateBucket(engine, keyValueBlocks, { corruptAsEmpty: true }),
  )) {
    pages.push(...entries.map(([key, page]) => ({ key, isCorrupt: page.length === 0 })));
  }
  const batch = new ListBatch();
  for (const [index, { key, isCorrupt }] of pages.entries()) {
    if (!isCorrupt) continue;
    const next = pages[index + 1]?.key;
    const stored = engineKey(keyValueBlocks, key);
    const entries = await readDirectoryEntries(engine, key, next);
    if (entries.length === 0) batch.delete(stored);
    else batch.put(stored, sealValue(stored, Buffer.concat(entries)));
  }
  await engine.write(batch);
}

async function readDirectoryEntries(
  engine: Engine,
  from: Uint8Array,
  below: Uint8Array | undefined,
): Promise<Uint8Array[]> {
  const found: Uint8Array[] = [];
  const range = {
    gte: engineKey(keyValue, from),
    lt: below === undefined ? Uint8Array.of(keyValue + 1) : engineKey(keyValue, below),
  };
  for await (const blocks of entryBatches(engine.iterate({ ...range, keysOnly: true }))) {
    found.push(...blocks.map(([key]) => directoryEntry(key.subarray(1))));
  }
  return found;
}
