import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { readObject } from "../../base/object-store/object-store.ts";
import type { LogObject } from "./layout.ts";
import { FrameDecoder } from "./log-frame.ts";
import { planMerges } from "./log-objects.ts";
import { readLog } from "./log-reader.ts";
import { contiguousLogs } from "./spans.ts";
import { archiveOf, at, batchOf, SECOND_ID, type TimelineWriter } from "./testing/test-archive.ts";

async function read(
  writer: TimelineWriter,
  [afterIndex, lastIndex]: readonly [number, number],
  afterFrame?: (index: number) => Promise<void>,
): Promise<string[]> {
  const { id: timeline, logs: objects } = writer;
  const logs = contiguousLogs(await objects.list(), afterIndex);
  const range = { timeline, objects, logs, afterIndex, lastIndex, decoder: new FrameDecoder() };
  const texts: string[] = [];
  for await (const frame of readLog({ ...range, excluded: new Set(), onRead: () => undefined })) {
    texts.push(...frame.entries.map(({ data }) => String(data)));
    await afterFrame?.(frame.index);
  }
  return texts;
}

const textsOf = (first: number, last: number): string[] =>
  batchOf(first, last).entries.map(({ data }) => String(data));

const singles = (count: number): string =>
  Array.from({ length: count }, (_, index) => index + 1).join(" ");

const anyRange = fc
  .tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 12 }))
  .map(([a, b]) => [Math.min(a, b), Math.max(a, b)] as const);

test("entries that several archivers wrote are read once", async () => {
  const overlaps = fc.array(anyRange, { maxLength: 4 });
  const property = fc.property(overlaps, anyRange, async (others, [first, last]) => {
    const script = ["1-4", "5-8", "9-12", ...others.map((range) => range.join("-"))].join(" ");
    const { writer } = await archiveOf(script);
    assert.deepEqual(await read(writer, [first - 1, last]), textsOf(first, last));
  });
  await fc.assert(property, { seed: 1, numRuns: 25 });
});

test("overlapping objects that differ in an entry, or in its presence, are an error", async () => {
  const property = fc.property(anyRange, fc.nat(), fc.boolean(), async (range, n, isGone) => {
    const { writer } = await archiveOf("1-4 5-8 9-12");
    const batch = batchOf(...range);
    const { index } = batch.entries[n % batch.entries.length]!;
    const other = isGone ? [] : { index, data: Buffer.from("other") };
    const entries = batch.entries.flatMap((entry) => (entry.index === index ? other : entry));
    await writer.log({ ...batch, entries });
    await assert.rejects(read(writer, [0, 12]), new RegExp(`disagree on log entry ${index},`));
  });
  await fc.assert(property, { seed: 1, numRuns: 25 });
});

test("an object that was copied to another name or timeline is refused", async () => {
  const { archive, writer } = await archiveOf("1-4");
  const frames = await readObject(archive.store, (await writer.logs.list())[0]!.name);
  await writer.logs.write(5, at(8), frames);
  const other = await archive.addTimeline({ id: SECOND_ID });
  await other.logs.write(1, at(4), frames);
  await assert.rejects(read(writer, [0, 8]), /does not hold the entries that its name states/);
  await assert.rejects(read(other, [0, 4]), /does not hold the entries that its name states/);
});

test("a merge replaces small objects with one that has the same entries", async () => {
  const { writer } = await archiveOf("1-2 3-4 5-6 8 9");
  for (const group of planMerges(await writer.logs.list())) await writer.logs.merge(group);
  const merged = (await writer.logs.list()).map(({ first, index }) => `${first}-${index}`);
  assert.deepEqual(merged, ["1-6", "8-8", "9-9"]);
  assert.deepEqual(await read(writer, [0, 6]), textsOf(1, 6));
});

test("an interrupted merge loses nothing, and later merges remove its leftovers", async () => {
  for (const deleted of [0, 1, 3, 5]) {
    const { archive, writer } = await archiveOf(singles(6));
    const originals = await writer.logs.list();
    await writer.logs.merge(originals);
    for (const { index } of originals.slice(deleted)) await writer.log(batchOf(index, index));
    assert.deepEqual(await read(writer, [0, 6]), textsOf(1, 6));
    await writer.write("7 8 9 10 11 12 13 14");
    for (let pass = 0; pass < 3; pass++) {
      for (const group of planMerges(await writer.logs.list())) await writer.logs.merge(group);
      assert.deepEqual(await read(writer, [0, 14]), textsOf(1, 14));
    }
    assert.ok((await archive.names()).length <= 4, `${deleted} originals were deleted`);
  }
});

test("a merge keeps the originals if the store corrupts its result", async (t) => {
  const { archive, writer } = await archiveOf("1 2 3");
  const originals = await writer.logs.list();
  const put = archive.store.put.bind(archive.store);
  t.mock.method(archive.store, "put", (name: string) => put(name, Buffer.from("corrupt")));
  await assert.rejects(writer.logs.merge(originals), /is corrupt/);
  for (const original of originals) await writer.logs.read(original);
});

test("a read continues when a merge deletes the objects ahead of it", async () => {
  const { writer } = await archiveOf(singles(40));
  const merge = async (index: number): Promise<void> => {
    if (index === 2) await writer.logs.merge(await writer.logs.list());
  };
  assert.deepEqual(await read(writer, [0, 40], merge), textsOf(1, 40));
});

test("a read fails when an object ahead of it is lost", async () => {
  const { archive, writer } = await archiveOf(singles(30));
  const { name } = (await writer.logs.list())[25]!;
  const lose = (): Promise<void> => archive.store.delete([name]);
  await assert.rejects(read(writer, [0, 30], lose), { message: `${name} is missing` });
});

test("merging a day of small objects leaves few, and uploads each byte only a few times", () => {
  const BYTES = 300;
  let logs: LogObject[] = [];
  let [index, uploaded] = [0, 0];
  for (let pass = 0; pass < 2880; pass++) {
    for (let count = 0; count < 10; count++) {
      logs.push({ ...at(++index), first: index, bytes: BYTES, name: "", digest: "" });
    }
    for (const group of planMerges(logs)) {
      const bytes = group.reduce((sum, object) => sum + object.bytes, 0);
      const merged = { ...group.at(-1)!, first: group[0]!.first, bytes };
      logs = logs.toSpliced(logs.indexOf(group[0]!), group.length, merged);
      uploaded += bytes;
    }
  }
  assert.equal(contiguousLogs(logs, 0).at(-1)!.index, index);
  assert.ok(logs.length < 30, `${logs.length} objects remain`);
  assert.ok(uploaded < 12 * index * BYTES, `${uploaded / (index * BYTES)} uploads per byte`);
});

test("a frame that continues another history is an error, although no entries overlap", async () => {
  const { writer } = await archiveOf("1-2");
  await writer.log({ ...batchOf(3, 4), previousStamp: "a", stamp: "b" });
  await writer.log({ ...batchOf(5, 6), previousStamp: "b", stamp: "c" });
  await writer.log({ ...batchOf(7, 8), previousStamp: "other", stamp: "d" });
  await assert.rejects(read(writer, [0, 8]), /disagree on log entry 7/);
  assert.deepEqual(await read(writer, [0, 6]), textsOf(1, 6));
});
