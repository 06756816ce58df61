/** Runs the kvorumctl commands of the README's quick start. quick-start.ts runs all of it, from a fresh checkout. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";

const root = join(import.meta.dirname, "../..");
const readme = readFileSync(join(root, "README.md"), "utf8");

/** The README uses fixed ports, so its commands run in a private network namespace. */
const skip = await netnsSkipReason();

test("a member with default settings serves the quick start's commands", { skip }, async () => {
  const script = [
    `bin/kvorum --data-dir ${makeTempDir("readme")}/data &`,
    "until bin/kvorumctl endpoint health >/dev/null 2>&1; do kill -0 $!; done",
    ...(readme.match(/^bin\/kvorumctl .*/gm) ?? []),
  ].join("\n");
  const { code, stdout, stderr } = await runInNetns(script, { cwd: root, timeoutMs: 90_000 });
  assert.equal(code, 0, stderr.slice(-4000));
  assert.equal(stdout, "OK\ngreeting\nhello\n");
});
