import type { BucketIterator } from "./backend.ts";
import type { EngineEntry } from "./engine.ts";

const ITEMS_PER_READ = 512;

/** Yields all entries of an iterator in batches. Closes the iterator even if the caller exits the loop early. */
export async function* entryBatches(
  iterator: BucketIterator,
): AsyncGenerator<readonly EngineEntry[]> {
  try {
    for (;;) {
      const entries = await iterator.next(ITEMS_PER_READ);
      if (entries.length === 0) return;
      yield entries;
    }
  } finally {
    await iterator.close();
  }
}
