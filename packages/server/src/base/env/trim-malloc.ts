import { createRequire } from "node:module";
import type * as Koffi from "koffi";
import { readAnonymousBytes } from "./process-usage.ts";

interface Glibc {
  readonly mallocTrim: { async(padBytes: number, done: () => void): void };
  mallopt(parameter: number, value: number): number;
}

const MIB = 1024 * 1024;
/** Pages that are needed again must be faulted back in, so a busy member usually trims no more often than this. */
const INTERVAL_MS = 5000;
/**
 * A member that has grown this much since its last trim does not wait for the interval. Smaller growth is mostly the dead
 * buffers that V8 allows between two collections, whose pages are reused at once. Buffers of mixed sizes and lifetimes
 * spread over the whole arena instead, and can make twice as many free pages resident within the interval.
 */
const GROWTH_BYTES_MAX = 64 * MIB;
/** V8 frees dead buffers in the background, shortly after a collection. */
const DELAY_MS = 50;

/** The parameters of mallopt(3). */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const TRIM_THRESHOLD_BYTES = MIB;
/** Above the size of a request, whose buffer would otherwise cost a mapping of its own. */
const MMAP_THRESHOLD_BYTES = 4 * MIB;

let glibc: Glibc | null | undefined;
let timer: NodeJS.Timeout | undefined;
let earlyTimer: NodeJS.Timeout | undefined;
let isRunning = false;
let hasThresholds = false;
let lastMs = -Infinity;
let trimmedBytes = Infinity;

/** Returns null without glibc, or without the optional package koffi. */
function loadGlibc(): Glibc | null {
  if (process.platform !== "linux") return null;
  try {
    const koffi = createRequire(import.meta.url)("koffi") as typeof Koffi;
    const library = koffi.load(null);
    return {
      mallocTrim: library.func("int malloc_trim(size_t)"),
      mallopt: library.func("int mallopt(int, int)"),
    };
  } catch {
    return null;
  }
}

function getGlibc(): Glibc | null {
  if (glibc === undefined) glibc = loadGlibc();
  return glibc;
}

/** Like `trimMalloc`, for a process that is close to its limit. It changes no setting, so it suits an embedded member. */
export function trimMallocNow(): void {
  if (isRunning) return;
  isRunning = true;
  getGlibc()?.mallocTrim.async(0, () => {
    isRunning = false;
    for (const pending of [timer, earlyTimer]) clearTimeout(pending);
    timer = earlyTimer = undefined;
    lastMs = performance.now();
    trimmedBytes = readAnonymousBytes() ?? Infinity;
  });
}

/**
 * `malloc_trim` skips the end of every arena but the main one. glibc returns such an end only above its trim threshold,
 * which it raises to as much as 64 MiB once a large buffer has been freed. Each worker thread that exits would thus leave
 * its buffers' pages resident. Setting either threshold stops the adjustment of both.
 */
function setThresholds(): void {
  if (hasThresholds) return;
  hasThresholds = true;
  getGlibc()?.mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD_BYTES);
  getGlibc()?.mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
}

/**
 * Soon returns the free pages of all malloc arenas to the kernel, on a pool thread. By itself, glibc returns only the
 * end of an arena, so one live buffer keeps all the memory of a burst resident.
 */
export function trimMalloc(): void {
  const trimAfter = (delayMs: number): NodeJS.Timeout =>
    setTimeout(() => {
      setThresholds();
      trimMallocNow();
    }, delayMs).unref();
  const grownBytes = (readAnonymousBytes() ?? 0) - trimmedBytes;
  if (grownBytes > GROWTH_BYTES_MAX) earlyTimer ??= trimAfter(DELAY_MS);
  timer ??= trimAfter(Math.max(DELAY_MS, lastMs + INTERVAL_MS - performance.now()));
}
