import assert from "node:assert/strict";
import { test } from "node:test";
import { AlarmRequest, Auth, History, KV, Lease, Maintenance, TxnRequest } from "../index.ts";
import { deleteOp, getOp, putOp, txnOp } from "../index.ts";
import { isMutation } from "./is-mutation.ts";

test("a transaction is a mutation if any of its operations writes", () => {
  const read = getOp("a");
  const isWrite = (request: Partial<TxnRequest>): boolean =>
    isMutation(KV.txn.path, TxnRequest.create(request));
  assert.equal(isWrite({ success: [read], failure: [read] }), false);
  assert.equal(isWrite({ success: [read, putOp("a", "1")] }), true);
  assert.equal(isWrite({ failure: [deleteOp("a")] }), true);
  const nested = (inner: Partial<TxnRequest>): Partial<TxnRequest> => ({
    success: [txnOp(TxnRequest.create(inner))],
  });
  assert.equal(isWrite(nested({ success: [read] })), false);
  assert.equal(isWrite(nested({ failure: [putOp("a", "1")] })), true);
});

test("read-only methods are allowed, and all others are mutations", () => {
  for (const { path } of [KV.range, Auth.authenticate, History.changes, Maintenance.snapshot]) {
    assert.equal(isMutation(path, {}), false, path);
  }
  for (const path of [
    KV.compact.path,
    Lease.leaseGrant.path,
    History.purge.path,
    "/new.Service/X",
  ]) {
    assert.equal(isMutation(path, {}), true, path);
  }
  assert.equal(isMutation(Maintenance.alarm.path, AlarmRequest.create({ action: 0 })), false);
  assert.equal(isMutation(Maintenance.alarm.path, AlarmRequest.create({ action: 2 })), true);
});
