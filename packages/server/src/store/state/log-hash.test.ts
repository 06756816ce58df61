import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Entry } from "../../consensus/raft/messages.ts";
import { LogHash } from "./log-hash.ts";

/** An empty string is a new leader's entry, and `!` restarts the hash. */
function append(hash: LogHash, first: number, payloads: readonly string[]): LogHash {
  for (const [offset, payload] of payloads.entries()) {
    const index = first + offset;
    const entry: Entry = { index, term: 2, type: "EntryNormal", data: Buffer.from(payload) };
    if (payload.startsWith("!")) hash.restart(index);
    hash.append(entry);
  }
  return hash;
}

const hashOf = (...payloads: string[]): LogHash => append(new LogHash(), 1, payloads);

/** Keeps only what a checkpoint stores, and loads it at `appliedIndex`. */
function reload(hash: LogHash, appliedIndex: number): LogHash {
  const records = new Map<string, Uint8Array>();
  hash.save({ put: (_bucket, key, value) => void records.set(key.toString(), value) });
  const loaded = new LogHash();
  loaded.load({ get: (_bucket, key) => records.get(key.toString()) }, appliedIndex);
  return loaded;
}

test("histories with the same indexes and terms differ by content, also after equal entries", () => {
  const [one, other] = [hashOf("", "a", "old", "z"), hashOf("", "a", "new", "z")];
  assert.equal(one.compare(other.stamp), "diverged");
  assert.equal(one.compare(hashOf("", "a").stamp), "same");
  assert.equal(hashOf("", "a").compare(one.stamp), "ahead");
  assert.equal(one.compare("not a stamp"), "unknown");
});

test("after a restart, a fork at a leader change is found at any distance, and a prefix is no fork", async () => {
  const payloads = fc.array(fc.constantFrom("", "a", "b", "!c"), { maxLength: 30 });
  const property = fc.property(payloads, payloads, payloads, (common, left, right) => {
    const lost = ["", ...common, "lost", ...left];
    const kept = ["", ...common, "", "kept", ...right.filter((payload) => payload !== "!c")];
    const [a, b] = [reload(hashOf(...lost), lost.length), reload(hashOf(...kept), kept.length)];
    assert.ok([a.compare(b.stamp), b.compare(a.stamp)].includes("diverged"));
    const prefix = hashOf("", ...common);
    assert.equal(a.compare(prefix.stamp), "same");
    assert.equal(prefix.compare(a.stamp), "ahead");
  });
  await fc.assert(property, { seed: 1 });
});

test("a member that applied entries with an older release knows no hash until it is restarted", () => {
  const upgraded = reload(hashOf("", "a"), 3);
  const current = hashOf("", "a", "b", "c");
  append(upgraded, 4, ["c"]);
  assert.deepEqual([upgraded.covers(4), upgraded.stamp], [false, undefined]);
  assert.equal(upgraded.compare(current.stamp), "unknown");
  const before = current.stamp;
  for (const hash of [upgraded, current]) append(hash, 5, ["!restart", "d"]);
  assert.equal(upgraded.stamp, current.stamp);
  assert.equal(upgraded.compare(before), "unknown");
  assert.equal(current.compare(before), "same");
});

test("entries skipped by a snapshot without a hash make the hash unknown", () => {
  const hash = hashOf("", "a");
  assert.equal(hash.covers(9), false);
  assert.equal(append(hash, 10, ["b"]).stamp, undefined);
  const restarted = append(hashOf("", "a"), 10, ["!restart"]);
  assert.equal(restarted.compare(hashOf("", "a", "x", "", "y").stamp), "unknown");
});
