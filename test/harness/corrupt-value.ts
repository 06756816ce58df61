import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "./member.ts";

/**
 * Flips a bit of a value in a stopped member's SSTables or blob files, as a faulty disk might. Defragment the member
 * first, so that the value is not in the engine's log. Every copy is corrupted, because a table that a reader pinned
 * during the compaction stays on disk until the next flush.
 */
export function corruptValue(member: Member, value: string): void {
  assert.ok(!member.running, `${member.name} is running`);
  const files = readdirSync(member.dataDir, { recursive: true, encoding: "utf8" });
  let found = 0;
  for (const file of files.filter((name) => /\.(ldb|blob)$/.test(name))) {
    const path = join(member.dataDir, file);
    const bytes = readFileSync(path);
    const offset = bytes.indexOf(value);
    if (offset < 0) continue;
    bytes[offset]! ^= 1;
    writeFileSync(path, bytes);
    found += 1;
  }
  assert.ok(found > 0, `"${value}" is in no file of ${member.name}`);
}
