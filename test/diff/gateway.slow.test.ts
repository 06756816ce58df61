/** Compares the JSON gateway with etcd's: the same requests must get the same responses. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientRequest, request as httpRequest } from "node:http";
import { after, before, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";

const { skip } = await goTools("etcd");
const b64 = (text: string): string => Buffer.from(text).toString("base64");
const LEASE = "7001";

interface HttpResult {
  readonly status: number;
  readonly type: string | null;
  readonly body: unknown;
}

/** Masks IDs, terms and sizes, which differ between servers. */
function normalizeBody(text: string): unknown {
  const serverSpecific =
    /"(cluster_id|member_id|raft_term|leader|raftIndex|raftTerm|raftAppliedIndex|dbSize|dbSizeInUse|ID|hash)":\s?("\d+"|\d+)/g;
  const masked = text
    .replaceAll(serverSpecific, '"$1":"<own>"')
    .replaceAll(/:\d{4,5}"/g, ':<port>"');
  const lines = masked.split("\n").filter((line) => line !== "");
  return lines.map((line) => {
    try {
      return JSON.parse(line) as unknown;
    } catch {
      return line;
    }
  });
}

async function send(
  { members }: Cluster,
  path: string,
  body: string,
  headers: Record<string, string> = {},
): Promise<HttpResult> {
  const method = headers["method"] ?? "POST";
  const init = { method, headers, ...(method === "POST" ? { body } : {}) };
  const response = await fetch(`${members[0]!.clientUrl}${path}`, init);
  const text = await response.text();
  return {
    status: response.status,
    type: response.headers.get("content-type"),
    body: normalizeBody(text),
  };
}

/** Reads the first lines of a streaming response, then disconnects. */
async function readFirstLines(cluster: Cluster, path: string, body: string, count: number) {
  const call: ClientRequest = httpRequest(`${cluster.member(0).clientUrl}${path}`, {
    method: "POST",
  });
  call.end(body);
  const [response] = (await once(call, "response")) as [NodeJS.ReadableStream];
  let text = "";
  for await (const chunk of response) {
    text += String(chunk);
    if (text.split("\n").length > count) break;
  }
  call.destroy();
  return normalizeBody(text);
}

const REQUESTS: [path: string, body: string | object, headers?: Record<string, string>][] = [
  ["/v3/kv/range", { key: b64("foo") }],
  ["/v3/kv/put", { key: b64("foo"), value: b64("bar") }],
  ["/v3/kv/put", { key: b64("foo"), value: b64("baz"), prev_kv: true }],
  ["/v3/kv/range", { key: b64("foo") }],
  ["/v3beta/kv/range", { key: b64("foo") }],
  [
    "/v3/kv/range",
    { key: b64("a"), rangeEnd: b64("z"), sort_order: "DESCEND", sort_target: 1, limit: "5" },
  ],
  ["/v3/kv/range", { key: b64("a"), range_end: b64("z"), countOnly: true, no_such_field: [1] }],
  ["/v3/kv/range", { key: b64("foo"), revision: 99 }],
  ["/v3/kv/range", ""],
  ["/v3/kv/range", { key: null }],
  [
    "/v3/kv/txn",
    {
      compare: [{ target: "VALUE", key: b64("foo"), value: b64("baz") }],
      success: [
        { requestRange: { key: b64("foo") } },
        { request_put: { key: b64("new"), value: b64("1") } },
        { request_delete_range: { key: b64("none") } },
      ],
    },
  ],
  ["/v3/kv/txn", { success: [{ request_unknown: {} }] }],
  ["/v3/kv/deleterange", { key: b64("new") }],
  // This ID cannot be represented as a double.
  ["/v3/lease/grant", '{"ID": 9007199254740993, "TTL": 100}'],
  ["/v3/lease/revoke", '{"ID": "9007199254740993"}'],
  ["/v3/lease/grant", { TTL: 500, ID: LEASE }],
  ["/v3/lease/grant", { TTL: "500", ID: LEASE }],
  ["/v3/kv/put", { key: b64("leased"), lease: LEASE }],
  ["/v3/lease/keepalive", { ID: LEASE }],
  ["/v3/lease/keepalive", `{"ID":"${LEASE}"}{"ID":"404"}`],
  ["/v3/lease/timetolive", { ID: LEASE, keys: true }],
  ["/v3/kv/lease/timetolive", { ID: "404" }],
  ["/v3/lease/leases", {}],
  ["/v3/lease/revoke", { ID: LEASE }],
  ["/v3/kv/lease/revoke", { ID: LEASE }],
  ["/v3/cluster/member/list", {}],
  ["/v3/cluster/member/remove", { ID: "5" }],
  ["/v3/maintenance/status", {}],
  ["/v3/maintenance/alarm", { action: "ACTIVATE", memberID: "5", alarm: "NOSPACE" }],
  ["/v3/maintenance/alarm", { action: 2, memberID: "5", alarm: 1 }],
  ["/v3/maintenance/hash", {}],
  ["/v3/maintenance/hashkv", {}],
  ["/v3/maintenance/hashkv", { revision: "-9007199254740993" }],
  [
    "/v3/kv/range",
    { key: b64("foo"), limit: "9223372036854775807", revision: "-9007199254740993" },
  ],
  ["/v3/lease/grant", { TTL: "9223372036854775807" }],
  ["/v3/maintenance/defragment", {}],
  ["/v3/kv/compaction", { revision: "3" }],
  ["/v3/auth/status", {}],
  ["/v3/auth/user/add", { name: "root", password: "r" }],
  ["/v3/auth/user/list", ""],
  ["/v3/auth/enable", {}],
  ["/v3/auth/authenticate", { name: "root", password: "r" }],
  ["/v3/lock/lock", { name: b64("lock"), lease: "404" }],
  ["/v3/election/leader", { name: b64("nobody") }],
  ["/v3/election/proclaim", {}],
  ["/v3/nothing", {}],
  ["/v3/kv/range", "", { method: "GET" }],
  ["/v3/kv/range", "", { method: "OPTIONS" }],
];

/**
 * Requests that etcd accepts but Kvorum rejects: etcd ignores data after the first message and silently changes invalid
 * values.
 */
const REJECTED: [path: string, body: string, reason: RegExp][] = [
  ["/v3/kv/put", '{"key":"YQ=="} {"key":"Yg=="}', /accepts one message/],
  ["/v3/kv/put", '{"key":"YQ=="}, "value":"Yg=="', /accepts one message/],
  ["/v3/kv/txn", '{"compare":[{"key":"YQ==","result":"GREATR"}]}', /enum field result: "GREATR"/],
  ["/v3/kv/put", '{"key":"YQ==","lease":"0,5"}', /int64 field lease: "0,5"/],
];

describe("the gateway", { skip }, () => {
  const clusters: Cluster[] = [];
  const onBoth = <T>(work: (cluster: Cluster) => Promise<T>): Promise<T[]> =>
    Promise.all(clusters.map(work));
  before(async () => {
    for (const kind of ["etcd", "kvorum"] as const) {
      clusters.push(await Cluster.start({ size: 1, kind, flags: { "bcrypt-cost": "4" } }));
    }
  });
  after(() => onBoth((cluster) => cluster.dispose()));

  const text = (body: string | object): string =>
    typeof body === "string" ? body : JSON.stringify(body);

  test("every request gets the same response", async () => {
    for (const [path, body, headers] of REQUESTS) {
      const [etcd, kvorum] = await onBoth((cluster) => send(cluster, path, text(body), headers));
      assert.deepEqual(kvorum, etcd, `${path} ${text(body)}`);
    }
  });

  test("requests that etcd would partially execute are rejected", async () => {
    const [, kvorum] = clusters as [Cluster, Cluster];
    const before = await send(kvorum, "/v3/kv/range", text({ key: "AA==", range_end: "AA==" }));
    for (const [path, body, reason] of REJECTED) {
      const reply = await send(kvorum, path, body);
      assert.equal(reply.status, 400, body);
      assert.match((reply.body as { message: string }[])[0]!.message, reason);
    }
    const after = await send(kvorum, "/v3/kv/range", text({ key: "AA==", range_end: "AA==" }));
    assert.deepEqual(after, before);
  });

  test("a watch sends events line by line", async () => {
    const create = {
      create_request: { key: b64("w"), start_revision: "4", watch_id: "9223372036854775807" },
    };
    const put = { key: b64("w"), value: b64("seen") };
    await onBoth((cluster) => send(cluster, "/v3/kv/put", text(put)));
    const [etcd, kvorum] = await onBoth((cluster) =>
      readFirstLines(cluster, "/v3/watch", text(create), 2),
    );
    assert.deepEqual(kvorum, etcd);
  });

  test("a snapshot is streamed in chunks", async () => {
    for (const line of await onBoth((one) =>
      readFirstLines(one, "/v3/maintenance/snapshot", "{}", 1),
    )) {
      const { result } = (line as { result: { remaining_bytes: string; blob: string } }[])[0]!;
      assert.ok(Number(result.remaining_bytes) > 0 || result.blob.length > 0);
    }
  });
});
