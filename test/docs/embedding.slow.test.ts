/** Runs the examples of docs/reference/embedding.md. Each must print what its comments say and then exit. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { runCommand } from "../harness/run-command.ts";

const root = join(import.meta.dirname, "../..");
const page = readFileSync(join(root, "docs/reference/embedding.md"), "utf8");
const examples = [...page.matchAll(/^## (.*)\n(?:(?!^#).*\n)*?```js\n([\s\S]*?)^```/gm)];

test("every example on the embedding page is found", () => {
  assert.equal(examples.length, page.match(/^```js$/gm)?.length);
});

for (const [, title = "", code = ""] of examples) {
  test(title, async () => {
    // The package's exports point to the bundle, so the imports are redirected to the source.
    const input = code
      .replace('"kvorum"', '"./packages/server/src/embed/index.ts"')
      .replace('"kvorum/client"', '"@kvorum/client"');
    const comments = [...code.matchAll(/console\.log\(.*\); \/\/ (.*\n)/g)];
    const flags = ["--conditions=source", "--import", "tsx", "--input-type=module"];
    const result = await runCommand(process.execPath, flags, {
      cwd: root,
      input,
      timeoutMs: 120_000,
    });
    assert.deepEqual(
      [result.code, result.stdout, result.stderr],
      [0, comments.map(([, line]) => line).join(""), ""],
    );
  });
}
