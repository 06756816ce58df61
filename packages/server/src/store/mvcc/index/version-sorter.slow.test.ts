import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeTombstoneMeta } from "../records/key-meta.ts";
import { VersionSorter } from "./version-sorter.ts";

const VERSIONS = 500;

/** The result is valid until the next call. */
function encodePage(version: number): Uint8Array {
  return encodeTombstoneMeta(2 + version, 0, Buffer.from(`${version}`.padStart(100_000, "0")));
}

test("growing the buffers yields periodically and preserves existing versions", async () => {
  const versions = new VersionSorter(0);
  let pauses = 0;
  const pause = (): Promise<void> => {
    pauses++;
    return Promise.resolve();
  };
  for (let version = 0; version < VERSIONS; version++) {
    await versions.add(encodePage(version), pause);
  }
  assert.ok(pauses > 20, `${pauses} pauses`);
  const { bytes, entries, order } = await versions.sorted(pause);
  assert.equal(order.length, VERSIONS);
  for (const [version, position] of order.entries()) {
    const page = encodePage(version);
    const start = entries[position]!;
    assert.equal(bytes.compare(page, 0, page.length, start, start + page.length), 0);
  }
});
