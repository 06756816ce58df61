import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AlarmRequest,
  InternalRaftRequest,
  type MessageType,
  PutRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  LeaseTimeToLiveResponse,
  WatchResponse,
} from "@kvorum/proto";
import * as fc from "fast-check";
import { ConcatenatedMessage, WrappedMessage } from "../../base/lib/long-message.ts";
import { runToEnd, UNMETERED } from "../../base/lib/steps.ts";
import { toJson } from "./json-message.ts";
import { readRequest } from "./json-request.ts";
import { JsonSplitter } from "./json-splitter.ts";
import { wireToJson } from "./wire-to-json.ts";

/** Generates arbitrary messages of the given type, nested up to `depth`. */
function arbitraryMessage(type: MessageType<unknown>, depth = 3): fc.Arbitrary<unknown> {
  const fields = type.fields().map(({ localName, ...field }) => {
    const one: fc.Arbitrary<unknown> = {
      bool: fc.boolean(),
      bytes: fc.uint8Array({ maxLength: 5 }).map((bytes) => Buffer.from(bytes)),
      enum: fc.constantFrom(...Object.values(field.enumType ?? { none: 0 })),
      int32: fc.integer(),
      uint32: fc.nat(),
      int64: field.bigint
        ? fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })
        : fc.maxSafeInteger(),
      uint64: field.bigint ? fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }) : fc.maxSafeNat(),
      string: fc.string({ maxLength: 5 }),
      message:
        field.messageType === undefined || depth === 0
          ? fc.constant(undefined)
          : arbitraryMessage(field.messageType, depth - 1),
    }[field.kind];
    const isOptional = field.kind === "message" || field.oneof !== undefined;
    if (field.repeated) {
      const isPossible = field.kind !== "message" || depth > 0;
      return [localName, isPossible ? fc.array(one, { maxLength: 2 }) : fc.constant([])] as const;
    }
    return [localName, isOptional ? fc.option(one, { nil: undefined }) : one] as const;
  });
  return fc
    .record(Object.fromEntries(fields))
    .map((message) => keepFirstOfEachOneof(type, message));
}

/** Keeps only the first field of each oneof. */
function keepFirstOfEachOneof(
  type: MessageType<unknown>,
  message: Record<string, unknown>,
): unknown {
  const seenOneofs = new Set<string>();
  const kept = type.fields().filter(({ localName, oneof }) => {
    if (oneof === undefined) return true;
    if (message[localName] === undefined || seenOneofs.has(oneof)) return false;
    seenOneofs.add(oneof);
    return true;
  });
  return Object.fromEntries(kept.map(({ localName }) => [localName, message[localName]]));
}

for (const type of [PutRequest, TxnRequest, RangeResponse, AlarmRequest, InternalRaftRequest]) {
  const anyType = type as MessageType<unknown>;
  test(`json: a ${type.typeName} round-trips through encoding and decoding`, async () => {
    await fc.assert(
      fc.property(arbitraryMessage(anyType), (message) => {
        const json = Buffer.from(JSON.stringify(toJson(anyType, message)));
        assert.deepEqual(
          anyType.encode(runToEnd(readRequest(anyType, json, UNMETERED))),
          anyType.encode(message),
        );
      }),
      { numRuns: 200 },
    );
  });
}

for (const type of [RangeResponse, TxnResponse, WatchResponse, LeaseTimeToLiveResponse]) {
  const anyType = type as MessageType<unknown>;
  test(`json: a ${type.typeName} converted field by field equals the one converted whole`, async () => {
    const nothing = new ConcatenatedMessage([]);
    await fc.assert(
      fc.property(arbitraryMessage(anyType), fc.nat(20), (message, wholeBytesMax) => {
        const bytes = anyType.encode(message);
        const chunks = wireToJson(anyType, new WrappedMessage(bytes, nothing), wholeBytesMax);
        assert.equal([...chunks].join(""), JSON.stringify(toJson(anyType, anyType.decode(bytes))));
      }),
    );
  });
}

test("json: a large value is converted in bounded pieces", () => {
  const value = Buffer.alloc(200_000, "abcdefg");
  const bytes = PutRequest.encode(PutRequest.create({ value }));
  const chunks = [...wireToJson(PutRequest as MessageType<unknown>, bytes)];
  assert.ok(chunks.every(({ length }) => length <= 64 * 1024));
  assert.deepEqual(JSON.parse(chunks.join("")), { value: value.toString("base64") });
});

test("json: a long request is parsed in bounded steps", () => {
  const json = Buffer.from(`{"x":[${"1,".repeat(3000)}1],"compare":[${"{},".repeat(3000)}{}]}`);
  const steps = [...readRequest(TxnRequest as MessageType<unknown>, json, UNMETERED)];
  assert.ok(steps.length >= Math.floor((2 * 6000) / 256) - 1, `${steps.length} steps`);
});

test("json: objects are extracted from a stream regardless of chunk boundaries", async () => {
  const object = fc.dictionary(
    fc.string(),
    fc.oneof(fc.string(), fc.array(fc.string()), fc.integer()),
  );
  await fc.assert(
    fc.property(fc.array(object), fc.integer({ min: 1, max: 7 }), (objects, size) => {
      const expected = objects.map((object) => JSON.stringify(object));
      const bytes = Buffer.from(expected.join(" \n"));
      const splitter = new JsonSplitter();
      const found: Buffer[] = [];
      for (let offset = 0; offset < bytes.length; offset += size) {
        found.push(...splitter.push(bytes.subarray(offset, offset + size)));
      }
      assert.deepEqual(
        found.map((item) => item.toString().trim()),
        expected,
      );
      assert.equal(splitter.pendingBytes, 0);
    }),
  );
});
