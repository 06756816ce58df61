import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberState } from "../../diagnosis/observations.ts";
import { Metrics } from "../../diagnosis/metrics.ts";
import { cluster, member, NOW, statusOf } from "../../diagnosis/testing/observations.ts";
import { RequestRate } from "./request-rate.ts";

const SECOND = 1000;

/** A member that has handled this many requests, not counting the UI's own polling. */
function handled(id: number, requests: number): MemberState {
  const text = [
    `grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Range"} ${requests - 1}`,
    `grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Put"} 1`,
    `grpc_server_handled_total{grpc_service="etcdserverpb.Maintenance",grpc_method="Status"} 7000`,
  ];
  return member(id, { metrics: { value: new Metrics(text.join("\n")) } });
}

test("the rate is the sum over all members, except those that restarted", () => {
  const rate = new RequestRate();
  rate.add(cluster([handled(1, 100), handled(2, 10)]));
  rate.add(cluster([handled(1, 300), handled(2, 50)], { now: NOW + 2 * SECOND }));
  rate.add(cluster([handled(1, 400), handled(2, 3)], { now: NOW + 3 * SECOND }));
  assert.deepEqual([rate.kind, rate.history], ["requests", [120, 100]]);
  assert.equal(rate.of(member(2)), undefined);
});

test("without metrics, the write rate comes from the applied index", () => {
  const rate = new RequestRate();
  const at = (raftAppliedIndex: number): MemberState =>
    member(1, { status: { value: statusOf(1, { raftAppliedIndex }) } });
  rate.add(cluster([at(1000)]));
  rate.add(cluster([at(1050)], { now: NOW + SECOND }));
  assert.deepEqual([rate.kind, rate.history], ["writes", [50]]);
});
