import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyIndex } from "./key-index.ts";
import { KeyShards } from "./key-shards.ts";

const KEYS = 20_000;

const patterns: Record<string, (n: number) => string> = {
  "at the end": (n) => `/registry/pods/default/${n}`,
  "at the start": (n) => `${n}`.padEnd(64, "\0"),
  "in the middle": (n) => `/apps/${n}/configuration/limits`,
  "in their bytes": (n) => String.fromCharCode(n & 255, n >> 8).padEnd(16, "\0"),
};

for (const [description, createKey] of Object.entries(patterns)) {
  test(`20,000 keys that differ ${description} stay loaded`, () => {
    const shards = new KeyShards();
    let evicted = 0;
    for (let n = 0; n < KEYS; n++) {
      shards.add(createKey(n), new KeyIndex());
      if (shards.evictOldest(createKey(n)) !== undefined) evicted++;
    }
    assert.equal(evicted, 0);
  });
}
