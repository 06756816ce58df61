import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  allKeys,
  compare,
  deleteOp,
  DeleteRangeResponse,
  type EtcdError,
  EtcdErrors,
  Event,
  fromKey,
  getOp,
  keyMissing,
  keyRange,
  KeyValue,
  prefixRange,
  putOp,
  PutRequest,
  PutResponse,
  RangeResponse,
  ResponseOp,
  toKeyRange,
  txnOp,
  TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import { KeyPrefix, addPrefixToRange } from "./key-prefix.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const text = (value: Uint8Array | undefined): string =>
  value === undefined ? "none" : Buffer.from(value).toString("latin1");
const kv = (key: string): KeyValue => KeyValue.create({ key: bytes(key) });
const keyPrefix = new KeyPrefix(bytes("pfx/"));

describe("prefixInterval", () => {
  const cases: [string, string, { key: Uint8Array; rangeEnd: Uint8Array }, string, string][] = [
    ["a single key", "pfx/", toKeyRange("a"), "pfx/a", ""],
    ["a range", "pfx/", keyRange("abc", "def"), "pfx/abc", "pfx/def"],
    ["from a key on", "pfx/", fromKey("abc"), "pfx/abc", "pfx0"],
    ["from a key on, with a prefix that has no end", "\xff\xff", fromKey("a"), "\xff\xffa", "\0"],
    ["from a key on, with a prefix that carries", "a\xff", fromKey("a"), "a\xffa", "b"],
    ["everything", "pfx/", allKeys(), "pfx/\0", "pfx0"],
    ["a prefix", "pfx/", prefixRange("a/"), "pfx/a/", "pfx/a0"],
  ];
  for (const [name, prefix, range, key, end] of cases) {
    test(name, () => {
      const found = addPrefixToRange(bytes(prefix), range);
      assert.deepEqual([text(found.key), text(found.rangeEnd)], [key, end]);
    });
  }

  test("an empty key throws emptyKey", () => {
    const isEmptyKey = (error: EtcdError): boolean => error.is(EtcdErrors.emptyKey);
    assert.throws(() => addPrefixToRange(bytes("pfx/"), toKeyRange("")), isEmptyKey);
    assert.throws(() => keyPrefix.addToPut(PutRequest.create()), isEmptyKey);
  });
});

describe("KeyPrefix", () => {
  test("is added to every key of a transaction, at any depth, and leaves the request unchanged", () => {
    const inner = TxnRequest.create({
      compare: [keyMissing(prefixRange("c/"))],
      success: [putOp("n", "v")],
      failure: [deleteOp(fromKey("d"))],
    });
    const request = TxnRequest.create({
      compare: [compare("k", "version", "=", 0)],
      success: [putOp("k", "v"), getOp(keyRange("a", "b"))],
      failure: [txnOp(inner)],
    });
    const before = TxnRequest.encode(request);
    const sent = keyPrefix.addToTxn(request);
    const nested = sent.failure[0]?.requestTxn;
    const range = sent.success[1]?.requestRange;
    const deletion = nested?.failure[0]?.requestDeleteRange;
    assert.deepEqual(
      [
        sent.compare[0]?.key,
        sent.compare[0]?.rangeEnd,
        sent.success[0]?.requestPut?.key,
        range?.key,
        range?.rangeEnd,
        nested?.compare[0]?.key,
        nested?.compare[0]?.rangeEnd,
        nested?.success[0]?.requestPut?.key,
        deletion?.key,
        deletion?.rangeEnd,
      ].map(text),
      [
        ...["pfx/k", "", "pfx/k", "pfx/a", "pfx/b"],
        ...["pfx/c/", "pfx/c0", "pfx/n", "pfx/d", "pfx0"],
      ],
    );
    assert.deepEqual(TxnRequest.encode(request), before);
  });

  test("is removed from every key of a response, at any depth", () => {
    const inner = TxnResponse.create({
      responses: [
        ResponseOp.create({
          responseDeleteRange: DeleteRangeResponse.create({ prevKvs: [kv("pfx/d")] }),
        }),
      ],
    });
    const response = keyPrefix.stripTxn(
      TxnResponse.create({
        responses: [
          ResponseOp.create({ responseRange: RangeResponse.create({ kvs: [kv("pfx/a")] }) }),
          ResponseOp.create({ responsePut: PutResponse.create({ prevKv: kv("pfx/b") }) }),
          ResponseOp.create({ responsePut: PutResponse.create() }),
          ResponseOp.create({ responseTxn: inner }),
        ],
      }),
    );
    const [range, put, , txn] = response.responses;
    const deletion = txn?.responseTxn?.responses[0]?.responseDeleteRange;
    const keys = [range?.responseRange?.kvs[0], put?.responsePut?.prevKv, deletion?.prevKvs[0]];
    assert.deepEqual(
      keys.map((key) => text(key?.key)),
      ["a", "b", "d"],
    );
  });

  test("is removed from events and from their previous versions", () => {
    const events = [Event.create({ kv: kv("pfx/a"), prevKv: kv("pfx/a") })];
    keyPrefix.stripEvents(events);
    assert.deepEqual([text(events[0]?.kv?.key), text(events[0]?.prevKv?.key)], ["a", "a"]);
  });

  test("limits a lease's keys to the namespace", () => {
    const keys = ["pfx/a", "pf", "other/b", "pfx/"].map(bytes);
    assert.deepEqual(keyPrefix.keysWithin(keys).map(text), ["a", ""]);
  });

  test("an empty prefix leaves the request unchanged", () => {
    const emptyPrefix = new KeyPrefix(bytes(""));
    const request = toKeyRange("");
    assert.equal(emptyPrefix.add(request), request);
  });
});
