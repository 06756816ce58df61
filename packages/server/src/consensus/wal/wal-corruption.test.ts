/** Checks that corruption is reported with its file name, and is never mistaken for a torn write. */
import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import type { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { dumpWal } from "./testing/dump-wal.ts";
import { WalError } from "./errors.ts";
import { createWal } from "./open-wal.ts";
import { segmentName } from "./segment-header.ts";
import {
  entries,
  metadata,
  sizes,
  formatEntries,
  sync,
  createTestEnv,
} from "./testing/wal-fixture.ts";
import { readWal } from "./wal-reader.ts";

interface Original {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly entries: readonly string[];
  /** Where the last group starts in the last file. */
  readonly lastGroup: number;
}

let original: Original;

async function readContent(fs: MemoryFileSystem, path: string): Promise<Uint8Array> {
  const file = await fs.open(path);
  const bytes = new Uint8Array((await file.stat()).size);
  await file.read(bytes, 0);
  await file.close();
  return bytes;
}

/** Returns the entries read from these files, or the error. */
async function read(files: ReadonlyMap<string, Uint8Array>): Promise<readonly string[] | Error> {
  const env = createTestEnv();
  await env.fs.mkdir("wal", 0o700);
  for (const [name, bytes] of files) {
    const file = await env.fs.open(`wal/${name}`, { access: "read-write", create: "exclusive" });
    await file.write(bytes, 0);
    await file.close();
  }
  try {
    return formatEntries((await readWal(env.fs, "wal")).content.entries);
  } catch (error) {
    assert.ok(error instanceof CorruptionError || error instanceof WalError, String(error));
    return error;
  }
}

function withModifiedFile(
  name: string,
  change: (bytes: Uint8Array) => Uint8Array,
): Map<string, Uint8Array> {
  const files = new Map(original.files);
  files.set(name, change(Uint8Array.from(files.get(name)!)));
  return files;
}

function assertPrefix(result: readonly string[], where: string): void {
  assert.deepEqual(result, original.entries.slice(0, result.length), where);
}

describe("a corrupt log", () => {
  before(async () => {
    const env = createTestEnv();
    const wal = await createWal(env, "wal", metadata, sizes);
    for (let offset = 0; offset < 8; offset++) {
      const hardState = { term: 1, vote: 0n, commit: offset };
      await wal.append({ entries: entries(offset * 5 + 1, 5, 1, 150 + offset), hardState }, sync);
    }
    await wal.close();
    const files = new Map<string, Uint8Array>();
    for (const name of await env.fs.readdir("wal")) {
      files.set(name, await readContent(env.memory, `wal/${name}`));
    }
    let lastGroup = 0;
    for await (const item of dumpWal(env.fs, "wal")) {
      const isStart = item.kind === "record" && item.offset % 512 === 0;
      lastGroup =
        isStart && item.path.endsWith([...files.keys()].at(-1)!) ? item.offset : lastGroup;
    }
    original = {
      files,
      entries: formatEntries((await readWal(env.fs, "wal")).content.entries),
      lastGroup,
    };
  });

  test("a flipped bit before the last group is corruption", async () => {
    const prng = new Prng(1);
    const names = [...original.files.keys()];
    assert.ok(names.length >= 2);
    for (let round = 0; round < 400; round++) {
      const name = names[prng.nextInt(names.length)]!;
      const size = name === names.at(-1) ? original.lastGroup : original.files.get(name)!.length;
      const offset = prng.nextInt(size);
      const flip = (bytes: Uint8Array): Uint8Array => {
        bytes[offset]! ^= 1 << prng.nextInt(8);
        return bytes;
      };
      const result = await read(withModifiedFile(name, flip));
      assert.ok(result instanceof CorruptionError, `${name} at ${offset}`);
      assert.match(result.message, /wal.*corrupt at /);
    }
  });

  test("a zeroed sector before the last group is corruption", async () => {
    for (const [name, bytes] of original.files) {
      const isLast = name === [...original.files.keys()].at(-1);
      for (let offset = 0; offset < (isLast ? original.lastGroup : bytes.length); offset += 512) {
        const result = await read(
          withModifiedFile(name, (copy) => copy.fill(0, offset, offset + 512)),
        );
        assert.ok(result instanceof CorruptionError, `${name} at ${offset}`);
      }
    }
  });

  test("in the last group, a flipped bit is corruption and a missing sector is a torn write", async () => {
    const name = [...original.files.keys()].at(-1)!;
    const { lastGroup } = original;
    for (let offset = lastGroup; offset < lastGroup + 16; offset++) {
      const result = await read(
        withModifiedFile(name, (bytes) => {
          bytes[offset]! ^= 4;
          return bytes;
        }),
      );
      assert.ok(result instanceof CorruptionError, `at ${offset}`);
    }
    const result = await read(
      withModifiedFile(name, (bytes) => bytes.fill(0, lastGroup, lastGroup + 512)),
    );
    assert.ok(!(result instanceof Error));
    assert.equal(result.length, original.entries.length - 5);
    assertPrefix(result, "torn");
  });

  test("a last segment that is cut within a sector of its records is corruption", async () => {
    const name = [...original.files.keys()].at(-1)!;
    for (let length = original.lastGroup + 8; length < original.lastGroup + 512; length += 8) {
      const result = await read(withModifiedFile(name, (bytes) => bytes.subarray(0, length)));
      assert.ok(result instanceof CorruptionError, `${length} bytes`);
    }
  });

  test("a write that ends within its first header is torn", async () => {
    const name = [...original.files.keys()].at(-1)!;
    for (let written = 1; written <= 24; written++) {
      const result = await read(
        withModifiedFile(name, (bytes) => bytes.fill(0, original.lastGroup + written)),
      );
      assert.deepEqual(result, original.entries.slice(0, -5), `${written} bytes`);
    }
  });

  test("no record after the first bad one is returned, however the files are altered", async () => {
    const prng = new Prng(2);
    const names = [...original.files.keys()];
    const mutate = (bytes: Uint8Array): Uint8Array => {
      const offset = prng.nextInt(bytes.length);
      const end = Math.min(bytes.length, offset + 1 + prng.nextInt(1200));
      switch (prng.nextInt(5)) {
        case 0:
          return bytes.fill(prng.nextInt(256), offset, end);
        case 1:
          return bytes.slice(0, offset);
        case 2:
          return bytes.copyWithin(prng.nextInt(bytes.length), offset, end);
        case 3:
          bytes.set(prng.bytes(end - offset), offset);
          return bytes;
        default:
          return Uint8Array.from([
            ...bytes.slice(0, offset),
            ...prng.bytes(8),
            ...bytes.slice(offset),
          ]);
      }
    };
    let readable = 0;
    for (let round = 0; round < 600; round++) {
      const result = await read(withModifiedFile(names[prng.nextInt(names.length)]!, mutate));
      if (!(result instanceof Error)) {
        readable += 1;
        assertPrefix(result, `round ${round}`);
      }
    }
    assert.ok(readable > 5, `only ${readable} of 600 readable`);
  });

  test("random bytes after a valid header, or as a whole file, cause typed errors", async () => {
    const prng = new Prng(3);
    const name = segmentName(0, 1);
    const header = original.files.get(name)!.slice(0, 512);
    for (let round = 0; round < 200; round++) {
      const noise = prng.bytes(prng.nextInt(4000));
      const bytes = round % 2 === 0 ? noise : Uint8Array.from([...header, ...noise]);
      const result = await read(new Map([[name, bytes]]));
      assert.ok(result instanceof Error || result.length === 0, `round ${round}`);
    }
  });
});
