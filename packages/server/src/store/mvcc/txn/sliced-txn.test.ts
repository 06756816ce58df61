import assert from "node:assert/strict";
import { test } from "node:test";
import { RangeResponse, RequestOp, TxnRequest, TxnResponse } from "@kvorum/proto";
import { runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import { isEncodable, toBytes } from "../../../base/lib/long-message.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { ReadQueued } from "../../../base/memory/read-memory.ts";
import { caseCount } from "../../../testing/cases.ts";
import { applyTxn, startTxn } from "../testing/apply-now.ts";
import { keyAt, RandomRequests } from "../testing/random-requests.ts";
import {
  alwaysYieldClock,
  dumpState,
  putRequest,
  rangeRequest,
  TestStore,
} from "../testing/test-store.ts";
import { TxnModel } from "../testing/txn-model.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import type { TxnResult } from "./apply-txn.ts";
import { LongWrite } from "./long-write.ts";
import { PendingResponse, type ReadContext, readTxn } from "./response-reads.ts";

/** More than one step of a scan or a sort. */
const KEYS = 300;

/** One store applies each transaction at once, and the other in the smallest possible slices. */
interface Fixture {
  readonly atOnce: TestStore;
  readonly sliced: TestStore;
  readonly model: TxnModel;
  readonly requests: RandomRequests;
}

function putAll(value: string, step = 1): TxnRequest {
  const success = Array.from({ length: KEYS / step }, (_none, i) =>
    RequestOp.create({ requestPut: putRequest(keyAt(i * step), `${value}${i % 7}`) }),
  );
  return TxnRequest.create({ success });
}

async function setUp(seed: number): Promise<Fixture> {
  const [atOnce, sliced] = [await TestStore.open(), await TestStore.open({ cacheBytesMax: 4096 })];
  const model = new TxnModel();
  for (const request of [putAll("a"), putAll("b", 3)]) {
    model.txn(request);
    for (const { store } of [atOnce, sliced]) applyTxn(store, request);
  }
  const shape = { keys: KEYS, txnKeys: 4 * KEYS, valueBytesMax: 8, lease: 7n };
  const revision = (): number => model.revision;
  const requests = new RandomRequests(new Prng(seed), { ...shape, revision });
  return { atOnce, sliced, model, requests };
}

function context(): ReadContext {
  return { slicer: new TimeSlicer(alwaysYieldClock()), memory: undefined };
}

/** Returns the function that commits the write. */
async function prepare(t: TestStore, request: TxnRequest): Promise<() => TxnResult> {
  const write = startTxn(t.store, request, { clock: alwaysYieldClock(), keysMin: 2 });
  if (!(write instanceof LongWrite)) return () => write;
  await write.run();
  return () => write.finish();
}

async function complete(result: TxnResult, readContext = context()): Promise<TxnResponse> {
  return result instanceof PendingResponse ? result.complete(readContext) : result;
}

/** Checks the response's fields, and then the bytes that a client receives. */
function assertResponse(actual: TxnResponse, expected: TxnResponse): void {
  const bytes = Buffer.from(TxnResponse.encode(expected));
  const encodings = [TxnResponse.encode(actual)];
  if (isEncodable(actual)) encodings.push(Buffer.from(toBytes(actual.encode())));
  for (const encoded of encodings) {
    if (bytes.equals(encoded)) continue;
    assert.deepEqual(TxnResponse.decode(Buffer.from(encoded)), TxnResponse.decode(bytes));
    assert.fail("the fields are equal, but their encodings differ");
  }
}

for (let seed = 1; seed <= caseCount(1, 60); seed++) {
  test(`transactions match the model whether applied at once or in slices, seed ${seed}`, async () => {
    const { atOnce, sliced, model, requests } = await setUp(seed);
    const responses: (() => Promise<void>)[] = [];
    for (let i = 1; i <= 24; i++) {
      const request = i % 8 === 0 ? putAll("c", 2) : requests.writeTxn(8);
      const expected = model.txn(request);
      if (expected === undefined) {
        assert.throws(() => applyTxn(atOnce.store, request), /key not found/);
        await assert.rejects(async () => (await prepare(sliced, request))(), /key not found/);
        continue;
      }
      assertResponse(applyTxn(atOnce.store, request), expected);
      const result = (await prepare(sliced, request))();
      responses.push(async () => assertResponse(await complete(result), expected));
    }
    // All responses are read last, so that they must ignore the later writes.
    for (const check of responses) await check();
    assert.deepEqual(dumpState(sliced), dumpState(atOnce));
    assert.deepEqual(await sliced.store.hashByRevision(0), await atOnce.store.hashByRevision(0));
    await Promise.all([atOnce.close(), sliced.close()]);
  });

  test(`ranges and read-only transactions match the model during a long write, seed ${seed}`, async () => {
    const { atOnce, sliced, model, requests } = await setUp(seed);
    const deletion = RequestOp.create({
      requestDeleteRange: { ...rangeRequest(keyAt(200), "\0"), prevKv: false },
    });
    const commit = await prepare(
      sliced,
      TxnRequest.create({ success: [deletion, ...putAll("c", 5).success] }),
    );
    for (let i = 0; i < 30; i++) {
      const [range, txn] = [requests.range(), requests.readOnlyTxn(6)];
      const actual = RangeResponse.encode(await sliced.store.range(range));
      assert.equal(
        Buffer.compare(actual, RangeResponse.encode(model.range(range))),
        0,
        `range ${i}`,
      );
      assertResponse(await readTxn(sliced.store, txn, context(), () => undefined), model.txn(txn)!);
    }
    commit();
    await Promise.all([atOnce.close(), sliced.close()]);
  });

  test(`overlapping range comparisons match the model, seed ${seed}`, async () => {
    const { atOnce, sliced, model, requests } = await setUp(seed);
    const gap = { ...rangeRequest(keyAt(100), keyAt(180)), prevKv: false };
    const deletion = TxnRequest.create({
      success: [RequestOp.create({ requestDeleteRange: gap })],
    });
    assertResponse(applyTxn(atOnce.store, deletion), model.txn(deletion)!);
    const outcomes = new Set<boolean>();
    for (let i = 0; i < 100; i++) {
      const compare = Array.from({ length: requests.size(6) }, () => requests.compare(KEYS, 0.8));
      const request = TxnRequest.create({ compare });
      const { succeeded } = applyTxn(atOnce.store, request);
      assert.equal(succeeded, model.txn(request)!.succeeded, `transaction ${i}`);
      outcomes.add(succeeded);
    }
    assert.equal(outcomes.size, 2);
    await Promise.all([atOnce.close(), sliced.close()]);
  });
}

/** Reads all keys, overwrites half of them, reads them again and deletes them. */
function readAndOverwrite(): TxnRequest {
  const all = rangeRequest("k", "l");
  const read = RequestOp.create({ requestRange: all });
  const deletion = RequestOp.create({ requestDeleteRange: { ...all, prevKv: true } });
  return TxnRequest.create({ success: [read, ...putAll("c", 2).success, read, deletion] });
}

test("a crash during a long write with puts changes nothing, even after a checkpoint", async () => {
  const { atOnce, sliced } = await setUp(1);
  await prepare(sliced, readAndOverwrite());
  assert.ok(sliced.store.incrementalWrite !== undefined);
  await sliced.checkpoint();
  await sliced.restart();
  assert.deepEqual(dumpState(sliced), dumpState(atOnce));
  assert.deepEqual(await sliced.store.hashByRevision(0), await atOnce.store.hashByRevision(0));
  await Promise.all([atOnce.close(), sliced.close()]);
});

/** Keeps the event loop alive, which the timer of a grace period does not. */
async function waitForCompactions({ store }: TestStore): Promise<void> {
  while (store.compactionsQueued > 0) await runEventLoop(1);
}

test("a response that never gets its memory does not hold up a compaction", async () => {
  const { atOnce, sliced } = await setUp(1);
  const admitted = Promise.withResolvers<void>();
  const reserve = (): void => {
    throw new ReadQueued(admitted.promise);
  };
  const commit = await prepare(sliced, readAndOverwrite());
  const memory = { readBytesMax: Infinity, reserve };
  const response = complete(commit(), { ...context(), memory });
  void sliced.store.compact(sliced.put("later", "v"));
  sliced.store.expediteCompactions();
  await waitForCompactions(sliced);
  admitted.resolve();
  await assert.rejects(response, /applied.*compacted/);
  await Promise.all([atOnce.close(), sliced.close()]);
});

test("a compaction right after a write waits for its response, also while that waits for memory", async () => {
  const { atOnce, sliced, model } = await setUp(1);
  let reservations = 0;
  const reserve = (): void => {
    if (++reservations === 3) throw new ReadQueued(sliced.checkpoint());
  };
  const memory = { readBytesMax: Infinity, reserve };
  const commit = await prepare(sliced, readAndOverwrite());
  const response = complete(commit(), { ...context(), memory });
  void sliced.store.compact(sliced.put("later", "v"));
  assertResponse(await response, model.txn(readAndOverwrite())!);
  await waitForCompactions(sliced);
  assert.ok(reservations > 3 && sliced.store.removedTotal > KEYS);
  await Promise.all([atOnce.close(), sliced.close()]);
});
