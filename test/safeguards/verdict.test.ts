import assert from "node:assert/strict";
import { test } from "node:test";
import type { Failure } from "./failure.ts";
import { findRegressions, findViolations } from "./verdict.ts";

const ended: Failure = { kind: "ended watch", detail: "existing watch: etcdserver: no leader" };
const refused: Failure = { kind: "ended watch", detail: "new connection: etcdserver: no leader" };
const exceeded: Failure = { kind: "exceeded memory", detail: "300 MiB" };

test("only a failure of the same kind on etcd excuses one on Kvorum", () => {
  assert.deepEqual(findViolations("stalled-disk", [ended], [ended]), []);
  assert.deepEqual(findViolations("stalled-disk", [ended], [exceeded]), [ended]);
});

test("an exception covers only its disturbances and errors, and excuses nothing else", () => {
  assert.deepEqual(findViolations("stalled-disk", [refused, ended], [refused]), [ended]);
  assert.deepEqual(findViolations("leaked-leases", [refused], []), [refused]);
});

test("Kvorum must stay within its memory even if etcd does not", () => {
  assert.deepEqual(findViolations("large-deletion", [exceeded], [exceeded]), [exceeded]);
});

test("an incomplete run of etcd is no reference", () => {
  assert.deepEqual(findViolations("stalled-disk", [], [{ kind: "incomplete", detail: "x" }]), [
    { kind: "incomplete", detail: "on etcd: x" },
  ]);
});

test("a combination's failure is excused only if every reference had one like it", () => {
  assert.deepEqual(findRegressions(["slow-watch"], [ended], [[ended], [ended]]), []);
  assert.deepEqual(findRegressions(["slow-watch"], [ended], [[ended], []]), [ended]);
  assert.deepEqual(findRegressions(["slow-watch"], [ended], []), [ended]);
  assert.deepEqual(findRegressions(["slow-watch"], [exceeded], [[exceeded]]), [exceeded]);
});

test("a failed command excuses only the same command", () => {
  const defrag: Failure = { kind: "failed command", detail: "defrag: deadline exceeded" };
  const compact: Failure = { kind: "failed command", detail: "compact: deadline exceeded" };
  assert.deepEqual(findRegressions(["slow-watch"], [defrag, compact], [[compact]]), [defrag]);
});

test("a client may have as many failed calls as on etcd, and no silent watch", () => {
  const go: Failure = { kind: "failed call", detail: "Go: put: context deadline exceeded" };
  const java: Failure = { kind: "failed call", detail: "jetcd: put: TimeoutException" };
  const silent: Failure = { kind: "silent watch", detail: "Go: 15.0 s" };
  const name = "frozen-disk-on-leader";
  assert.deepEqual(findViolations(name, [go, go], [go, go]), []);
  assert.deepEqual(findViolations(name, [go, go, java], [go, java, java]), [go, go]);
  assert.deepEqual(findViolations(name, [silent], [silent]), [silent]);
});
