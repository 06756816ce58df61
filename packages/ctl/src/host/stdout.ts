import { fstatSync } from "node:fs";

export const STDOUT = 1;

/**
 * True if stdout is a file or a device other than a terminal. Such output must not go through
 * `process.stdout`, which ignores a short write: that is the first symptom of a full disk.
 */
export function isStdoutFile(): boolean {
  // After a plain stat of a pipe, Node's realpathSync stops following links, which breaks later imports.
  const stats = fstatSync(STDOUT, { bigint: true });
  return !stats.isFIFO() && !stats.isSocket() && !process.stdout.isTTY;
}
