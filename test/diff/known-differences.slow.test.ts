import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { findKnownDifference, KNOWN_DIFFERENCES } from "./known-differences.ts";
import type { Tree } from "./wire-tree.ts";

const document = join(import.meta.dirname, "../../docs/reference/compatibility.md");

/** Returns the name and reason of each row in the document's table. */
function readDocumentedRows(): string[][] {
  const text = readFileSync(document, "utf8");
  const section =
    /^## Deliberate differences\n([\s\S]*?)(?=^## |(?![\s\S]))/m.exec(text)?.[1] ?? "";
  return [...section.matchAll(/^\| (?!what|---)(.*?) \| (.*) \|$/gm)].map(
    ([, name = "", reason = ""]) => [name, reason],
  );
}

test("the known differences and their reasons match docs/reference/compatibility.md", () => {
  const known = KNOWN_DIFFERENCES.map(({ name, reason }) => [name, reason]);
  assert.deepEqual(readDocumentedRows(), known);
});

test("every known difference has a unique name", () => {
  const names = KNOWN_DIFFERENCES.map(({ name }) => name);
  assert.equal(new Set(names).size, names.length);
});

test("a split of few events is known only if a time slice can cause it", () => {
  const batch = (revision: number, ...revisions: number[]) => ({
    header: { revision },
    events: revisions.map((mod_revision) => ({ kv: { mod_revision } })),
  });
  const isKnown = (changesMax: number, ...responses: Tree[]) =>
    findKnownDifference({
      step: { do: "send", stream: "w", request: {} },
      path: "w, watch 1[1]",
      left: undefined,
      right: responses[1],
      results: {
        left: { "w, watch 1": [batch(63, 10, 10, 61)] },
        right: { "w, watch 1": responses },
      },
      changesMax,
    }) !== undefined;
  const [first, last] = [batch(38, 10, 10), batch(63, 61)];
  assert.ok(isKnown(64, first, last));
  assert.ok(!isKnown(63, first, last), "too few changes");
  assert.ok(!isKnown(64, batch(38, 10), last), "a lost event");
  assert.ok(!isKnown(64, batch(10, 10), batch(63, 10, 61)), "a split revision");
  assert.ok(!isKnown(64, batch(63, 10, 10), last), "a header ahead of the next event");
  assert.ok(!isKnown(128, first, last, { canceled: true }), "a cancellation");
});
