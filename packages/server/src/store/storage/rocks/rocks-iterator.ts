import type { Clock } from "../../../base/env/env.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { toBuffer, compareBytes, EMPTY } from "../../../base/lib/bytes.ts";
import type { EngineEntry, EngineIterator, IterateOptions, KeyBounds } from "../engine.ts";
import type { RangeOptions, RocksEntry, RocksReader } from "./binding.ts";
import { closedError } from "./errors.ts";

/** The binding reads on the calling thread, so one call is limited to about a millisecond of work. */
const READ_ENTRIES_MAX = 512;
const READ_BYTES_MAX = 256 * 1024;
/** Both bounds must fit in the binding's key buffer of 4 KiB. */
const BOUND_BYTES_MAX = 2048;

/** Returns a range that the binding accepts, and that includes the given one. */
export function toRocksRange({ gte, lt }: KeyBounds): RangeOptions {
  const hasEnd = lt !== undefined && lt.length > 0 && lt.length <= BOUND_BYTES_MAX;
  return {
    start: gte?.length ? toBuffer(gte).subarray(0, BOUND_BYTES_MAX) : undefined,
    end: hasEnd ? toBuffer(lt) : undefined,
  };
}

export interface IteratorContext {
  readonly clock: Clock;
  readonly directory: string;
  readonly explain: (thrown: unknown) => Promise<Error>;
  readonly onClosed: (iterator: RocksIterator) => void;
}

export class RocksIterator implements EngineIterator {
  readonly #options: IterateOptions;
  readonly #context: IteratorContext;
  /** Undefined after the last entry. */
  #inner: Iterator<RocksEntry> | undefined;
  /** Thrown by every later call, so that a failed iterator is not taken for a finished one. */
  #failure: Error | undefined;

  constructor(reader: RocksReader, options: IterateOptions, context: IteratorContext) {
    this.#options = options;
    this.#context = context;
    const { gte, lt, reverse = false } = options;
    if (lt !== undefined && compareBytes(gte ?? EMPTY, lt) >= 0) return;
    const { start, end } = toRocksRange(options);
    const range = reader.getRange({
      // In reverse, the binding swaps the bounds but not the two flags.
      ...(reverse ? { start: end, end: start } : { start, end }),
      exclusiveStart: false,
      inclusiveEnd: false,
      reverse,
      values: options.keysOnly !== true,
      // Asynchronous reads use io_uring, which seccomp filters commonly deny.
      asyncIO: false,
    });
    this.#inner = range[Symbol.iterator]();
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    // Callers rely on this call to yield to the event loop.
    await yieldToEventLoop(this.#context.clock);
    if (this.#failure !== undefined) throw this.#failure;
    try {
      return this.#read(Math.min(maxItems, READ_ENTRIES_MAX));
    } catch (error) {
      this.#failure = await this.#context.explain(error);
      throw this.#failure;
    }
  }

  #read(count: number): EngineEntry[] {
    const { gte, lt, valuesOnly } = this.#options;
    const entries: EngineEntry[] = [];
    for (let bytes = 0; entries.length < count && bytes < READ_BYTES_MAX;) {
      const result = this.#inner?.next();
      if (result === undefined || result.done === true) {
        this.#release();
        break;
      }
      const { key, value = EMPTY } = result.value;
      // Long bounds were widened.
      if ((gte && compareBytes(key, gte) < 0) || (lt && compareBytes(key, lt) >= 0)) continue;
      entries.push([valuesOnly === true ? EMPTY : key, value]);
      bytes += key.length + value.length;
    }
    return entries;
  }

  async close(): Promise<void> {
    this.#failure ??= closedError(this.#context.directory);
    this.#context.onClosed(this);
    this.#release();
  }

  #release(): void {
    const inner = this.#inner;
    this.#inner = undefined;
    inner?.return?.();
  }
}
