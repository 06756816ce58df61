import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { contextsPath } from "@kvorum/proto";
import { type Contexts, readContexts } from "./context-file.ts";

function read(t: TestContext, content: string | Buffer): Contexts {
  const directory = mkdtempSync(join(tmpdir(), "contexts-"));
  t.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "c.json"), content, { mode: 0o600 });
  return readContexts(join(directory, "c.json"))!;
}

const withFields = (fields: string): string => `{"contexts": {\n  "a": {\n    ${fields}\n}}}\n`;

test("a tilde that no shell has expanded never names a new directory", () => {
  const env = { KVORUMCTL_CONTEXTS: "~/c.json" };
  assert.equal(contextsPath({ ...env, HOME: "/home/a" }), "/home/a/c.json");
  assert.equal(contextsPath(env), undefined);
});

test("the contexts file may have a BOM or be in UTF-16", (t) => {
  const text = `\ufeff${withFields('"user": "é"')}`;
  for (const content of [text, Buffer.from(text, "utf16le")]) {
    assert.equal(read(t, content).all.get("a")?.flags.get("user"), "é");
  }
});

test("an error in the contexts file gives its line and cause, but no password", (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['"password": secret', /:3: not valid JSON: .*double quotes$/],
    ["\"password\": 'secret'", /:3: not valid JSON: strings need double quotes$/],
    ['"password": "secret\\x"', /:3: not valid JSON: .*invalid escape/],
    ['"password": "secret,\n"user": "u"', /:3: not valid JSON: .*closing quote$/],
    ['"password": "secret",', /:3: not valid JSON: remove the comma/],
    ['"password": "secret"\n"user": "u"', /:4: not valid JSON: expected ","/],
    ['"password": "secret" // old', /:3: not valid JSON: comments are not allowed$/],
    ['"password": "secret"}}}', /:4: not valid JSON: unexpected text after/],
    ['"pasword": "secret"', /:3: context a has an unknown field "pasword"$/],
    ['"endpoints": "secret"', /:3: "endpoints" of context a must be a list/],
  ];
  for (const [fields, message] of cases) {
    assert.throws(
      () => read(t, withFields(fields)),
      (error: Error) => message.test(error.message) && !/secret|\n/.test(error.message),
      fields,
    );
  }
});

test("the last of two contexts or fields applies, with a warning that quotes no value", (t) => {
  for (const [fields, message] of [
    [
      '"user": "u:secret",\n"user": "b"',
      /:4: context a already has "user" on line 3, which is ignored/,
    ],
    ['"user": "u:secret"},\n"a": {"user": "b"', /:4: "contexts" already has "a" on line 2/],
  ] as const) {
    const { all, warnings } = read(t, withFields(fields));
    assert.equal(all.get("a")?.flags.get("user"), "b");
    assert.match(String(warnings), message);
    assert.doesNotMatch(String(warnings), /secret/);
  }
});

test("an unknown top-level entry causes a warning", (t) => {
  const { warnings } = read(t, '{"contexts": {"a": {}},\n"curent": "a"}');
  assert.match(String(warnings), /^Warning: .*c.json:2: the unknown entry "curent" is ignored/);
});

test("a misspelled entry is named if it hides the current context", (t) => {
  assert.throws(
    () => read(t, '{"current": "a",\n"context": {"a": {}}}'),
    /:1: .* unknown context "a"; on line 2, the unknown entry "context" .* "contexts"$/,
  );
});
