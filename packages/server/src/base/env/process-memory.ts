/** Measures the process and V8's heap, and frees their garbage. */
import { createRequire } from "node:module";
import { constants, PerformanceObserver } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type * as V8 from "node:v8";
import { indexBufferBytes } from "./index-buffers.ts";
import { readAnonymousBytes } from "./process-usage.ts";
import { startCollection } from "./start-collection.ts";
import { trimMallocNow } from "./trim-malloc.ts";

const MIB = 1024 * 1024;
const RELEASE_ROUNDS = 40;
const RELEASE_PAUSE_MS = 250;

/** All sizes include garbage. */
export interface MemorySample {
  /** The old generation. */
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** The part of `bufferBytes` that belongs to key indexes. */
  readonly indexBytes: number;
}

export interface ProcessMemory {
  /** V8 aborts the process before its old generation exceeds this size. */
  readonly heapBytesMax: number;
  /** Increases with each full collection that ends after the first call of `collect`. */
  readonly collections: number;
  sample(): MemorySample;
  /** Returns the anonymous resident memory, if the system reports it. This costs more than `sample`. */
  residentBytes(): number | undefined;
  /** Starts a full collection that does not block the event loop. */
  collect(): void;
  /** Starts returning freed memory to the kernel. */
  trim(): void;
}

/** V8 reports only the sum of both generations' limits. The young one is a small part, unless an option sets either. */
export function oldGenerationBytesMax(heapSizeLimit: number, options: string): number {
  const read = (space: string): number => {
    const pattern = new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, "g");
    return Number([...options.matchAll(pattern)].at(-1)?.[1] ?? 0) * MIB;
  };
  return Math.min(heapSizeLimit, read("old") || heapSizeLimit - 3 * read("semi"));
}

class NodeMemory implements ProcessMemory {
  readonly #v8 = createRequire(import.meta.url)("node:v8") as typeof V8;
  readonly heapBytesMax = oldGenerationBytesMax(
    this.#v8.getHeapStatistics().heap_size_limit,
    [process.env["NODE_OPTIONS"], ...process.execArgv].join(" "),
  );
  collections = 0;
  readonly trim = trimMallocNow;
  #observer: PerformanceObserver | undefined;

  sample(): MemorySample {
    let heapBytes = 0;
    for (const space of this.#v8.getHeapSpaceStatistics()) {
      if (!space.space_name.startsWith("new_")) heapBytes += space.space_used_size;
    }
    // V8 subtracts the buffers that a collection has freed only when the next one is allocated.
    if (this.#observer !== undefined) Buffer.allocUnsafeSlow(128);
    const bufferBytes = this.#v8.getHeapStatistics().external_memory;
    return { heapBytes, bufferBytes, indexBytes: indexBufferBytes() };
  }

  residentBytes(): number | undefined {
    return readAnonymousBytes();
  }

  collect(): void {
    if (this.#observer === undefined) {
      this.#observer = new PerformanceObserver((list) => {
        for (const entry of list.getEntries()) {
          const { kind } = (entry as unknown as { detail: { kind: number } }).detail;
          if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.collections++;
        }
      });
      this.#observer.observe({ entryTypes: ["gc"] });
    }
    startCollection();
  }
}

let shared: ProcessMemory | undefined;

/** All members of a process share one instance, and with it one observer. */
export function processMemory(): ProcessMemory {
  return (shared ??= new NodeMemory());
}

/** Collects the index of a member that has stopped. It gives up, because another member of the process may have one too. */
export async function releaseMemory(): Promise<void> {
  const memory = processMemory();
  const targetBytes = indexBufferBytes() / 2;
  for (let round = 0; round < RELEASE_ROUNDS && indexBufferBytes() > targetBytes; round++) {
    memory.collect();
    await sleep(RELEASE_PAUSE_MS);
  }
  memory.trim();
}
