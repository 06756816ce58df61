import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Suite } from "../harness/suite-process.ts";

const root = join(import.meta.dirname, "../..");
const COMMENT_LINE = /^\s*(?:\/\/|\/?\*).*$/gm;
const RELATIVE_IMPORT = /(?:from |import[ (])"(\.[^"]+\.ts)"/g;
/** A string or a pattern that ends in a page's extension, or a path into docs/. */
const PROSE_PATH = /\.md["`$]|["`/]docs["/]/;

/**
 * Reports whether a suite, or a helper that it imports, names a page. Unlike a list of such suites, this also finds a
 * new one. The packages name pages only in their messages.
 */
export function readsProse({ script }: Suite): boolean {
  const files = new Set(script.filter((arg) => arg.endsWith(".ts")));
  for (const file of files) {
    if (file.startsWith("test/docs/")) return true;
    if (file.startsWith("packages/") || !existsSync(join(root, file))) continue;
    const text = readFileSync(join(root, file), "utf8").replaceAll(COMMENT_LINE, "");
    if (PROSE_PATH.test(text)) return true;
    for (const [, path = ""] of text.matchAll(RELATIVE_IMPORT))
      files.add(join(dirname(file), path));
  }
  return false;
}
