import assert from "node:assert/strict";
import { mock, test } from "node:test";
import {
  DeleteRangeRequest,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import type { ReadMemory } from "../../../base/memory/read-memory.ts";
import { type Meter, runToEnd, UNMETERED } from "../../../base/lib/steps.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { caseCount } from "../../../testing/cases.ts";
import { scan } from "../index/scan.ts";
import { putRequest, rangeRequest, TestStore } from "../testing/test-store.ts";
import { TxnModel } from "../testing/txn-model.ts";
import { sizeResponse } from "../txn/txn-size.ts";
import { planRange } from "./range.ts";
import { Selection } from "./selection.ts";

const { DESCEND } = RangeRequest_SortOrder;
const KEYS = 900;

function keyAt(number: number): string {
  return `k${String(number).padStart(4, "0")}`;
}

/** Each transaction writes neighboring keys, so that revisions tie and the leaves differ in age. */
function writeRuns(t: TestStore, model: TxnModel, prng: Prng, runs: number): void {
  for (let run = 0; run < runs; run++) {
    const first = prng.nextInt(KEYS);
    const puts = Array.from({ length: 1 + prng.nextInt(100) }, (_none, i) =>
      putRequest(keyAt(first + i), `v${prng.nextInt(50)}`),
    );
    const txn = t.store.beginWrite();
    for (const { key, value } of puts) txn.put(key, value, 0n);
    txn.end();
    model.txn(
      TxnRequest.create({ success: puts.map((requestPut) => RequestOp.create({ requestPut })) }),
    );
  }
}

function randomOptions(prng: Prng, revision: number): Partial<RangeRequest> {
  const maybeRevision = (): number => (prng.chance(0.2) ? 1 + prng.nextInt(revision) : 0);
  return {
    limit: prng.nextInt(prng.chance(0.8) ? 12 : 300),
    sortTarget: prng.nextInt(5) as RangeRequest_SortTarget,
    sortOrder: prng.chance(0.5) ? DESCEND : (prng.nextInt(2) as RangeRequest_SortOrder),
    keysOnly: prng.chance(0.2),
    revision: maybeRevision(),
    minModRevision: maybeRevision(),
    maxModRevision: maybeRevision(),
    minCreateRevision: maybeRevision(),
    maxCreateRevision: maybeRevision(),
  };
}

test("sorted and filtered ranges over many leaves equal the model, including ties", async () => {
  const prng = new Prng(1);
  const t = await TestStore.open({ cacheBytesMax: 10_000 });
  const model = new TxnModel();
  for (let round = 0; round < 3; round++) {
    writeRuns(t, model, prng, 15);
    await t.checkpoint();
    for (let i = 0; i < caseCount(20, 60); i++) {
      const options = randomOptions(prng, model.revision);
      const request = rangeRequest("k", "l", options);
      const { header, kvs, more, count } = await t.store.range(request);
      const actual = RangeResponse.encode({ header, kvs, more, count });
      assert.deepEqual(actual, RangeResponse.encode(model.range(request)), JSON.stringify(options));
    }
  }
  await t.close();
});

test("the first keys by revision equal the model when keys are deleted and created again", async () => {
  const prng = new Prng(2);
  const t = await TestStore.open();
  const model = new TxnModel();
  const { CREATE, MOD } = RangeRequest_SortTarget;
  for (let round = 0; round < 12; round++) {
    writeRuns(t, model, prng, 4);
    const first = prng.nextInt(KEYS);
    const [key, rangeEnd] = [keyAt(first), keyAt(first + prng.nextInt(150))];
    t.delete(key, rangeEnd);
    const requestDeleteRange = DeleteRangeRequest.create({
      key: Buffer.from(key),
      rangeEnd: Buffer.from(rangeEnd),
    });
    model.txn(TxnRequest.create({ success: [RequestOp.create({ requestDeleteRange })] }));
    for (let i = 0; i < 25; i++) {
      const options = {
        ...randomOptions(prng, model.revision),
        limit: 1 + prng.nextInt(3),
        sortTarget: prng.chance(0.5) ? CREATE : MOD,
      };
      // Reading a key loads its history, which takes another path than a packed one.
      await t.store.range(rangeRequest(keyAt(prng.nextInt(KEYS)), ""));
      const request = rangeRequest(keyAt(prng.nextInt(100)), keyAt(prng.nextInt(KEYS)), options);
      const { header, kvs, more, count } = await t.store.range(request);
      const actual = RangeResponse.encode({ header, kvs, more, count });
      assert.deepEqual(actual, RangeResponse.encode(model.range(request)), JSON.stringify(options));
    }
  }
  await t.close();
});

test("finding a waiter's predecessor decodes one key of each leaf", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < KEYS; i++) t.put(keyAt((i * 7) % KEYS), "v");
  const { state } = t.store;
  const sortTarget = RangeRequest_SortTarget.CREATE;
  const options = { limit: 1, sortTarget, sortOrder: DESCEND, maxCreateRevision: 500 };
  const plan = planRange(state, rangeRequest("k", "l", options), state.currentRevision);
  const selection = new Selection(plan, state.cache);
  const visit = mock.method(selection, "visit");
  runToEnd(scan(state.index, plan.range, selection, UNMETERED));
  assert.equal(runToEnd(selection.ranking!.sort(UNMETERED))[0]!.created, 500);
  assert.equal(selection.total, KEYS);
  assert.ok(visit.mock.callCount() < KEYS / 20, `${visit.mock.callCount()} keys visited`);
  await t.close();
});

test("sizing a waiter's response skips the keys of former waiters", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < KEYS; i++) t.put(keyAt(i), "v");
  t.delete("k", "l");
  const { state, currentRevision: revision, compactRevision } = t.store;
  let visited = 0;
  const meter: Meter = { count: (keys) => void (visited += keys) };
  const success = [RequestOp.create({ requestRange: rangeRequest("k", "l", { limit: 1 }) })];
  const view = { state, revision, compactRevision, meter };
  const sizing = { isExact: false, bytesMax: Infinity };
  assert.equal(runToEnd(sizeResponse(view, TxnRequest.create({ success }), sizing)), 0);
  assert.ok(visited < KEYS / 4, `${visited} keys visited`);
  await t.close();
});

test("a minimum revision skips the leaves that are older", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < KEYS; i++) t.put(keyAt(i), "v");
  const { state } = t.store;
  const request = rangeRequest("k", "l", { minModRevision: KEYS });
  const plan = planRange(state, request, state.currentRevision);
  const selection = new Selection(plan, state.cache);
  let visited = 0;
  const meter: Meter = { count: (keys) => void (visited += keys) };
  runToEnd(scan(state.index, plan.range, selection, meter));
  assert.deepEqual([selection.size, selection.total], [2, KEYS]);
  assert.ok(visited < KEYS / 4, `${visited} keys visited`);
  await t.close();
});

test("a range sorted by value with a limit holds only the best records", async () => {
  const t = await TestStore.open({ cacheBytesMax: 1 });
  const [keys, valueBytes] = [2000, 1000];
  for (let i = 0; i < keys; i++) t.put(keyAt(i), keyAt(i).padEnd(valueBytes));
  await t.checkpoint();
  let peakBytes = 0;
  const memory: ReadMemory = {
    readBytesMax: Infinity,
    reserve: (bytes) => void (peakBytes = Math.max(peakBytes, bytes)),
  };
  const options = { limit: 1, sortTarget: RangeRequest_SortTarget.VALUE, sortOrder: DESCEND };
  const { kvs } = await t.store.range(rangeRequest("k", "l", options), { memory });
  assert.equal(kvs[0]!.modRevision, t.store.currentRevision);
  assert.ok(peakBytes < (keys * valueBytes) / 3, `${peakBytes} bytes reserved`);
  await t.close();
});
