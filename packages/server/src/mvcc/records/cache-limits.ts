/** Sizes the record cache according to the memory available to the process. */
import { memoryBytesMax } from "../../env/process-usage.ts";
import type { CacheLimits } from "../store-state.ts";

const CACHE_BYTES_MAX = 24 * 1024 * 1024;
const GROWN_CACHE_BYTES_MAX = 128 * 1024 * 1024;
/** The cache grows to at most the total memory divided by this. */
const GROWN_CACHE_DIVISOR = 16;

export function defaultCacheLimits(): CacheLimits {
  const grown = Math.min(GROWN_CACHE_BYTES_MAX, memoryBytesMax() / GROWN_CACHE_DIVISOR);
  return {
    cacheBytesMax: CACHE_BYTES_MAX,
    grownCacheBytesMax: Math.max(CACHE_BYTES_MAX, Math.floor(grown)),
  };
}
