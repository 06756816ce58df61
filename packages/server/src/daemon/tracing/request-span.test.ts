import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Compare,
  DeleteRangeRequest,
  KV,
  Lease,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  Watch,
  WatchCreateRequest,
  WatchRequest,
} from "@kvorum/proto";
import { describeRequest } from "./request-span.ts";

const key = Buffer.from("key");
const range = { range_begin: "key", range_end: "" };

test("request spans have the same names and attributes as in etcd", () => {
  const put = PutRequest.create({ key, lease: 2n ** 62n });
  const operations = [
    RequestOp.create({ requestTxn: TxnRequest.create() }),
    RequestOp.create({ requestPut: put }),
  ];
  const txn = TxnRequest.create({
    compare: [Compare.create(), Compare.create({ key: Buffer.from("cmp") })],
    success: operations,
    failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) })],
  });
  const createRequest = WatchCreateRequest.create({ key, startRevision: 1, progressNotify: true });
  const table: [string, unknown, string, object][] = [
    [
      KV.range.path,
      RangeRequest.create({ key, countOnly: true }),
      "range",
      { ...range, rev: 0, limit: 0, count_only: true, keys_only: false },
    ],
    [KV.put.path, put, "put", { key: "key" }],
    [KV.deleteRange.path, DeleteRangeRequest.create({ key }), "delete_range", range],
    [
      KV.txn.path,
      txn,
      "txn",
      {
        compare_first_key: "cmp",
        success_first_key: "key",
        success_first_type: "txn",
        success_first_lease: "4611686018427387904",
        compare_len: 2,
        success_len: 2,
        failure_len: 1,
        read_only: false,
      },
    ],
    [
      Lease.leaseGrant.path,
      LeaseGrantRequest.create({ TTL: 5 }),
      "lease_grant",
      { id: "0", ttl: 5 },
    ],
    [
      Watch.watch.path,
      WatchRequest.create({ createRequest }),
      "watch",
      {
        key: "key",
        range_end: "",
        start_rev: 1,
        progress_notify: true,
        prev_kv: false,
        fragment: false,
      },
    ],
  ];
  for (const [path, request, name, attributes] of table) {
    assert.deepEqual(describeRequest(path, request), { name, attributes });
  }
});

test("requests that create no watcher, and calls that etcd does not trace, have no span", () => {
  assert.equal(describeRequest(Watch.watch.path, WatchRequest.create()), undefined);
  assert.equal(describeRequest("/etcdserverpb.Cluster/MemberList", {}), undefined);
});
