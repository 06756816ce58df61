import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { caseCount } from "../../testing/cases.ts";
import { readRevokedSerials } from "./revocation-list.ts";
import { TestCa, toDer } from "./testing/test-ca.ts";

const ca = new TestCa();

test("reads serial numbers in Node's format, from PEM and from DER", () => {
  const issued = Array.from({ length: caseCount(30, 300) }, () => ca.issue());
  const list = ca.revoke(issued.map(({ serial }) => serial));
  const expected = new Set(issued.map(({ cert }) => new X509Certificate(cert).serialNumber));
  assert.deepEqual(readRevokedSerials(Buffer.from(list)), expected);
  assert.deepEqual(readRevokedSerials(toDer(list)), expected);
});

test("one file may hold the lists of several CAs", () => {
  const serials = [Buffer.of(1), Buffer.of(2)];
  const lists = serials.map((serial, index) => new TestCa(`${index}`).revoke([serial]));
  const expected = new Set(["01", "02"]);
  assert.deepEqual(readRevokedSerials(Buffer.from(lists.join(""))), expected);
  assert.deepEqual(readRevokedSerials(Buffer.concat(lists.map(toDer))), expected);
  const truncated = lists.join("").slice(0, -200);
  assert.throws(() => readRevokedSerials(Buffer.from(truncated)), RangeError);
});

test("a list may be empty", () => {
  assert.deepEqual(readRevokedSerials(Buffer.from(ca.revoke([]))), new Set());
});

test("a file that is truncated or is not a CRL is rejected", async () => {
  assert.throws(() => readRevokedSerials(Buffer.from(ca.cert)), RangeError);
  const der = toDer(ca.revoke([Buffer.of(1)]));
  await fc.assert(
    fc.property(fc.nat(der.length - 1), fc.uint8Array({ maxLength: 20 }), (truncated, noise) => {
      assert.throws(() => readRevokedSerials(der.subarray(0, truncated)), RangeError);
      assert.throws(() => readRevokedSerials(Buffer.from(noise)), RangeError);
    }),
  );
});

test("a list may have thousands of entries, and dates beyond 2050", () => {
  const serials = Array.from({ length: 4_000 }, (_, index) => Buffer.of(1, index >> 8, index));
  assert.equal(readRevokedSerials(toDer(ca.revoke(serials, 20_000))).size, serials.length);
});
