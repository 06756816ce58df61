import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { readFile } from "../../../base/env/file-io.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { SimTime } from "../../../testing/sim/sim-clock.ts";
import { CHUNK_BYTES, download } from "./backfill.ts";
import { SegmentFiles } from "./segment-files.ts";

const CONTENT = randomBytes(20 * CHUNK_BYTES + 7);

/** Downloads from a peer that is 400 ms away, and returns the number of round trips that it took. */
async function countRoundTrips(peerChunkBytes: number): Promise<number> {
  const time = new SimTime();
  const clock = time.createClock();
  const fs = new MemoryFileSystem({ clock });
  const read = async (_segment: unknown, offset: number): Promise<Uint8Array> => {
    await clock.sleep(400);
    return CONTENT.subarray(offset, offset + peerChunkBytes);
  };
  const source = { list: () => Promise.resolve([]), read };
  const { signal } = new AbortController();
  const offered = { previous: 0, revision: 1, timeMs: 0, bytes: CONTENT.length };
  const run = async (): Promise<void> => {
    await download(offered, "/file", { files: new SegmentFiles(fs, "/"), source, clock, signal });
    assert.ok(CONTENT.equals(await readFile(fs, "/file")));
  };
  await time.settle(run(), 60_000);
  return time.nowMs / 400;
}

test("a download pipelines its requests, and tolerates a peer with another chunk size", async () => {
  assert.ok((await countRoundTrips(CHUNK_BYTES)) < 12);
  await countRoundTrips(CHUNK_BYTES - 1000);
});
