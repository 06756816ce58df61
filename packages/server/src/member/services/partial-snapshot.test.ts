import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue, readProvenance } from "@kvorum/proto";
import { nodeClock } from "../../base/env/node-env.ts";
import { EntrySlice } from "../../base/lib/entry-slice.ts";
import { importEtcdRecord } from "../../store/mvcc/records/etcd-records.ts";
import { ReplaceableBackend } from "../../store/mvcc/replaceable-backend.ts";
import { encodeRevision } from "../../store/mvcc/revision.ts";
import { createHistoryTarget, TestStore } from "../../store/mvcc/testing/test-store.ts";
import { createConfState } from "../../consensus/raft/messages.ts";
import { collect } from "../../store/snapshot-file/testing/images.ts";
import { encodeApplied } from "../../store/state/applied.ts";
import { MaintenanceService, type MaintenanceServiceOptions } from "./maintenance-service.ts";

const provenance = {
  timeMs: 1,
  clusterId: "c",
  memberId: "a",
  release: "Kvorum 0.7.0",
  isConfirmed: true,
  isPartial: false,
  revision: 1,
  index: 7,
};

test("a file from the event loop is marked as partial if it omits a record", async () => {
  const { store, backend } = await TestStore.open();
  const applied = encodeApplied({ index: 7, term: 1, confState: createConfState() });
  const freeze = () => backend.frozenView(() => applied);
  const service = new MaintenanceService({
    state: { store, backend: new ReplaceableBackend(backend), freeze },
    measurements: { saveSnapshot: { observe: () => undefined } },
    clock: nodeClock,
    disk: { isFull: false },
    openSnapshotFile: () => undefined,
  } as unknown as MaintenanceServiceOptions);
  const isMarked = async (): Promise<boolean | undefined> => {
    const { chunks } = await service.snapshot({ isPartial: true, provenance });
    return readProvenance(await collect(chunks))?.isPartial;
  };
  assert.equal(await isMarked(), false);
  const kv = KeyValue.create({ key: Buffer.from("lost"), createRevision: 2, version: 1 });
  const withoutRecord = { ...createHistoryTarget(backend), append: () => undefined };
  importEtcdRecord(withoutRecord, EntrySlice.of(encodeRevision(2, 0), KeyValue.encode(kv)));
  assert.equal(await isMarked(), true);
});
