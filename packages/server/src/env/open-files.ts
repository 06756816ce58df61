import { readFileSync } from "node:fs";

/** The usual limit, for systems that do not report theirs. */
const USUAL = 1024;

/**
 * How many files this process may have open at a time. Node.js has already raised the limit as far as it can.
 */
export function openFilesMax(unreported: number = USUAL): number {
  try {
    const limits = readFileSync("/proc/self/limits", "latin1");
    const soft = /^Max open files +(\d+|unlimited)/m.exec(limits)?.[1] ?? String(unreported);
    return soft === "unlimited" ? Infinity : Number(soft);
  } catch {
    // Only Linux has this file.
    return unreported;
  }
}
