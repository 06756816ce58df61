import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { watchFiles } from "./watch-files.ts";

type Locate = (name: string) => string;

function setUp(t: TestContext): Locate {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "kvorum-watch-")));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const at = (name: string) => join(root, name);
  for (const directory of ["tls", "tls/v1", "tls/v2"]) fs.mkdirSync(at(directory));
  for (const file of ["tls/plain", "tls/v1/secret", "tls/v2/secret"]) {
    fs.writeFileSync(at(file), "");
  }
  fs.symlinkSync("v1", at("tls/..data"));
  fs.symlinkSync("v2", at("tls/next"));
  fs.symlinkSync("..data/secret", at("tls/secret"));
  return at;
}

const CHANGES: Record<string, [string, (at: Locate) => void]> = {
  "an overwritten file": ["plain", (at) => fs.writeFileSync(at("tls/plain"), "new")],
  "a replaced file": ["plain", (at) => fs.renameSync(at("tls/v2/secret"), at("tls/plain"))],
  "a created file": ["missing", (at) => fs.writeFileSync(at("tls/missing"), "")],
  "a renamed directory": ["plain", (at) => fs.renameSync(at("tls"), at("old"))],
  "an updated Secret": ["secret", (at) => fs.renameSync(at("tls/next"), at("tls/..data"))],
};

for (const [name, [file, change]] of Object.entries(CHANGES)) {
  test(`${name} is reported`, { timeout: 30_000 }, async (t) => {
    const at = setUp(t);
    const changed = Promise.withResolvers<string>();
    const unwatch = await watchFiles([at(`tls/${file}`)], () => changed.resolve("changed"));
    if (unwatch === undefined) return t.skip("the temporary directory cannot be watched");
    // The watchers do not keep the process alive.
    const keepAlive = setInterval(() => undefined, 1000);
    t.after(() => (clearInterval(keepAlive), unwatch()));
    change(at);
    assert.equal(await changed.promise, "changed");
  });
}

test("a path through other links, or in a missing directory, is left to polling", async (t) => {
  const at = setUp(t);
  fs.symlinkSync("next/secret", at("tls/link"));
  for (const path of ["tls/next/secret", "tls/link", "missing/file"]) {
    assert.equal(await watchFiles([at("tls/plain"), at(path)], assert.fail), undefined, path);
  }
});
