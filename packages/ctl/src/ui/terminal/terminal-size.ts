import type { Size } from "../frame.ts";

/** Falls back to 80×24 for pseudo-terminals that report no size. */
export function terminalSize(): Size {
  return { columns: process.stdout.columns || 80, rows: process.stdout.rows || 24 };
}
