/** Each guarantee in the manual names a test, which must not be renamed or removed unnoticed. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";

const PAGE = join(import.meta.dirname, "../../docs/getting-started/concepts.md");

test("every guarantee links to a file that has the test which it names", () => {
  const tables = readFileSync(PAGE, "utf8").matchAll(
    /^\| Guarantee \| Test \|\n.*\n((?:\|.*\n)+)/gm,
  );
  const rows = [...tables].flatMap(([, body = ""]) => body.trimEnd().split("\n"));
  assert.ok(rows.length > 0);
  const unchecked = rows.filter((row) => {
    const [, title, path] = /\| \[(.+)\]\((.+\.ts)\) \|$/.exec(row) ?? [];
    if (title === undefined || path === undefined) return true;
    const lines = readFileSync(join(dirname(PAGE), path), "utf8").split("\n");
    return !lines.some((line) => /^\s*(?:test|longTest)\(/.test(line) && line.includes(title));
  });
  assert.deepEqual(unchecked, []);
});
