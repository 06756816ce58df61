import assert from "node:assert/strict";
import { test } from "node:test";
import { replaceFile } from "../../../base/env/file-io.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import type { ClusterMember } from "../../../store/membership/member.ts";
import { encodeFields, type FieldValue } from "../etcd-protocol/fields.ts";
import { encodeV2Store } from "../etcd-protocol/v2-store.ts";
import { add, member, type Payload, promote, remove, update, v2 } from "../testing/etcd-entries.ts";
import { createDirectory, encodeWal, SEGMENT, WAL, type WalRecord } from "../testing/etcd-files.ts";
import { readEtcdMember } from "./etcd-directory.ts";

const SNAP = "/data/member/snap";
const SNAP_FILE = "0000000000000001-0000000000000001.snap";
const EMPTY: Payload = { type: "EntryNormal", data: Buffer.alloc(0) };
const learner = (id: number): ClusterMember => member(id, { isLearner: true });
const pair = (first: number, second: number): FieldValue[] => [
  [1, first],
  [2, second],
];

/**
 * Creates the files of member 3, with a snapshot of the voters 3 and 4 at index 1, as etcd 3.4 writes it. The database
 * ends at index 3, and is stale: it lists the members 1 and 2, and 3 as removed.
 */
async function createMember(payloads: readonly Payload[], commit = payloads.length + 1) {
  const entries = payloads.map(
    ({ type, data }, i): WalRecord => [
      2,
      [...pair(Number(type !== "EntryNormal"), 2), [3, i + 2], [4, data]],
    ],
  );
  const log = encodeWal([
    [1, pair(3, 99)],
    [5, pair(1, 1)],
    ...entries,
    [3, [...pair(2, 0), [3, commit]]],
  ]);
  const fs = await createDirectory(log, "3.5.0");
  const voters = [3, 4].map((id): FieldValue => [1, id]);
  const snapshot = encodeFields([
    [1, encodeV2Store([member(3), member(4)], ["9"], "3.4.0")],
    [2, [[1, voters]]],
  ]);
  await replaceFile(
    fs,
    SNAP,
    SNAP_FILE,
    encodeFields([
      [1, crc32c(snapshot, 0)],
      [2, snapshot],
    ]),
  );
  return { fs, log, read: () => readEtcdMember(fs, SNAP, WAL) };
}

test("the members and the term come from the .snap file and the log, not from the database", async () => {
  const publish = v2("PUT", "/0/members/5/attributes", { value: '{"name":"five"}' });
  const { read } = await createMember(
    [add(learner(5)), promote(5), publish, remove(4), remove(5)],
    5,
  );
  const { applied, header, members } = await read();
  assert.deepEqual(
    [applied.index, applied.term, applied.confState.voters, header.removed],
    [3, 2, [3n, 4n, 5n], ["9"]],
  );
  assert.deepEqual(members, [member(3), member(5, { name: "five" })]);
});

test("membership changes that etcd has rejected have no effect", async () => {
  const { peerURLs } = member(3);
  const rejected = [
    add(learner(6)),
    add(member(9)),
    add(member(5)),
    add(member(7, { peerURLs })),
    update(member(4, { peerURLs })),
    promote(6),
    remove(8),
  ];
  const { read } = await createMember([add(learner(5)), ...rejected, add(member(8))]);
  assert.deepEqual((await read()).members, [member(3), member(4), learner(5), member(8)]);
});

test("a member that was removed, or whose .snap file is corrupt, is refused", async () => {
  const { fs, read } = await createMember([EMPTY, EMPTY, remove(3)]);
  await assert.rejects(read(), /member 3 was removed/);
  await replaceFile(fs, SNAP, SNAP_FILE, Buffer.from("garbage"));
  await assert.rejects(read(), /do not establish the cluster's members/);
});

test("a record that etcd is still writing is read again", async () => {
  const { fs, log, read } = await createMember([EMPTY, EMPTY]);
  const contents = [Buffer.from(log).fill(0, log.length - 2), log];
  const readdir = fs.readdir.bind(fs);
  fs.readdir = async (path) => {
    await replaceFile(fs, WAL, SEGMENT, contents.shift()!);
    return readdir(path);
  };
  assert.equal((await read()).hardState.commit, 3);
});
