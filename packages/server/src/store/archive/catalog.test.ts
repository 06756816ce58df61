import assert from "node:assert/strict";
import { test } from "node:test";
import { ObjectStoreError } from "../../base/object-store/object-store.ts";
import { Catalog, findTimeline } from "./catalog.ts";
import { ARCHIVE_FORMAT, logPrefix } from "./layout.ts";
import { summarize } from "./summary.ts";
import { archiveOf, at, SECOND_ID, TestArchive } from "./testing/test-archive.ts";
import { recordVerification } from "./verifications.ts";

/** Returns the spans and holes by their log indexes. */
async function outline(archive: TestArchive): Promise<string> {
  const { spans, holes } = summarize(await archive.timelines())[0]!;
  return [
    ...spans.map(({ start, end }) => `${start.index}-${end.index}`),
    ...holes.map(({ after, before, cause }) => `${cause} ${after.index}-${before?.index ?? ""}`),
  ].join(", ");
}

for (const [behavior, script, expected] of [
  ["a snapshot alone is a span", "s5", "5-5"],
  ["a log without a snapshot is not a span", "1-5", ""],
  ["a span starts at its snapshot, inside a log object", "1-4 5-9 s7", "7-9"],
  ["a span continues through later snapshots", "s1 2-5 s5 6-9 s8", "1-9"],
  ["overlapping and nested log objects form one span", "s1 2-9 3-4 8-12", "1-12"],
  ["a recorded gap separates spans", "s1 2-4 g5 8-9 s9 10-12", "1-4, 9-12, unavailable 4-9"],
  ["a gap is open until the next snapshot", "s1 2-4 g5 8-9", "1-4, unavailable 4-"],
  ["a gap that another archiver has filled is no hole", "s1 2-4 g5 5-9", "1-9"],
  ["a gap may start inside an unacknowledged upload", "s1 2-6 g5 s9", "1-6, 9-9, unavailable 6-9"],
  ["a closed gap does not excuse a later loss", "s1 2-6 g5 s6 9", "1-6, missing 6-"],
  ["a lost log object is a hole", "s1 2-4 8-9", "1-4, missing 4-"],
  ["a lost log object before a snapshot is a hole", "s1 2-4 s9", "1-4, 9-9, missing 4-9"],
  ["a verification reveals the loss of the last log objects", "s1 2-4 v1-9", "1-4, missing 4-"],
] as const) {
  test(behavior, async () => {
    assert.equal(await outline((await archiveOf(script)).archive), expected);
  });
}

test("the listing shows what can be restored after a lifecycle rule has expired old objects", async () => {
  const { archive, writer } = await archiveOf("s1 2-4 5-8 s8 9-12");
  const { snapshots, logs } = await writer.load();
  await archive.store.delete([snapshots[0]!.name, logs[0]!.name]);
  assert.equal(await outline(archive), "8-12");
  const [summary] = summarize(await archive.timelines());
  assert.deepEqual(summary!.problems, [`${snapshots[0]!.name} is missing`]);
});

test("a snapshot counts only once its manifest is written and its data is complete", async () => {
  const { archive, writer } = await archiveOf("s1 2-9");
  await writer.upload(at(5));
  const { name } = await writer.snapshot(at(7));
  await archive.store.put(name, Buffer.from("snap"));
  const { snapshots, problems } = await writer.load();
  assert.deepEqual(
    snapshots.map(({ index }) => index),
    [1],
  );
  assert.deepEqual(
    problems.map(({ message }) => message),
    [`${name} is corrupt (wrong size)`],
  );
});

test("positions and times come from the objects, whatever the order in which they were stored", async () => {
  const { archive } = await archiveOf("s1000 100-1000 s99 10-99 s9");
  archive.nowMs = 0;
  await (await archive.addTimeline({ id: "0".repeat(16), startMs: at(2000).timeMs })).write("s1");
  const [older, newer] = summarize(await archive.timelines());
  assert.deepEqual(older!.spans, [{ start: at(9), end: at(1000), snapshots: 3 }]);
  assert.equal(older!.isCurrent, false);
  assert.equal(newer!.isCurrent, true);
});

test("a listing that a merge has torn is repeated", async (t) => {
  const { archive } = await archiveOf("s1 2-4 5-6 7-9");
  const torn = (await archive.store.list("")).filter(({ name }) => !name.includes("0005-"));
  t.mock.method(archive.store, "list", () => Promise.resolve(torn), { times: 1 });
  assert.equal(await outline(archive), "1-9");
});

test("the record of a verification may be unreadable only if it has passed", async (t) => {
  const { archive, writer } = await archiveOf("s1 2-4");
  const timeline = await writer.load();
  const record = (timeMs: number, hasPassed: boolean) =>
    recordVerification(
      archive.store,
      timeline,
      { timeMs, hasPassed, method: "replay", snapshotIndex: 1, lastIndex: 4 },
      { problems: [], corrupt: [] },
    );
  const get = archive.store.get.bind(archive.store);
  t.mock.method(archive.store, "get", (...args: Parameters<typeof get>) => {
    if (args[0].includes("replay")) throw new ObjectStoreError("denied", "permission denied");
    return get(...args);
  });
  await record(1, true);
  assert.equal(await outline(archive), "1-4");
  await record(2, false);
  await assert.rejects(outline(archive), /permission denied/);
});

test("unrelated files in the archive are ignored", async () => {
  const { archive, writer } = await archiveOf("s1 2-4");
  for (const name of ["notes.txt", "timelines/old/a.log", `timelines/${writer.id}/log/a.log`]) {
    await archive.store.put(name, Buffer.from("x"));
  }
  assert.equal((await archive.timelines()).length, 1);
  assert.equal(await outline(archive), "1-4");
});

test("an archive of a newer format is refused", async () => {
  const archive = new TestArchive();
  const { id } = await archive.addTimeline({ format: ARCHIVE_FORMAT + 1 });
  const refusal = /has archive format 2, and this release reads format 1; upgrade Kvorum$/;
  await assert.rejects(archive.timelines(), refusal);
  await assert.rejects(new Catalog(archive.store).manifest(id), refusal);
});

test("a timeline is found by a unique prefix of its ID", async () => {
  const { archive } = await archiveOf("s1");
  await archive.addTimeline({ id: SECOND_ID });
  const timelines = await archive.timelines();
  assert.equal(findTimeline(timelines, "22").id, SECOND_ID);
  assert.throws(() => findTimeline(timelines, "3"), /no timeline matches "3"; the archive has 1+,/);
  assert.throws(() => findTimeline(timelines, ""), /more than one timeline matches/);
});

test("a listing that continues a known part asks only for the rest", async (t) => {
  const { archive, writer } = await archiveOf("s1 2-4 5-6 7-8");
  const { objects, logs } = await writer.load();
  await writer.write("9-10");
  await writer.logs.merge((await writer.logs.list()).slice(1));
  const whole = await writer.load();
  const list = t.mock.method(archive.store, "list");
  const through = logPrefix(writer.id, logs[1]!.first);
  assert.deepEqual(
    await new Catalog(archive.store).timeline(writer.id, { objects, through }),
    whole,
  );
  assert.deepEqual(
    list.mock.calls.map((call) => call.arguments[1]),
    [through],
  );
});
