import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { NodeFileSystem } from "./node-file-system.ts";

const MIB = 1024 * 1024;

/** Makes a system call fail or return `result` for the rest of the test. Returns a temporary directory. */
function injectResult(
  t: TestContext,
  name: "fsync" | "fdatasync" | "statfs",
  result: object,
): string {
  const directory = fs.mkdtempSync(join(tmpdir(), "kvorum-fs-"));
  const { mock } = t.mock.method(
    fs,
    name,
    (_target: unknown, done: (...args: unknown[]) => void) =>
      result instanceof Error ? done(result) : done(null, result),
  );
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
    fs.rmSync(directory, { recursive: true });
  });
  return directory;
}

const failure = (code: string): Error => Object.assign(new Error(code), { code });

for (const platform of ["darwin", "win32"] as const) {
  test(`on ${platform} a durable write succeeds only if an explicit sync does`, async (t) => {
    const path = join(injectResult(t, "fdatasync", failure("EIO")), "file");
    const disk = new NodeFileSystem(platform);
    const plain = await disk.open(path, { access: "read-write", create: "if-missing" });
    const durable = await disk.open(path, { access: "read-write", dataSync: true });
    t.after(() => Promise.all([plain.close(), durable.close()]));
    assert.equal(await plain.write(Buffer.of(1), 0), 1);
    await assert.rejects(durable.write(Buffer.of(2), 1), { code: "EIO" });
    await assert.rejects(durable.writev([Buffer.of(3)], 2), { code: "EIO" });
  });
}

test("Windows is treated as a file system without hard links", async () => {
  await assert.rejects(new NodeFileSystem("win32").link("from", "to"), { code: "ENOTSUP" });
});

test("a directory sync is skipped where the system does not support it", async (t) => {
  const directory = injectResult(t, "fsync", failure("EPERM"));
  await assert.doesNotReject(new NodeFileSystem().syncDirectory(directory));
});

test("a directory sync reports an I/O error", async (t) => {
  const directory = injectResult(t, "fsync", failure("EIO"));
  await assert.rejects(new NodeFileSystem().syncDirectory(directory), { code: "EIO" });
});

test("free space uses frsize, not bsize", async (t) => {
  const directory = injectResult(t, "statfs", { bsize: MIB, frsize: 512, blocks: 8, bavail: 2 });
  const space = await new NodeFileSystem().space(directory);
  assert.deepEqual(space, { totalBytes: 4096, freeBytes: 1024 });
});
