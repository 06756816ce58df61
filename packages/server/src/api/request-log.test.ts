import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Compare,
  Compare_CompareTarget,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { formatRequest, Sampler } from "./request-log.ts";

test("formatted requests omit default fields and values", () => {
  const key = Buffer.from("a");
  const value = Buffer.from("secret");
  const txn = TxnRequest.create({
    compare: [Compare.create({ target: Compare_CompareTarget.VALUE, key, value })],
    success: [
      RequestOp.create({ requestPut: PutRequest.create({ key, value, lease: 7n }) }),
      RequestOp.create({ requestRange: RangeRequest.create({ key, limit: 3, countOnly: true }) }),
    ],
  });
  assert.equal(
    formatRequest(TxnRequest, txn),
    'compare:{target:VALUE key:"a" value_size:6} ' +
      'success:{request_put:{key:"a" value_size:6 lease:7}} ' +
      'success:{request_range:{key:"a" limit:3 count_only:true}}',
  );
});

test("keys are formatted on one line, as text where possible", () => {
  const formatKey = (key: Buffer): string =>
    formatRequest(RangeRequest, RangeRequest.create({ key }));
  assert.equal(formatKey(Buffer.from('é"\\\n\0')), 'key:"é\\"\\\\\\n\\x00"');
  assert.equal(formatKey(Buffer.of(0x61, 0xff, 0xe9)), 'key:"a\\xff\\xe9"');
});

test("the sampler passes the first 100 events of each second, then every 100th", () => {
  const sampler = new Sampler();
  const countSampled = (timeMs: number): number =>
    Array.from({ length: 350 }, () => sampler.sample(timeMs)).filter(Boolean).length;
  assert.equal(countSampled(5_999), 102);
  assert.equal(countSampled(6_000), 102);
});
