import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../base/env/node-env.ts";
import { silentLog } from "../../base/env/silent-log.ts";
import { LimitedSpaceFileSystem } from "../../base/env/testing/limited-space-file-system.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { createConfState, type Entry } from "../../consensus/raft/messages.ts";
import { StableLog } from "../log/stable-log.ts";
import { RetainedLog } from "./retained-log.ts";

const MIB = 1024 * 1024;

/** The term changes every ten entries. */
function setUp(count: number, entryBytes: number) {
  const entries = Array.from({ length: count }, (_, i): Entry => {
    const data = Buffer.alloc(entryBytes, i);
    return { index: i + 1, term: 1 + Math.floor(i / 10), type: "EntryNormal", data };
  });
  const stableLog = new StableLog({
    previous: { index: 0, term: 0 },
    entries,
    hardState: { term: 99, vote: 0n, commit: count },
    checkpoint: { index: count, term: 99, confState: createConfState() },
  });
  const fs = new LimitedSpaceFileSystem(new MemoryFileSystem({ clock: nodeClock }));
  let wake = (): void => {};
  const env = { fs, log: silentLog };
  const retained = new RetainedLog({ env, path: "/retained", stableLog, onRead: () => wake() });
  const move = async (after: number, last: number): Promise<void> => {
    await retained.save(after, last);
    stableLog.compact(last);
  };
  const readFrom = async (first: number): Promise<Entry[]> => {
    const found: Entry[] = [];
    while (retained.term(first + found.length - 1) !== undefined) {
      const next = retained.entries(first + found.length);
      if (next.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      found.push(...next.map((entry) => ({ ...entry, data: Buffer.from(entry.data) })));
    }
    return found;
  };
  return { entries, fs, retained, move, readFrom };
}

test("compacted entries are read back with their terms, and leave no file behind", async () => {
  const { entries, fs, retained, move, readFrom } = setUp(100, 50_000);
  await move(5, 40);
  await move(5, 90);
  assert.deepEqual(await readFrom(8), entries.slice(7, 90));
  assert.deepEqual(
    [4, 5, 10, 11, 40, 41, 89, 90].map((index) => retained.term(index)),
    [undefined, 1, 1, 2, 4, 5, 9, undefined],
  );
  assert.deepEqual(await fs.readdir("/"), []);
});

test("files are released once nobody needs them, or to stay within the limit", async () => {
  const { retained, move } = setUp(70, MIB);
  await move(0, 70);
  retained.release(31, Infinity);
  assert.equal(retained.after, 0);
  retained.release(32, Infinity);
  assert.equal(retained.after, 32);
  retained.release(32, 10 * MIB);
  assert.deepEqual([retained.after, Math.floor(retained.bytes / MIB)], [64, 6]);
  retained.release(70, Infinity);
  assert.equal(retained.bytes, 0);
});

test("a full disk discards the retained log, and clearing abandons a write", async () => {
  const { fs, retained, move } = setUp(30, 100);
  await move(0, 10);
  fs.rejectsWrites = true;
  await move(0, 20);
  assert.deepEqual([retained.bytes, retained.term(5)], [0, undefined]);
  fs.rejectsWrites = false;
  await Promise.all([move(20, 30), retained.clear()]);
  assert.equal(retained.bytes, 0);
});
