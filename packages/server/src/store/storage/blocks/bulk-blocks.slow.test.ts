import assert from "node:assert/strict";
import { test } from "node:test";
import { EntrySlice } from "../../../base/lib/entry-slice.ts";
import { AppendedBlocks, blockSlabs } from "./appended-blocks.ts";
import { BulkBlocks } from "./bulk-blocks.ts";

/** Builds records with increasing keys in one buffer, as in a page of a snapshot file. */
function buildPage(first: number, valueLengths: readonly number[]): EntrySlice[] {
  const records = valueLengths.map((length, index) => {
    const key = Buffer.alloc(8);
    key.writeUInt32BE(first + index);
    return Buffer.concat([key, Buffer.alloc(length, first + index)]);
  });
  const page = Buffer.concat(records);
  let end = 0;
  return records.map(({ length }) => {
    const start = end;
    end += length;
    return new EntrySlice(page, start, start + 8, end);
  });
}

test("bulk loading produces the same blocks as normal appends", () => {
  const bulk = new BulkBlocks();
  for (const valueLength of [0, 5, 300, 3900, 4032, 70_000, 600_000]) {
    const appended = new AppendedBlocks(blockSlabs());
    for (let page = 0; page < 20; page++) {
      for (const record of buildPage(page * 3, [valueLength, 20, valueLength])) {
        assert.equal(bulk.add(record), appended.add(record.key, record.value));
      }
    }
    assert.equal(bulk.size, appended.size);
    for (let index = 0; index < bulk.size; index++) {
      assert.deepEqual(bulk.keyAt(index), appended.keyAt(index));
      assert.ok(Buffer.from(appended.valueAt(index)).equals(bulk.valueAt(index)), `block ${index}`);
    }
    bulk.clear();
  }
});
