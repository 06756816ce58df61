import { createRequire } from "node:module";
import type * as Koffi from "koffi";

interface MallocTrim {
  async(padBytes: number, done: () => void): void;
}

/** Pages that are needed again must be faulted back in, so a busy member trims no more often than this. */
const INTERVAL_MS = 5000;
/** V8 frees dead buffers in the background, shortly after a collection. */
const DELAY_MS = 50;

let mallocTrim: MallocTrim | null | undefined;
let isPending = false;
let isRunning = false;
let lastMs = -Infinity;

/** Returns null without glibc, or without the optional package koffi. */
function loadMallocTrim(): MallocTrim | null {
  if (process.platform !== "linux") return null;
  try {
    const koffi = createRequire(import.meta.url)("koffi") as typeof Koffi;
    return koffi.load(null).func("int malloc_trim(size_t)");
  } catch {
    return null;
  }
}

/** Like `trimMalloc`, for a process that is close to its limit. */
export function trimMallocNow(): void {
  if (isRunning) return;
  isRunning = true;
  if (mallocTrim === undefined) mallocTrim = loadMallocTrim();
  mallocTrim?.async(0, () => {
    isRunning = false;
    isPending = false;
    lastMs = performance.now();
  });
}

/**
 * Soon returns the free pages of all malloc arenas to the kernel, on a pool thread. By itself, glibc returns only the
 * end of an arena, so one live buffer keeps all the memory of a burst resident.
 */
export function trimMalloc(): void {
  if (isPending) return;
  isPending = true;
  setTimeout(trimMallocNow, Math.max(DELAY_MS, lastMs + INTERVAL_MS - performance.now())).unref();
}
