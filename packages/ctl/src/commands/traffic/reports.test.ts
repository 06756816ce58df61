import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientListResponse, ConnectionInfo, Limit, LimitListResponse } from "@kvorum/proto";
import { answer, noAnswer, topResponse } from "../../diagnosis/testing/traffic.ts";
import { BY_TIME, ORDERS } from "../../diagnosis/traffic/load.ts";
import { mergeTop } from "../../diagnosis/traffic/top-sample.ts";
import { unstyled } from "../../io/style.ts";
import { requireAnyAnswer } from "./answers.ts";
import { clientListReport } from "./client-list.ts";
import { limitListReport } from "./limit-list.ts";
import { topReport } from "./top.ts";

const TOP_ANSWERS = [
  answer(
    "m1",
    topResponse(4000, {
      web: { serverMicros: 1.2e6, requests: 8000, watchers: 3 },
      batch: { serverMicros: 1e6, requests: 2, bytes: 4e6 },
    }),
  ),
  answer("m2", topResponse(5000, { batch: { serverMicros: 1e6, requests: 5 } })),
  noAnswer("m3"),
];

test("top sums each member's rates over its own window, and ranks the sums", () => {
  assert.deepEqual(topReport(mergeTop(TOP_ANSWERS, BY_TIME), 1).lines(unstyled), [
    "CLIENT             TIME  REQ/S  BYTES/S  WATCHERS  LEASES/S  THROTTLED/S",
    "batch at 10.0.0.7   45%    1.5   1.0 MB         0         0            0",
    "",
    "PREFIX             TIME  REQ/S  BYTES/S  WATCHERS  LEASES/S  THROTTLED/S",
    "/batch/             45%    1.5   1.0 MB         0         0            0",
    "",
    "KEY                TIME  REQ/S  BYTES/S  WATCHERS  LEASES/S  THROTTLED/S",
    "/batch/k            45%    1.5   1.0 MB         0         0            0",
    "",
    "MEMBER             TIME  REQ/S  BYTES/S  WATCHERS  LEASES/S  THROTTLED/S",
    "m1                  55%  2,001   1.0 MB         3         0            0",
    "m2                  20%    1.0      0 B         0         0            0",
  ]);
  const first = ORDERS.map((order) => mergeTop(TOP_ANSWERS, order).clients[0]?.identity["user"]);
  assert.deepEqual(first, ["batch", "web", "batch", "web", "batch"]);
});

test("top's JSON names the members of each row, and those that are missing", () => {
  const json = topReport(mergeTop(TOP_ANSWERS, BY_TIME), 1).json() as Record<string, unknown>;
  assert.deepEqual(json["missing"], [{ member: "m3", reason: "connection refused" }]);
  assert.deepEqual(json["clients"], [
    {
      user: "batch",
      address: "10.0.0.7",
      serverMsPerSecond: 450,
      requestsPerSecond: 1.5,
      bytesPerSecond: 1e6,
      watchers: 0,
      leasesPerSecond: 0,
      throttledPerSecond: 0,
      members: ["m1", "m2"],
    },
  ]);
});

test("top escapes names, and an empty window yields zeros", () => {
  const answers = [answer("m1", topResponse(0, { "a\u001b[2J\nb\u200d": { requests: 1 } }))];
  const text = topReport(mergeTop(answers, BY_TIME), 9).lines(unstyled).join(" ");
  assert.match(text, /^[ -~]+$/);
  assert.doesNotMatch(text, /NaN|∞/);
});

test("client list merges the members, omits its own connections and counts the rest", () => {
  const connection = (id: number, overrides: Partial<ConnectionInfo>): ConnectionInfo =>
    ConnectionInfo.create({ id, address: `10.0.0.7:${id}`, protocol: "grpc", ...overrides });
  const watches = [{ key: Buffer.from("/a/"), rangeEnd: Buffer.from("/a0") }];
  const blocks = [{ user: "batch", address: "", remainingMs: 89_500 }];
  const lists = [
    { connections: [connection(1, { isCaller: true }), connection(2, {})], count: 7, blocks },
    { connections: [connection(2, { user: "a\nb", requests: 9, watches })], count: 1, blocks },
  ].map((list, i) => answer(`m${i + 1}`, ClientListResponse.create(list)));
  const lines = clientListReport(lists, { limit: 2, showsWatches: true }).lines(unstyled);
  assert.deepEqual(
    lines.slice(1).map((line) => line.replaceAll(/ +/g, " ")),
    [
      String.raw`m2/2 "a\nb" 10.0.0.7:2 grpc 0s 0s 0 0 9 0 B`,
      " watches prefix /a/",
      "m1/2 - 10.0.0.7:2 grpc 0s 0s 0 0 0 0 B",
      "5 more; to list them, raise --limit",
      "batch is blocked on m1, m2 for 1m30s",
    ],
  );
});

test("client list names the members that responded but lack a block", () => {
  const blocks = [{ user: "batch", address: "", remainingMs: 1000 }];
  const lists = [{ blocks }, {}].map((list, i) =>
    answer(`m${i + 1}`, ClientListResponse.create(list)),
  );
  const report = clientListReport([...lists, noAnswer("m3")], { limit: 1, showsWatches: false });
  assert.match(report.lines(unstyled).at(-1)!, /^batch is blocked on m1 for 1s, but not on m2; /);
});

test("limit list takes the limits from the most current member, and the counts from all", () => {
  const state = (user: string, rejected: number) => ({
    limit: Limit.create({ target: { user, prefix: Buffer.of() }, bytesPerSecond: 2 ** 20 }),
    ...{ rejected, delayed: 0, reported: 0, rejecting: false },
  });
  const report = limitListReport([
    answer("m1", LimitListResponse.create({ limits: [state("old", 1), state("batch", 2)] }), 7),
    answer("m2", LimitListResponse.create({ limits: [state("batch", 3)] }), 8),
  ]);
  assert.deepEqual(report.table?.().rows, [["user batch", "enforce", "-", "1MiB", "0", "5", "0"]]);
});

test("if no member answers, the error names all of them", () => {
  const answers = [noAnswer("m1"), noAnswer("m2", "no response"), noAnswer("m3")];
  assert.throws(() => requireAnyAnswer(answers), {
    exitCode: 1,
    message: "m1, m3: connection refused; m2: no response",
  });
});
