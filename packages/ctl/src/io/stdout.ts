import { fstatSync } from "node:fs";

export const STDOUT = 1;

/**
 * True if stdout is a file or a non-terminal device. Such output must bypass `process.stdout`, which ignores short
 * writes and would therefore miss a full disk.
 */
export function isStdoutFile(): boolean {
  // Use bigint: after a non-bigint stat of a pipe, Node's realpathSync stops following links, which breaks later
  // imports.
  const stats = fstatSync(STDOUT, { bigint: true });
  return !stats.isFIFO() && !stats.isSocket() && !process.stdout.isTTY;
}
