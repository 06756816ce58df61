import assert from "node:assert/strict";
import { test } from "node:test";
import { Spool } from "./spool.ts";

test("records can be read back in order repeatedly, from memory and from the file", async (t) => {
  const spool = new Spool(600_000);
  t.after(() => spool.close());
  const sizes = [0, 1, 300_000, 5, ...Array.from({ length: 900 }, (_, i) => i * 3), 2_000_000, 0];
  const records = sizes.map((size, i) => Buffer.alloc(size, i));
  for (const record of records) await spool.add(record.subarray(0, 1), record.subarray(1));
  for (let pass = 0; pass < 2; pass++) {
    const read = [];
    for await (const block of spool.read()) read.push(...block);
    assert.equal(read.length, records.length);
    assert.ok(read.every((record, i) => record.equals(records[i]!)));
  }
  const backward = [];
  for await (const block of spool.readBackward()) backward.push(...block);
  assert.ok(Buffer.concat(backward.reverse()).equals(Buffer.concat(records)));
});
