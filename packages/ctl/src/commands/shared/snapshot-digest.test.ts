import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { DigestVerifier } from "./snapshot-digest.ts";

const pages = Buffer.alloc(1024, 7);
const digest = createHash("sha256").update(pages).digest();

function verifiedSize(...chunks: Buffer[]): number {
  const check = new DigestVerifier();
  for (const chunk of chunks) check.add(chunk);
  check.verify();
  return check.size;
}

test("a digest is verified across chunk boundaries", () => {
  assert.equal(verifiedSize(pages, digest.subarray(0, 5), digest.subarray(5)), 1056);
});

test("a mismatched digest is rejected", () => {
  assert.throws(() => verifiedSize(pages, Buffer.alloc(32)), /^Error: expected sha256 \[0 0 /);
});

test("a truncated snapshot is rejected", () => {
  assert.throws(() => verifiedSize(pages), new Error("sha256 checksum not found [bytes: 1024]"));
});
