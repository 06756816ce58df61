import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { FlagValues } from "../../grammar/flag-values.ts";
import type { FlagValue } from "../../grammar/command-spec.ts";
import { directoryDestination, fileStem } from "./destinations.ts";

test("a user's files stay in the directory, and cannot replace those of the CA or another user", () => {
  const stems = ["app", "a@b.example", "../x", "-rf", "CA", "ca-key", "é b"].map(fileStem);
  assert.deepEqual(stems, [
    "app",
    "a@b.example",
    "%2e.%2fx",
    "%2drf",
    "%43A",
    "ca%2dkey",
    "%c3%a9%20b",
  ]);
});

test("existing files are kept without --force, but an identical CA file is shared", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "kvorum-issue-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const issue = async (user: string, trustedCas: string, force = false): Promise<void> => {
    const values = new Map<string, FlagValue>(Object.entries({ "output-dir": directory, force }));
    const { store } = await directoryDestination(user, new FlagValues(values, new Set()));
    await store({ certificate: user, trustedCas, expires: 0 }, "key");
  };
  await issue("a", "first");
  await issue("b", "first");
  await assert.rejects(issue("a", "first"), /a\.pem exists/);
  await assert.rejects(issue("c", "second"), /ca\.pem exists/);
  assert.deepEqual(readdirSync(directory).toSorted(), [
    "a-key.pem",
    "a.pem",
    "b-key.pem",
    "b.pem",
    "ca.pem",
  ]);
  await issue("a", "second", true);
  assert.equal(readFileSync(join(directory, "ca.pem"), "utf8"), "second");
});
