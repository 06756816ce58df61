import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { isHelloComplete } from "./client-hello.ts";

function record(payload: Uint8Array): Buffer {
  return Buffer.concat([Buffer.of(22, 3, 1, payload.length >> 8, payload.length & 0xff), payload]);
}

test("a ClientHello is complete with its last byte, however it is split into records", () => {
  fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 1 }), (parts) => {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const header = Buffer.of(1, 0, length >> 8, length & 0xff);
      const records = [header, ...parts.filter((part) => part.length > 0)].map(record);
      const hello = Buffer.concat(records);
      assert.equal(isHelloComplete(hello), true);
      assert.equal(isHelloComplete(hello.subarray(0, -1)), false);
    }),
  );
});

test("bytes that cannot be a ClientHello need no more data", () => {
  assert.equal(isHelloComplete(Buffer.from("G")), true);
  assert.equal(isHelloComplete(Buffer.concat([record(Buffer.of(1, 0)), Buffer.from("G")])), true);
  assert.equal(isHelloComplete(Buffer.alloc(0)), false);
});
