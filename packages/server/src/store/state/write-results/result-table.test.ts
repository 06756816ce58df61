import assert from "node:assert/strict";
import { test } from "node:test";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { formatPosition, parseWriteId } from "../../../base/lib/write-id.ts";
import { ResultTable, type WriteResult } from "./result-table.ts";
import { EMPTY_MARK, fillMark, readMarkPosition } from "./write-mark.ts";

const EPOCH = 0xfedc_ba98_f654_3210n;

function markAt(index: number, epoch = EPOCH): Uint8Array {
  const id = parseWriteId(`${formatPosition(epoch, index)}.0000000000000000`);
  const mark = EMPTY_MARK.slice();
  fillMark(mark, id, id.hash2);
  return mark;
}

function createBackend() {
  const values = new Map<string, Uint8Array>();
  return {
    values,
    get: (_bucket: number, key: Uint8Array) => values.get(String(key)),
    put: (_bucket: number, key: Uint8Array, value: Uint8Array) =>
      void values.set(String(key), value),
    delete: (_bucket: number, key: Uint8Array) => void values.delete(String(key)),
  };
}

test("the table has every result after a position that it covers, through evictions and restarts", () => {
  const prng = new Prng(1);
  const backend = createBackend();
  const bytesMax = 128 * 1024;
  const results: WriteResult[] = [];
  let table = Object.assign(new ResultTable(0), { bytesMax });
  table.startEpoch(EPOCH, 0);
  for (let index = 1; index <= 12_000; index++) {
    // A new result is added within the limit.
    const detail = Uint8Array.from(prng.bytes(prng.chance(0.01) ? prng.nextInt(4097) : 0));
    results.push({ userHash: prng.nextUint32() | 0, revision: 2 ** 50 + index, detail });
    assert.equal(table.find(markAt(index - 1)), undefined);
    table.add(markAt(index - 1), index, results.at(-1)!);
    assert.ok(table.bytes <= bytesMax);

    // An earlier result is found if, and only if, the table covers its position.
    const position = Math.max(0, index - 1 - prng.nextInt(5000));
    const isCovered = table.covers(readMarkPosition(markAt(position)));
    assert.ok(isCovered || index - position > 1000);
    assert.deepEqual(table.find(markAt(position)), isCovered ? results[position] : undefined);

    // Now and then the table is saved, and sometimes loaded again.
    if (!prng.chance(0.002)) continue;
    table.save(backend, index);
    if (prng.chance(0.5)) continue;
    table = Object.assign(new ResultTable(index), { bytesMax });
    table.load(backend, index);
  }
  assert.equal(table.covers(readMarkPosition(markAt(0))), false);
  assert.ok(Buffer.concat([...backend.values.values()]).length < bytesMax + 200);
});

test("a table that an older release has left behind is discarded, and its pages are deleted", () => {
  const backend = createBackend();
  const table = new ResultTable(0);
  table.startEpoch(EPOCH, 5);
  table.add(markAt(5), 6, { userHash: 0, revision: 2, detail: new Uint8Array() });
  table.save(backend, 6);
  table.load(backend, 7);
  assert.equal(table.covers(readMarkPosition(markAt(5))), false);
  table.save(backend, 7);
  assert.equal(backend.values.size, 0);
});

test("a client gets a new position only if its own is old or of another epoch", () => {
  const table = new ResultTable(0);
  assert.equal(table.getPosition(1), undefined);
  table.startEpoch(EPOCH, 1);
  const index = 2 ** 40;
  const used = (age: number, epoch = EPOCH) => readMarkPosition(markAt(index - age, epoch));
  assert.equal(table.getPosition(index, used(100)), undefined);
  assert.equal(table.getPosition(index, used(50_000)), "fedcba98f6543210.10000000000");
  assert.equal(table.getPosition(index, used(0, 1n)), "fedcba98f6543210.10000000000");
});
