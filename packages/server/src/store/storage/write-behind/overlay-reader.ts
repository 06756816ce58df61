import { bytesToKey, compareBytes, EMPTY } from "../../../base/lib/bytes.ts";
import { assert } from "../../../base/lib/assert.ts";
import type {
  EngineBatch,
  EngineEntry,
  EngineIterator,
  EngineReader,
  EngineSnapshot,
  IterateOptions,
} from "../engine.ts";

type Write = readonly [key: Uint8Array, value: Uint8Array | undefined];

/** Reads an engine as if some batches had been written to it. */
export class OverlayReader implements EngineReader {
  readonly #engine: EngineReader;
  readonly #writes = new Map<string, Write>();

  /** Copies the batches. The last write to a key wins. */
  constructor(engine: EngineReader, batches: readonly EngineBatch[]) {
    this.#engine = engine;
    for (const batch of batches) {
      for (let index = 0; index < batch.size; index++) {
        const [key, value] = [Buffer.from(batch.keyAt(index)), batch.valueAt(index)];
        this.#writes.set(bytesToKey(key), [key, value && Buffer.from(value)]);
      }
    }
  }

  snapshot(): EngineSnapshot {
    return this.#engine.snapshot();
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    const write = this.#writes.get(bytesToKey(key));
    return write === undefined ? this.#engine.get(key, snapshot) : write[1];
  }

  iterate(options: IterateOptions = {}): EngineIterator {
    assert(options.reverse !== true, "an overlay cannot be iterated in reverse");
    const { gte, lt, keysOnly, valuesOnly } = options;
    const inner = this.#engine.iterate({ ...options, valuesOnly: false, memory: undefined });
    const writes = [...this.#writes.values()]
      .filter(
        ([key]) => (!gte || compareBytes(key, gte) >= 0) && (!lt || compareBytes(key, lt) < 0),
      )
      .sort(([a], [b]) => compareBytes(a, b));
    const entries = merge(inner, writes);
    return {
      async next(maxItems) {
        const batch: EngineEntry[] = [];
        for (let bytes = 0; batch.length < maxItems && bytes < BATCH_BYTES;) {
          const { done, value: entry } = await entries.next();
          if (done === true) break;
          batch.push([valuesOnly ? EMPTY : entry[0], keysOnly ? EMPTY : entry[1]]);
          bytes += entry[1].length;
        }
        return batch;
      },
      close: () => inner.close(),
    };
  }
}

const BATCH_BYTES = 256 * 1024;
const READ_ITEMS = 256;

async function* merge(
  stored: EngineIterator,
  writes: readonly Write[],
): AsyncGenerator<EngineEntry, void> {
  let next = 0;
  /** Yields the remaining writes up to and including `last`, without the deletes. */
  function* takeThrough(last: Uint8Array | undefined): Generator<EngineEntry> {
    while (next < writes.length && (!last || compareBytes(writes[next]![0], last) <= 0)) {
      const [key, value] = writes[next++]!;
      if (value !== undefined) yield [key, value];
    }
  }
  for (;;) {
    const batch = await stored.next(READ_ITEMS);
    if (batch.length === 0) break;
    for (const entry of batch) {
      yield* takeThrough(entry[0]);
      const isReplaced = next > 0 && compareBytes(writes[next - 1]![0], entry[0]) === 0;
      if (!isReplaced) yield entry;
    }
  }
  yield* takeThrough(undefined);
}
