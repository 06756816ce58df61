import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberState } from "../../diagnosis/observations.ts";
import { Metrics } from "../../diagnosis/metrics.ts";
import { cluster, member, NOW, memberStatus } from "../../diagnosis/testing/observations.ts";
import { RequestRate } from "./request-rate.ts";

const SECOND = 1000;

/** A member that has handled this many requests, not counting the UI's own polling. */
function memberWithRequests(id: number, requests: number): MemberState {
  const text = [
    `grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Range"} ${requests - 1}`,
    `grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Put"} 1`,
    `grpc_server_handled_total{grpc_service="etcdserverpb.Maintenance",grpc_method="Status"} 7000`,
  ];
  return member(id, { metrics: { value: new Metrics(text.join("\n")) } });
}

test("the rate is the sum over all members, except those that restarted", () => {
  const rate = new RequestRate();
  rate.add(cluster([memberWithRequests(1, 100), memberWithRequests(2, 10)]));
  rate.add(
    cluster([memberWithRequests(1, 300), memberWithRequests(2, 50)], { now: NOW + 2 * SECOND }),
  );
  rate.add(
    cluster([memberWithRequests(1, 400), memberWithRequests(2, 3)], { now: NOW + 3 * SECOND }),
  );
  assert.deepEqual([rate.kind, rate.history], ["requests", [120, 100]]);
  assert.equal(rate.forMember(member(2)), undefined);
});

test("without metrics, the write rate comes from the applied index", () => {
  const rate = new RequestRate();
  const memberAtIndex = (raftAppliedIndex: number): MemberState =>
    member(1, { status: { value: memberStatus(1, { raftAppliedIndex }) } });
  rate.add(cluster([memberAtIndex(1000)]));
  rate.add(cluster([memberAtIndex(1050)], { now: NOW + SECOND }));
  assert.deepEqual([rate.kind, rate.history], ["writes", [50]]);
});
