import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { type SnapshotProvenance, writeProvenance } from "@kvorum/proto";
import { findNewestSnapshot } from "./newest-snapshot.ts";

const BASE = {
  timeMs: 0,
  clusterId: "a",
  memberId: "1",
  originId: "1",
  release: "",
  isConfirmed: true,
  isPartial: false,
  revision: 5,
  index: 1,
};
const named = (day: number, end = ".db", cluster = "a"): string =>
  `kvorum-${cluster}-2027010${day}T000000.000Z${end}`;

function choose(
  files: Record<string, Partial<SnapshotProvenance> | "corrupt">,
  warnings: string[] = [],
) {
  const read = (name: string): Readable => {
    const [head, record] = [Buffer.alloc(8192), files[name]];
    if (record === "corrupt") return Readable.from([head]);
    writeProvenance(head, { ...BASE, ...record });
    return Readable.from([name.endsWith(".gz") ? gzipSync(head) : head]);
  };
  return findNewestSnapshot(
    { location: "dir", names: Object.keys(files), read },
    (text) => void warnings.push(text),
  );
}

test("the newest confirmed file is chosen, with a warning of a newer unconfirmed one", async () => {
  const warnings: string[] = [];
  const files = {
    [named(2, ".db.gz")]: {},
    [named(1)]: {},
    [named(3, "-unconfirmed.db")]: {},
    [named(2, ".db.gz.sha256")]: {},
    "lost+found": {},
  };
  assert.equal(await choose(files, warnings), named(2, ".db.gz"));
  assert.match(warnings.join(), /skipped the newer .*-unconfirmed\.db/);
});

test("a newer file that is half written or encrypted is not skipped silently", async () => {
  for (const name of [named(2, ".db.0123456789abcdef.part"), named(2, ".db.gz.age")]) {
    const warnings: string[] = [];
    assert.equal(await choose({ [named(1)]: {}, [name]: {} }, warnings), named(1));
    assert.ok(warnings.join().includes(`skipped the newer ${name}`));
  }
});

test("a higher revision outranks a later time", async () => {
  assert.equal(
    await choose({ [named(1, ".db.gz")]: { revision: 6 }, [named(2)]: {} }),
    named(1, ".db.gz"),
  );
});

test("an older file does not hide a corrupt newest one", async () => {
  assert.equal(
    await choose({ [named(1)]: {}, [named(2, ".db.gz")]: "corrupt" }),
    named(2, ".db.gz"),
  );
});

test("files of two clusters are refused", async () => {
  for (const other of [
    { [named(1, ".db", "b")]: {} },
    { [named(1)]: { originId: "2" } },
    { [named(1)]: { originId: undefined, revision: 6 } },
  ]) {
    await assert.rejects(choose({ ...other, [named(2)]: {} }), /more than one cluster/);
  }
});

test("other snapshots must be named", async () => {
  await assert.rejects(choose({ [named(1, "-partial.db")]: {} }), /only unconfirmed or partial/);
  await assert.rejects(choose({ "backup.db": {} }), /name one, such as .*backup\.db/);
  await assert.rejects(choose({ "notes.txt": {} }), /holds no backups/);
});
