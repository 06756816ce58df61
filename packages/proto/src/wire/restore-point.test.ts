import assert from "node:assert/strict";
import { test } from "node:test";
import { ResponseHeader } from "../gen/rpc.ts";
import { getRestorePoint, type RestorePoint, setRestorePoint } from "./restore-point.ts";

const FIELDS = { clusterId: 1n, memberId: 2n, revision: 9, raftTerm: 8 };

function encode(point: RestorePoint | undefined, fields = FIELDS): Uint8Array {
  const header = ResponseHeader.create(fields);
  setRestorePoint(header, point);
  return ResponseHeader.encode(header);
}

test("the restore point precedes the current values, in etcd's own fields", () => {
  const bytes = encode({ revision: 5, raftTerm: 4 });
  assert.deepEqual([...bytes], [8, 1, 16, 2, 24, 5, 24, 9, 32, 4, 32, 8]);
  const header = ResponseHeader.decode(bytes);
  assert.deepEqual([header.revision, header.raftTerm], [9, 8]);
  assert.deepEqual(getRestorePoint({ ...header }), { revision: 5, raftTerm: 4 });
});

test("a decoded header is encoded without its restore point", () => {
  const header = ResponseHeader.decode(encode({ revision: 5, raftTerm: 4 }));
  assert.deepEqual(ResponseHeader.encode(header), encode(undefined));
});

test("the header of a canceled watch keeps its revision of 0", () => {
  const bytes = encode({ revision: 5, raftTerm: 0 }, { ...FIELDS, revision: 0 });
  const header = ResponseHeader.decode(bytes);
  assert.deepEqual([header.revision, getRestorePoint(header).revision], [0, 5]);
});
