import assert from "node:assert/strict";
import { test } from "node:test";
import { Evidence } from "./evidence.ts";
import { findReached, formatReached, PROBES } from "./probes.ts";

test("a metric counts only above zero, and only with the probe's label", () => {
  const evidence = new Evidence();
  evidence.addMetrics(`# HELP kvorum_disk_short 1
kvorum_disk_short 0
kvorum_overload_rejections_total{reason="accept"} 0
kvorum_overload_rejections_total{reason="handshakes"} 2
`);
  assert.deepEqual(findReached(evidence), ["Too many handshakes are unfinished"]);
});

test("the kind of call and the other evidence decide which safeguard an error shows", () => {
  const evidence = new Evidence();
  evidence.addError("etcdserver: too many requests", "login");
  assert.deepEqual(findReached(evidence), ["The queue of logins"]);
  evidence.addMetrics('kvorum_throttled_requests_total{outcome="blocked"} 1');
  assert.deepEqual(findReached(evidence), ["A client is blocked"]);
});

test("the report counts a row once, and lists the others", () => {
  const [missed, ...reached] = Object.keys(PROBES);
  const [summary, ...rest] = formatReached([...reached, ...reached]);
  assert.ok(summary!.startsWith(`reached ${reached.length} of ${reached.length + 1} `), summary);
  assert.deepEqual(rest, [`    never reached: ${missed}`]);
});
