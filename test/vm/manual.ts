import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the first shell or YAML block after a heading of the manual. */
export function readBlock(page: string, heading: string): string {
  const text = readFileSync(join(import.meta.dirname, "../../docs", page), "utf8");
  const block = /```(?:sh|yaml)\n(.*?\n)```/s.exec(text.split(`# ${heading}\n`)[1] ?? "");
  return block?.[1] ?? assert.fail(`${page} has no block under "${heading}"`);
}
