import { type Engine, EngineError, type EngineSnapshot } from "../engine.ts";

/**
 * Reads the values of keys that are known to exist, returning undefined for unreadable ones. A single corrupt
 * value makes LevelDB fail the whole read, and a bit flip in a Bloom filter hides a key from lookups but not
 * from iterators. Missing keys are therefore retried one at a time with an iterator.
 */
export async function readBlocks(
  engine: Engine,
  keys: readonly Uint8Array[],
  snapshot: EngineSnapshot,
): Promise<(Uint8Array | undefined)[]> {
  const blocks = await ignoreCorruption(engine.getMany(keys, snapshot));
  if (blocks !== undefined && !blocks.includes(undefined)) return blocks;
  const found: (Uint8Array | undefined)[] = [];
  for (const [index, key] of keys.entries()) {
    found.push(
      blocks?.[index] ?? (await ignoreCorruption(readWithIterator(engine, key, snapshot))),
    );
  }
  return found;
}

/** Like `readBlocks`, but synchronous, for one key, and without the iterator fallback. */
export function readBlock(engine: Engine, key: Uint8Array): Uint8Array | undefined {
  try {
    return engine.get(key);
  } catch (error) {
    if (isCorrupt(error)) return undefined;
    throw error;
  }
}

async function readWithIterator(
  engine: Engine,
  key: Uint8Array,
  snapshot: EngineSnapshot,
): Promise<Uint8Array | undefined> {
  const lt = Buffer.concat([key, Uint8Array.of(0)]);
  const iterator = engine.iterate({ gte: key, lt, snapshot });
  try {
    const [entry] = await iterator.next(1);
    return entry?.[1];
  } finally {
    await iterator.close();
  }
}

async function ignoreCorruption<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (isCorrupt(error)) return undefined;
    throw error;
  }
}

function isCorrupt(error: unknown): boolean {
  return error instanceof EngineError && error.code === "engine/corrupt";
}
