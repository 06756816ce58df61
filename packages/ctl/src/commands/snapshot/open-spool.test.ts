import assert from "node:assert/strict";
import { access, constants, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { openSpool } from "./open-spool.ts";

const skip = await access("/var/tmp", constants.W_OK).then(
  () => false,
  () => "/var/tmp is not writable",
);

test("a copy goes to /var/tmp if TMPDIR cannot take it", { skip }, async (t) => {
  const previous = tmpdir();
  t.after(() => (process.env["TMPDIR"] = previous));
  process.env["TMPDIR"] = "/dev/null/missing";
  const spool = await openSpool(4, undefined);
  t.after(() => spool[Symbol.asyncDispose]());
  await spool.append(Buffer.from("data"));
  assert.equal(await readFile(spool.path, "utf8"), "data");
});
