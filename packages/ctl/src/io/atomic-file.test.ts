import assert from "node:assert/strict";
import {
  type FileHandle,
  mkdtemp,
  open,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  symlink,
  writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { AtomicFile } from "./atomic-file.ts";

async function newPath(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "kvorum-whole-file-"));
  t.after(() => rm(directory, { recursive: true }));
  return join(directory, "s.db");
}

const save = (path: string, text: string) => AtomicFile.write(path, (file) => file.append(text));

async function assertOnlyFile(path: string, text: string): Promise<void> {
  assert.equal(await readFile(path, "utf8"), text);
  assert.equal((await stat(path)).mode & 0o777, 0o600);
  assert.deepEqual(await readdir(dirname(path)), ["s.db"]);
}

test("a failed write keeps the previous file", async (t) => {
  const path = await newPath(t);
  await save(path, "old");
  const failing = AtomicFile.write(path, async (file) => {
    await file.append("new");
    throw new Error("connection lost");
  });
  await assert.rejects(failing, /connection lost/);
  await assertOnlyFile(path, "old");
});

test("overlapping writers each publish their own content", async (t) => {
  const path = await newPath(t);
  await AtomicFile.write(path, async (slow) => {
    await slow.append("slow ");
    await save(path, "quick");
    await slow.append("writer");
    await assertOnlyFile(path, "quick");
  });
  await assertOnlyFile(path, "slow writer");
});

test("racing writers all succeed, and readers see only complete files", async (t) => {
  const path = await newPath(t);
  const writers = ["a", "b", "c", "d"].map(async (letter) => {
    for (let round = 0; round < 10; round++) {
      await save(path, letter.repeat(100));
      assert.match(await readFile(path, "utf8"), /^(.)\1{99}$/);
    }
  });
  await Promise.all(writers);
  assert.deepEqual(await readdir(dirname(path)), ["s.db"]);
});

test("removes files left by killed processes and does not inherit their mode", async (t) => {
  const path = await newPath(t);
  await writeFile(`${path}.part`, "stale", { mode: 0o644 });
  await writeFile(`${path}.0123456789abcdef.part`, "stale");
  await save(path, "new");
  await assertOnlyFile(path, "new");
});

test("preserves a symbolic link, whether or not its target exists", async (t) => {
  const path = await newPath(t);
  const link = `${path}.link`;
  await symlink("s.db", link);
  for (const text of ["created", "replaced"]) {
    await save(link, text);
    assert.deepEqual([await readlink(link), await readFile(path, "utf8")], ["s.db", text]);
  }
  await symlink("s.db.loop", `${path}.loop`);
  await assert.rejects(save(`${path}.loop`, ""), /too many levels of symbolic links/);
});

test("an unsupported directory fsync is tolerated, and a failed one is not", async (t) => {
  const path = await newPath(t);
  const handle = await open(dirname(path));
  await handle.close();
  let code = "";
  t.mock.method(
    Object.getPrototypeOf(handle) as FileHandle,
    "sync",
    async function (this: FileHandle) {
      if ((await this.stat()).isDirectory()) throw Object.assign(new Error(code), { code });
    },
  );
  for (code of ["EPERM", "EINVAL"]) {
    await save(path, code);
    await assertOnlyFile(path, code);
  }
  code = "EIO";
  await assert.rejects(save(path, code), /sync .*: EIO/);
});
