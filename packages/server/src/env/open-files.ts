import { readFileSync } from "node:fs";

/** The typical limit, assumed on systems that do not report one. */
const DEFAULT_LIMIT = 1024;

/** Returns the limit on open files for this process. Node.js has already raised it as far as it can. */
export function openFilesMax(fallback: number = DEFAULT_LIMIT): number {
  try {
    const limits = readFileSync("/proc/self/limits", "latin1");
    const soft = /^Max open files +(\d+|unlimited)/m.exec(limits)?.[1] ?? String(fallback);
    return soft === "unlimited" ? Infinity : Number(soft);
  } catch {
    // Only Linux has this file.
    return fallback;
  }
}
