import assert from "node:assert/strict";
import { chownSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { replaceFile } from "./file-io.ts";
import { RootFileSystem } from "./root-file-system.ts";

const skip = process.getuid?.() !== 0 && "only root can change file ownership";
const MEMBER = 12_345;

test("files created by root get the owner of their parent directory", { skip }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "kvorum-root-"));
  t.after(() => rmSync(directory, { recursive: true }));
  chownSync(directory, MEMBER, MEMBER);
  const fs = new RootFileSystem();
  await replaceFile(fs, directory, "file", Buffer.from("x"));
  await fs.mkdir(join(directory, "inner"), 0o700);
  await replaceFile(fs, join(directory, "inner"), "file", Buffer.from("x"));
  for (const path of ["file", "inner", "inner/file"]) {
    assert.equal(statSync(join(directory, path)).uid, MEMBER, path);
  }
  assert.equal((await fs.stat(directory)).uid, fs.uid);
});

test("a store owned by root can be used without hard links", { skip }, async () => {
  await assert.rejects(new RootFileSystem("win32").link("/", "link"), { code: "ENOTSUP" });
});
