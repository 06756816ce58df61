import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the digests of all files, keyed by path. */
export function digestFiles(dataDir: string): Record<string, string> {
  const entries = readdirSync(dataDir, { recursive: true, withFileTypes: true });
  return Object.fromEntries(
    entries.map((entry) => {
      const path = join(entry.parentPath, entry.name);
      const digest = entry.isFile()
        ? createHash("sha1").update(readFileSync(path)).digest("hex")
        : "";
      return [path.slice(dataDir.length), digest];
    }),
  );
}
